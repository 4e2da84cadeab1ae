package strong

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"

	"shoal/internal/invariant"
	"shoal/internal/wire"
)

// leadership serves a database for one term. It runs requests in the order of their arrival, and holds their results
// until the group has confirmed the term.
type leadership struct {
	*env
	disk *disk
	node *raft.RawNode
	term uint64
	eval *evaluator // nil until an entry of this term is applied, and with it all earlier ones

	queue    []*request
	blocked  obstacle // of the next operation of the queue's first request
	run      *longRun
	warm     int  // how many of the queue's next operations have had their rows touched
	proposed int  // entries that are not applied yet
	clearing bool // an entry that removes all keys is not applied yet
	sweeping bool // more rows are due

	reads  []*request // that have seen only applied rows, and wait for the next round
	rounds []readRound
	round  uint64 // the last one's number
}

// readRound is a ReadIndex request, and the reads that were evaluated before it.
type readRound struct {
	number   uint64
	requests []*request
}

// maxInFlight bounds the entries, and the read rounds, that wait for the followers. Later requests share the next one.
const maxInFlight = 2

func (l *leadership) enqueue(r *request) { r.queued, l.queue = true, append(l.queue, r) }

// drained reports whether all writes of this term are applied.
func (l *leadership) drained() bool { return l.proposed == 0 && (l.eval == nil || l.eval.open.empty()) }

// hasRoom reports whether the open entry may take more changes now.
func (l *leadership) hasRoom() bool {
	return l.run == nil && !l.clearing && len(l.eval.open.data) < l.cfg.Limits.Entry
}

// serve evaluates queued requests until one must wait.
func (l *leadership) serve() {
	l.warm = 0
	for len(l.queue) > 0 && l.hasRoom() {
		r := l.queue[0]
		if !r.ended && r.next < len(r.ops) {
			if r.done < r.next || l.blocked != noObstacle && !l.drained() {
				return
			}
			l.evaluate(r)
			if r.next < len(r.ops) {
				return
			}
		}
		r.queued, l.blocked, l.queue[0] = false, noObstacle, nil
		l.queue = l.queue[1:]
	}
}

// evaluate runs a request's operations, as far as they can run now.
func (l *leadership) evaluate(r *request) {
	// Until an entry of its own term is applied, a leader's rows may lack writes that its predecessor acknowledged.
	if invariant.Enabled {
		invariant.Check(l.disk.state.term == l.term, "a leader evaluates only after all earlier terms are applied")
	}
	if l.blocked == needsLongRun {
		l.run, r.running = l.eval.newLongRun(r), true
		l.effects.LongRuns = append(l.effects.LongRuns, l.run.run)
		l.stats.LongScripts++
		return
	}
	l.hold(r, func() {
		open, replies := l.eval.open, valueBytes(r.results[:r.next])
		for r.next < len(r.ops) && !open.clears && len(open.data) < splitBytes {
			if l.warm == 0 {
				l.warm = l.disk.touchQueue(l.queue)
			}
			l.warm--
			drained := l.proposed == 0 && len(open.data) == 0
			if r.results[r.next], l.blocked = l.eval.run(&r.ops[r.next], drained); l.blocked != noObstacle {
				break
			}
			replies += valueBytes(r.results[r.next : r.next+1])
			r.next++
			l.split(r, replies)
		}
	})
	if l.blocked == needsLongRun && r.done == r.next && l.drained() {
		l.evaluate(r)
	}
}

// splitBytes splits a request whose effects or results are much larger than its arguments, so that they fit a frame.
const splitBytes = 8 << 20

// split ends a peer's request before its next operation, if the results so far are too large for a frame, or to be
// logged with another write. The peer sends the other operations again.
func (l *leadership) split(r *request, replies int) {
	if r.from == 0 || r.next == len(r.ops) {
		return
	}
	if replies > splitBytes || replies > l.cfg.Limits.Results && writes(r.ops[r.next]) {
		r.ops = r.ops[:r.next]
	}
}

func (l *leadership) adopt() {
	run, r := l.run, l.run.request
	l.run, l.blocked, r.running = nil, noObstacle, false
	if r.ended {
		return
	}
	l.hold(r, func() {
		r.results[r.next] = l.eval.adopt(run)
		r.next++
		l.split(r, valueBytes(r.results[:r.next]))
	})
}

