package sim

import (
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// In some worlds clients compete for one key. Either it is a lock, which they take (SET NX, mostly with PX), hold, and
// release by comparison; then no client may be granted it while another holds it. Or they create the key and take it
// (GETDEL); then no value may be returned twice.

const lockKey = "lock"

var opGetDel, opDelIfEqual = types.Named("getdel"), types.Named("delifeq")

// The lock may also be a field of a hash, which clients take with HSETNX while others write other fields. A client with
// an uncertain outcome reads the lock, and then leaves it alone. Even finding its own token proves nothing, because a
// losing write may be a sibling of the winner's, and may be the visible one.
const lockField = "f"

var (
	opSetField, opDelField = types.Named("hsetnx"), types.Named("hdel")
	opGetField             = types.Named("hget")
)

// locks is the state of the checker.
type locks struct {
	w      *World
	holder *client // the client that was granted the lock, until it is released or expires
	until  int64
	mine   []lockView // by client
	taken  map[string]*operation
	spread int64 // of clocks, ms
	fences []fence
}

// fence records when a client was granted the lock, and its fencing token.
type fence struct {
	at  int64
	hlc uint64
}

// lockView is a client's view of the lock.
type lockView struct {
	token string // it may have it by this one; "": it has not
	sure  bool   // it was told yes
}

func newLocks(w *World) *locks {
	return &locks{w: w, mine: make([]lockView, w.cfg.clients), taken: map[string]*operation{}}
}

// shapeLocks lets several clients share the keys, and disables everything that removes a lock unconditionally.
func (c *Config) shapeLocks(r *random) {
	if !c.faults || c.vanish || c.corruptions > 0 || c.sequence || c.bulk || !r.percent(40) {
		return
	}
	c.locks, c.handsOut = true, c.strict && r.percent(40)
	c.owned, c.flushes, c.clients, c.keys = false, false, max(c.clients, 3), min(c.keys, 2)
	c.lockInHash = !c.handsOut && r.percent(35)
	if r.percent(60) {
		c.keys, c.clients, c.contexts, c.expiry, c.ages, c.anything = 1, 4, false, false, false, false
		c.latency, c.pause, c.load = min(c.latency, 6), max(c.pause, 300), max(c.load, 4000)
	}
}

// conditional reports whether the operation depends on the key's value, and must not be checked as a plain write.
func (op *operation) conditional() bool {
	return op.nx || op.code == opGetDel || op.code == opDelIfEqual
}

// won reports whether an answered conditional write succeeded.
func (op *operation) won() bool {
	r := &op.result
	return op.status == wire.OK && (r.Form == types.OK || r.Form == types.Bulk || r.Form == types.Int && r.Int > 0)
}

func (l *locks) draw(c *client) *operation {
	w, mine := l.w, &l.mine[c.index]
	if w.cfg.lockInHash {
		return l.drawInHash(c)
	}
	switch {
	case w.cfg.handsOut && w.rand.percent(50):
		return w.newOp(opGetDel, lockKey)
	case mine.token != "" && mine.sure && w.rand.percent(20):
		return w.newOp(opGet, lockKey)
	case mine.token != "":
		op := w.newOp(opDelIfEqual, lockKey)
		op.token = mine.token
		l.release(c)
		return op
	}
	op := w.newOp(opSet, lockKey)
	op.nx = true
	if !w.cfg.handsOut && w.cfg.jumps == 0 && w.rand.percent(70) {
		op.ttl = int64(w.rand.between(500, 6000))
	}
	return op
}

func (l *locks) drawInHash(c *client) *operation {
	w, mine := l.w, &l.mine[c.index]
	does := func(code types.Code, args ...string) *operation {
		op := w.newOp(code, lockKey).with(args)
		op.collection = collections[0]
		return op
	}
	switch {
	case w.rand.percent(25):
		op := does(types.Named("hset"))
		return op.with([]string{string(rune('g' + w.rand.below(3))), op.value})
	case mine.token != "" && !mine.sure:
		return does(opGetField, lockField)
	case mine.token != "":
		*mine = lockView{}
		l.release(c)
		return does(opDelField, lockField)
	}
	op := w.newOp(opSetField, lockKey)
	op.nx = true
	return op
}

func (l *locks) release(c *client) {
	if l.holder == c {
		l.holder = nil
	}
}

// ended checks a reply. An operation whose node died is uncertain.
func (l *locks) ended(op *operation) {
	c := op.client
	if op.key != lockKey || c == nil || !op.conditional() && op.code != opGetField {
		return
	}
	mine := &l.mine[c.index]
	if op.code == opGetField {
		if op.status == wire.OK {
			*mine = lockView{} // if the write still arrives, the client never learns that it holds the lock
		}
		return
	}
	switch {
	case op.code == opGetDel && op.won():
		value := string(op.result.Value)
		if was := l.taken[value]; was != nil {
			l.w.fail("handed out twice: %s by op %d and by op %d", value, was.id, op.id)
		}
		l.taken[value] = op
		l.w.stats.locks++
	case op.code == opDelIfEqual && op.status == wire.OK:
		*mine = lockView{}
	case op.nx && l.w.cfg.handsOut:
	case op.nx && op.status == wire.Uncertain:
		*mine = lockView{token: op.value}
	case op.nx && op.won():
		l.got(c, op)
		l.fence(op)
	}
}

// fence checks that the reply of FENCE grows from one holder to any client that requests the lock later. FENCE works
// only on strings, because a removed field leaves nothing from which a later timestamp could be derived.
func (l *locks) fence(op *operation) {
	f := op.newest(lockKey)
	if f == nil || l.w.cfg.jumps > 0 || l.w.cfg.lockInHash {
		return
	}
	for _, x := range l.fences {
		if x.at < op.begun && x.hlc >= f.hlc {
			l.w.fail("fence: op %d gets the lock with %d, and somebody had it with %d before", op.id, f.hlc, x.hlc)
		}
	}
	l.fences = append(l.fences, fence{l.w.now, f.hlc})
}

// got records a grant. Another node may see the lock expire earlier, by as much as its clock is ahead.
func (l *locks) got(c *client, op *operation) {
	w := l.w
	w.stats.locks++
	least, most := w.nodes[0].offset, w.nodes[0].offset
	for _, n := range w.nodes {
		least, most = min(least, n.offset), max(most, n.offset)
	}
	l.spread = max(l.spread, most-least)
	l.mine[c.index] = lockView{token: op.value, sure: true}
	until := int64(1) << 60
	if op.ttl > 0 {
		until = op.begun + op.ttl - l.spread
	}
	if w.now >= until {
		return
	}
	if l.holder != nil && w.now < l.until {
		w.fail("two holders: op %d of client %d gets the lock, which client %d has by %s",
			op.id, c.index, l.holder.index, l.mine[l.holder.index].token)
	}
	l.holder, l.until = c, until
}

// lockArgs returns the arguments of a conditional write after its key.
func (op *operation) lockArgs() []string {
	switch {
	case op.code == opDelIfEqual:
		return []string{op.token}
	case op.code == opSetField:
		return []string{lockField, op.value}
	case op.nx && op.ttl > 0:
		return []string{op.value, "nx", "px", strconv.FormatInt(op.ttl, 10)}
	case op.nx:
		return []string{op.value, "nx"}
	}
	return nil
}
