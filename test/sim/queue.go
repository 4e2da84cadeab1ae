package sim

import (
	"slices"
	"strconv"

	"shoal/internal/wire"
	"shoal/ring"
)

// queue is the workload of a job queue under the faults that must not give a key two coordinators: one broken link, or
// one clean restart, at a time. Clients push jobs, pop them, move them by script, and draw numbers. It checks that:
//   - no job is delivered twice, and no number is drawn twice;
//   - every acknowledged job is delivered or still queued, unless a pop ended without a definite reply.
type queue struct {
	w         *World
	pushes    []*operation // each has its job as its only argument
	delivered map[string]bool
	numbers   map[int64]bool
	uncertain int   // pops and moves that may have taken a job
	calmAt    int64 // when the last fault has ended, and every node has noticed
	stopping  *node
}

const (
	queueKey, activeKey, numberKey = "{q}waiting", "{q}active", "{q}number"

	takeJob = `local job = redis.call('lpop', KEYS[1]) if job then redis.call('set', KEYS[2], job) end return job`

	// noticeAll is the longest that a node takes to notice a disconnection, or to connect again.
	noticeAll = 1500
)

func shapeQueue(c *Config, r *random) bool {
	*c = Config{
		n: c.n, r: c.r, w: c.w, q: c.q, members: c.members, strict: c.strict, timeout: c.timeout, hedge: c.hedge,
		every: c.every, syncs: c.syncs, entries: c.entries, ranges: c.ranges, asked: c.asked, gcEvery: c.gcEvery,
		retireAfter: c.retireAfter, hintMax: c.hintMax, hintLate: c.hintLate, lease: c.lease, postpone: c.postpone,
		grown: c.grown, heavy: c.heavy, reuses: c.reuses, latency: min(c.latency, 15),
		faults: true, latest: true, pause: 400, storm: calm, keys: 3, clients: r.between(3, 6), burst: 60,
		load: int64(r.between(2000, 6000)),
	}
	return c.n >= 3 && c.members >= c.n && 2*c.r > c.n && 2*c.w > c.n && max(c.r, c.w) < c.n
}

func startQueue(w *World) workload {
	w.keys = []string{queueKey, activeKey, numberKey}
	return &queue{w: w, delivered: map[string]bool{}, numbers: map[int64]bool{}}
}

func (q *queue) draw(*client) []*operation {
	w := q.w
	switch x := w.rand.below(100); {
	case x < 40:
		q.pushes = append(q.pushes, w.newCommand("rpush", queueKey, w.nextValue()))
		return q.pushes[len(q.pushes)-1:]
	case x < 60:
		return []*operation{w.newCommand("lpop", queueKey)}
	case x < 80:
		return []*operation{w.newCommand("eval", takeJob, "2", queueKey, activeKey)}
	}
	return []*operation{w.newCommand("incr", numberKey)}
}

func (q *queue) ended(op *operation) {
	w := q.w
	switch name := op.code.Command().Name; {
	case name == "incr" && op.status == wire.OK:
		if q.numbers[op.result.Int] {
			w.fail("two coordinators: op %d draws the number %d again", op.id, op.result.Int)
		}
		q.numbers[op.result.Int] = true
	case name != "lpop" && name != "eval":
	case op.status == wire.Uncertain:
		q.uncertain++
	case op.status == wire.OK:
		for _, job := range valuesIn(&op.result) {
			if q.delivered[job] {
				w.fail("two coordinators: op %d is given the job %s again", op.id, job)
			}
			q.delivered[job] = true
			w.stats.moved++
		}
	}
}

func (q *queue) settled() {
	left, missing := q.w.elementsOf(queueKey, false), 0
	for _, push := range q.pushes {
		job := string(push.args[0])
		switch queued := slices.Contains(left, job); {
		case queued && q.delivered[job]:
			q.w.fail("two coordinators: the job %s was delivered, and is still queued", job)
		case !queued && !q.delivered[job] && push.done && push.status == wire.OK:
			missing++
		}
	}
	if missing > q.uncertain {
		q.w.fail("lost jobs: %d are gone, but only %d pops were uncertain", missing, q.uncertain)
	}
	last, _ := strconv.ParseInt(string(q.w.askAny(q.w.newCommand("get", numberKey)).result.Value), 10, 64)
	if last < int64(len(q.numbers)) {
		q.w.fail("lost update: %d numbers were drawn, but the counter ends at %d", len(q.numbers), last)
	}
}

// fault breaks a link or restarts a node, once the cluster has recovered from the last fault.
func (q *queue) fault() {
	w := q.w
	if w.loadEnds == 0 || w.now < q.calmAt || q.stopping != nil || !w.ready() {
		return
	}
	n, peer := w.nodes[w.rand.below(len(w.nodes))], w.nodes[w.rand.below(len(w.nodes))]
	if owners := w.ownersOf(queueKey); w.rand.percent(60) {
		n, peer = owners[0], owners[1]
	}
	if n == peer || w.rand.percent(45) {
		q.stopping = n
		n.later(n.Resign)
		return
	}
	until := w.now + int64(w.rand.between(200, 3000))
	q.calmAt = until + noticeAll
	w.stats.cuts++
	w.cutLink(n, peer, until, w.rand.below(3))
}

// ticked stops a node that has handed over its partitions, as the executor does on SIGTERM.
func (q *queue) ticked(n *node) {
	if n != q.stopping || !n.Coord.Election.Resigned() || !n.Coord.Election.HandedOver() {
		return
	}
	q.stopping, q.calmAt = nil, q.w.now+noticeAll
	q.w.stats.kills++
	q.w.stop(n, nil)
	if q.w.healing {
		q.w.bootAgain(n)
	}
}

// falsifyBallot changes a ballot that a node has received from a peer, for the planted bugs.
func (n *node) falsifyBallot(peer int, msg *wire.Message) {
	votes, _ := wire.DecodeBallot(msg.Blob)
	for p, vote := range votes {
		_, connected := n.connected(vote)
		owners := n.disk.ring.OwnersOf(ring.Partition(p))
		switch sender := n.known[peer]; {
		case bug(RemoteCandidateIgnored) && !connected && vote != n.id:
			votes[p] = 0
		case bug(IncumbentNotAwaited) && vote != 0 && slices.Index(owners, n.id) == 0 && sender != n.id:
			votes[p], msg.Digest = n.id, 1<<62
		}
	}
	msg.Blob = votes.Encode()
}