// hold calls evaluate, and makes its results wait. Those that depend on an unapplied write wait for the open entry,
// whose commit also proves that this node was still the leader. The others need only that proof.
func (l *leadership) hold(r *request, evaluate func()) {
	open := l.eval.open
	bytes, events := len(open.data), len(open.events)
	l.eval.visited = false
	evaluate()
	l.clearing, r.inDoubt = open.clears, len(open.data) > bytes || len(open.events) > events
	switch {
	case r.next == r.done:
		r.inDoubt = false
	case r.inDoubt || l.eval.visited:
		open.requests = append(open.requests, r)
	default:
		l.reads = append(l.reads, r)
	}
	if r.inDoubt && r.from != 0 {
		room := wire.MaxRow - len(open.data)
		open.data = appendOutcome(l.eval.record(recordResults), r, room)
	}
	l.extend(r, r.deadline+l.cfg.Travel.Time(len(open.data)-bytes+valueBytes(r.results[r.done:r.next])))
}

func valueBytes(results []wire.Result) (n int) {
	for i := range results {
		n += len(results[i].Value)
		if l := results[i].Listing; l != nil {
			n += l.Size()
		}
	}
	return n
}

// propose proposes the open entry, which gets the given index, and returns it. It returns nil if the entry must wait.
func (l *leadership) propose(index, allHave uint64) *proposal {
	e := l.eval
	p := e.open
	if p.empty() || l.proposed >= maxInFlight {
		return nil
	}
	if l.node.Propose(appendNumbers(e.record(recordClocks), e.last.Seq, e.hlc, allHave)) != nil {
		return nil
	}
	e.seal()
	p.index, p.term = index, l.term
	l.proposed++
	l.stats.Proposed++
	return p
}

// applied is called for each of this term's proposals.
func (l *leadership) applied(p *proposal) {
	l.eval.applied(p)
	l.proposed--
	l.clearing = l.clearing && !p.clears
	// Listing and counting read the store alone, so a row that stayed in the overlay could contradict them.
	if invariant.Enabled {
		invariant.Check(l.proposed >= 0, "each proposal is applied once")
		invariant.Check(!l.drained() || len(l.eval.rows) == 0, "the overlay holds only unapplied writes")
	}
}

// confirmReads starts a round for the reads that wait for one.
//
// Invariant: a read never joins a round that began before it was evaluated. That round's answers may predate the
// election of another leader, whose writes the read has missed.
func (l *leadership) confirmReads() {
	if len(l.reads) > 0 && len(l.rounds) < maxInFlight {
		l.round++
		l.rounds, l.reads = append(l.rounds, readRound{l.round, l.reads}), nil
		l.node.ReadIndex(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, l.term), l.round))
	}
}

// cancelRounds has the unconfirmed reads wait for a new round. Raft completes a round only when a follower answers,
// which none does after a change that leaves one voter.
func (l *leadership) cancelRounds() {
	for _, round := range l.rounds {
		l.reads = append(l.reads, round.requests...)
	}
	l.rounds = nil
}

// confirmed releases the reads of a round, and of those before it.
func (l *leadership) confirmed(context []byte) {
	if len(context) != 16 || binary.BigEndian.Uint64(context) != l.term {
		return
	}
	for len(l.rounds) > 0 && l.rounds[0].number <= binary.BigEndian.Uint64(context[8:]) {
		for _, r := range l.rounds[0].requests {
			l.release(r, l.disk.state.index)
		}
		l.rounds = slices.Delete(l.rounds, 0, 1)
	}
}

// tick does the periodic work. serving says whether requests may run now.
func (l *leadership) tick(serving bool) {
	l.reads = slices.DeleteFunc(l.reads, hasEnded)
	if len(l.queue) > 1 {
		l.queue = l.queue[:1+len(slices.DeleteFunc(l.queue[1:], hasEnded))]
	}
	if l.run != nil {
		for _, r := range l.queue {
			if r.deadline-l.now < l.timeout(r.db)/2 {
				l.extend(r, l.now+l.timeout(r.db))
			}
		}
	}
	l.sweeping = serving && l.hasRoom() && l.blocked == noObstacle && l.eval.sweep()
}

// resign returns the requests that are in no proposed entry.
func (l *leadership) resign() {
	if l.run != nil {
		l.run.void, l.run.request.running = true, !l.run.ended
	}
	for _, r := range l.queue {
		r.queued = false
		if r.done == r.next && !r.running {
			l.giveBack(r)
		}
	}
	l.cancelRounds()
	unconfirmed := l.reads
	if l.eval != nil {
		unconfirmed = append(unconfirmed, l.eval.open.requests...)
	}
	for _, r := range unconfirmed {
		l.giveBack(r)
	}
}
