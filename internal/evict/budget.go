package evict

import (
	"math/bits"

	"shoal/internal/wire"
	"shoal/ring"
)

// Fractions of the limit. The margin and the window together are below a tenth.
const (
	marginPart = 25  // a node that is this far above its limit is overfull
	windowPart = 32  // the writes in progress in a full cluster
	slackPart  = 128 // a round evicts this far below the limit, but at most maxSlack
)

const (
	minLimit = 4096    // bytes; as in Redis, nothing fits into a lower maxmemory
	maxSlack = 1 << 19 // bytes; more would be a burst of deletions that clients notice
	// stepPart is the fraction of the data that one round may evict. Surveys are estimates, so a larger excess is
	// evicted in steps, each of which corrects the previous one.
	stepPart = 16
)

// Times in ms.
const (
	refreshEvery = 1000 // a quota is repeated, so that it does not expire
	stuckAfter   = 5000 // an overfull node whose data has not shrunk for this long is short
)

// State is what a node tells its peers about its memory.
type State struct {
	Evicts   bool // it has keys that its policy may evict, and obeys quotas
	Overfull bool // eviction has fallen behind, so writes that may add data should wait
	Short    bool // it is above its limit and can evict nothing, so such writes are refused
}

// Replica describes one of the node's partitions.
type Replica struct {
	Partition ring.Partition
	Evictor   ring.NodeID // the node that should evict its keys; 0: there is none at the moment
	Holding
}

// Holding is the content of a replica.
type Holding struct {
	Bytes int64 // that count toward the limit
	Keys  int64 // that the policy may evict
	Apart bool  // it is sampled by itself, because it has a database that no other partition has
}

// Grant is a quota for a node, which may be this one.
type Grant struct {
	To ring.NodeID
	wire.Quota
}

// Budget compares a node's data with its limit, and divides the excess among the evictors of its partitions. The zero
// value has no limit.
//
// A quota is an amount to keep, not an amount to evict. So it may arrive late or from several owners, and no more is
// evicted than necessary.
type Budget struct {
	// Compares must be set if all nodes answer quotas with surveys. Otherwise evictors shrink in proportion.
	Compares bool
	// Share must be set before Configure and Observe if the node has several executors. Their data is the node's.
	Share Share

	limit  int64 // 0: none
	evicts bool  // the policy allows eviction

	data    int64 // at the last Observe
	ceiling int64 // above it, the node is overfull
	fineAt  int64 // when the data last shrank or was below the ceiling

	rounds  rounds
	sent    map[ring.NodeID]sentWindow
	divided struct {
		valid                  bool
		at, data, keys, window int64
	}
}

// sentWindow is the last window that a node was given.
type sentWindow struct {
	bytes  int64
	repeat int64 // when to send it again
}

// Configure sets the limit, and whether the policy allows eviction.
func (b *Budget) Configure(now, limit int64, evicts bool, data int64) {
	b.limit, b.evicts = limit, evicts
	b.data, b.ceiling, b.fineAt = data, data, now
	b.rounds.reset()
	// A new quota ends any eviction for the old limit.
	for id, w := range b.sent { // order-free: each entry changes by itself
		b.sent[id] = sentWindow{bytes: w.bytes}
	}
	b.Invalidate()
}

// Over reports whether the data exceeded the limit at the last Observe.
func (b *Budget) Over() bool { return b.limit > 0 && (b.data > b.limit || b.limit <= minLimit) }

// Observe takes the size of the node's data at the end of a tick.
//
// After the limit was lowered, the ceiling follows the data down at half its pace. So writes go on during the long
// eviction, and cannot keep it from ending.
func (b *Budget) Observe(now, data int64) {
	freed := max(0, b.data-data)
	b.data, b.ceiling = data, max(b.limit+min(b.limit, 1<<62)/marginPart, b.ceiling-freed/2)
	if freed > 0 || data <= b.ceiling {
		b.fineAt = now
	}
	if freed > 0 {
		b.rounds.progressed = true
	}
}

// Due reports whether Divide should be called.
func (b *Budget) Due(now int64) bool {
	d := &b.divided
	switch {
	case !d.valid:
		return true
	case !b.evicts:
		return false
	case now-d.at >= refreshEvery:
		return true
	case b.window() != d.window:
		return true
	case d.keys == 0: // the new data may be the first that can be evicted
		return b.data != d.data && (b.Over() || now-d.at >= retryAfter)
	}
	return b.Over() && b.rounds.due(now)
}

// Invalidate makes Divide due, because the peers have changed.
func (b *Budget) Invalidate() { b.divided.valid = false }

// Forget drops what is known about a peer whose connection has ended.
func (b *Budget) Forget(peer ring.NodeID) {
	delete(b.sent, peer)
	delete(b.rounds.evictors, peer)
}

// OnSurvey takes an evictor's answer to a quota.
func (b *Budget) OnSurvey(now int64, from ring.NodeID, s wire.Survey) {
	b.rounds.onSurvey(now, from, s)
}

// State returns the node's state at the last Observe.
func (b *Budget) State(now int64) State {
	s := State{Evicts: b.evicts && b.divided.keys > 0}
	if b.Over() {
		othersEvict := b.evicts && b.Share.Others > 0
		s.Short = !s.Evicts && !othersEvict || now-b.fineAt >= stuckAfter
		s.Overfull = !s.Short && b.data > b.ceiling
	}
	return s
}

// window returns the bytes of writes that all clients together may have in progress, or 0 for any. It changes in few
// steps while the node fills up, and not at all near the limit.
func (b *Budget) window() int64 {
	if b.limit == 0 || !b.evicts {
		return 0
	}
	window := max(1, b.limit/windowPart)
	if free := b.limit - b.data; free > 2*window {
		window += 1 << (bits.Len64(uint64(free)) - 2) // between a quarter and a half
	}
	return window
}

// Divide returns the quotas to send. nodes are this node and its connected peers, and must include the evictor of
// every replica. Above the limit, each evictor gets a quota. Any other node gets only its window, and only if that has
// changed or would expire.
func (b *Budget) Divide(now int64, nodes []ring.NodeID, replicas []Replica) (grants []Grant) {
	d := &b.divided
	d.valid, d.at, d.data, d.keys, d.window = true, now, b.data, 0, b.window()
	for _, r := range replicas {
		d.keys += r.Keys
	}
	var cuts map[ring.NodeID]wire.Quota
	if b.evicts && b.Over() {
		cuts = b.cut(now, holdersOf(replicas))
	}
	window := min(d.window, max(1, d.window/int64(len(nodes)*max(1, b.Share.Executors))))
	for _, id := range nodes {
		q, cut := cuts[id]
		if last := b.sent[id]; cut || window != last.bytes || window != 0 && now >= last.repeat {
			q.Window = window
			grants = append(grants, Grant{id, q})
			b.noteSent(id, sentWindow{window, now + refreshEvery})
		}
	}
	return grants
}

func (b *Budget) noteSent(id ring.NodeID, w sentWindow) {
	if b.sent == nil {
		b.sent = map[ring.NodeID]sentWindow{}
	}
	b.sent[id] = w
}

// cut starts a round, and returns the quota of each evictor.
func (b *Budget) cut(now int64, holders []holder) map[ring.NodeID]wire.Quota {
	if b.limit <= minLimit {
		return b.rounds.start(now, holders, b.data, false, Share{})
	}
	excess := b.data - b.limit + min(b.limit/slackPart, maxSlack)
	return b.rounds.start(now, holders, min(excess, b.data/stepPart), b.Compares, b.Share)
}
