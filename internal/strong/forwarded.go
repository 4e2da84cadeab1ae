package strong

import (
	"cmp"
	"slices"

	"shoal/internal/binread"
	"shoal/internal/wire"
	"shoal/ring"
)

// A leader logs the results of a peer's request with its writes. If the leader then fails, a peer that has a replica
// finds the outcome in its own log: a request runs only in one term, so once an entry of a later term is applied, what
// the log has not shown never happened. Without this, a failover would leave every write in progress uncertain, and a
// job that BRPOP had taken would reach no worker.
//
// If only the connection fails, the peer asks the leader to hand over, and so learns the outcomes in the same way.

// forwarded is a request that a peer has yet to answer.
type forwarded struct {
	id      uint64      // unique among all nodes and boots, because each counts from a random number
	to      ring.NodeID // 0: the connection has closed
	request *request    // nil once it is answered

	term   uint64
	log    *state // of the replica that has applied every entry since the request was sent; nil: there is none
	logged []byte // its results, as far as that replica has applied them
}

func (f *forwarded) ended() bool { return f.request == nil || f.request.ended }

// forwards holds the forwarded requests, by ID.
type forwards []forwarded

func (list forwards) search(id uint64) (at int, found bool) {
	return slices.BinarySearchFunc(list, id, func(f forwarded, id uint64) int { return cmp.Compare(f.id, id) })
}

func (list *forwards) add(f forwarded) {
	at, _ := list.search(f.id)
	*list = slices.Insert(*list, at, f)
}

// find returns nil for a request that has ended.
func (list forwards) find(id uint64) *forwarded {
	i, ok := list.search(id)
	if !ok || list[i].ended() {
		return nil
	}
	return &list[i]
}

// unwatch reports that a database's replica has stopped, or skips entries.
func (list forwards) unwatch(db int) {
	for i := range list {
		if f := &list[i]; !f.ended() && f.request.db == db {
			f.log = nil
		}
	}
}

// appendOutcome appends the fields of a recordResults: a peer's ID of its request, and the results up to its last
// write. The peer repeats the reads that follow, but could not repeat one that a write has followed. Values that do not
// fit into room bytes would make the entry larger than a frame, so their results are logged as uncertain.
func appendOutcome(b []byte, r *request, room int) []byte {
	end := r.next
	for end > 0 && !writes(r.ops[end-1]) {
		end--
	}
	results := r.results[:end]
	if valueBytes(results) > room {
		results = slices.Clone(results)
		for i := range results {
			if size := len(results[i].Value); size > max(room, 0) {
				results[i] = uncertain
			} else {
				room -= size
			}
		}
	}
	return appendSized(appendNumbers(b, r.token), func(b []byte) []byte { return wire.AppendResults(b, results) })
}

// answer gives a forwarded request the results of its first operations. The others were not applied.
func (r *router) answer(f *forwarded, encoded []byte) {
	var results []wire.Result
	if len(encoded) > 0 {
		var err error
		if results, err = wire.DecodeResults(encoded); err != nil {
			return
		}
	}
	x := f.request
	f.request = nil
	x.next, x.retryAt = x.done+copy(x.results[x.done:], results), r.now+retryAfter
	r.settle(x)
}

// answerFromLog answers a request whose leader cannot, if the log shows the outcome.
//
// Invariant: a write that the log lacks counts as unapplied only once a later term is applied. Until then its entry may
// still be committed, and sending it again would apply it twice.
func (r *router) answerFromLog(f *forwarded) {
	if f.log.term > f.term || f.to == 0 && f.allWritesLogged() {
		r.answer(f, f.logged)
	}
}

func (f *forwarded) allWritesLogged() bool {
	sent, count := f.request.ops[f.request.done:], binread.New(f.logged).Uvarint()
	return count <= uint64(len(sent)) && !slices.ContainsFunc(sent[count:], writes)
}

// stranded reports whether a request has lost its way to the leader, and this node's log will not show a later term:
// by the current route that node still leads, or its successor is behind a broken link.
func (f *forwarded) stranded(current route) bool {
	switch {
	case f.ended() || current.leader == 0:
		return false
	case current.term > f.term:
		return f.to == 0 && current.via != current.leader
	}
	return current.term == f.term && current.via != f.to
}

// askEvery is the time, in ms, between two requests for a new term.
const askEvery = 100

func newTermRequest(db int, generation, term uint64, relayed bool) []byte {
	return appendNumbers(newMessage(msgNewTerm, db, generation, 0), term, bit(relayed))
}

// pursue tries to learn the outcome of a forwarded request by other means than its answer.
func (r *router) pursue(f *forwarded) {
	if f.ended() {
		return
	}
	db := f.request.db
	if f.log != nil {
		r.answerFromLog(f)
	} else if f.to == 0 {
		r.abandon(f.request)
	}
	switch to := r.routes[db]; {
	case !f.stranded(to):
	case !f.request.writes():
		r.answer(f, nil)
	case f.log != nil && r.now >= r.askAt[db]:
		r.askAt[db] = r.now + askEvery
		r.send(to.via, newTermRequest(db, r.modes[db].Generation, to.term, false))
	}
}
