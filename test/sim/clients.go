package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// operation is one operation of one client.
type operation struct {
	id         int
	code       types.Code
	key        string
	value      string
	context    []byte
	seen       set // VSET, VDEL: facts that the context had seen; VGET: those of the returned one
	afterwards set // VSET: facts that the returned context has seen
	ttl        int64
	keep       bool   // SET KEEPTTL
	nx         bool   // SET NX
	token      string // DELIFEQ: what is compared
	any        bool   // see drawAny
	watches    bool   // see pairs
	turn       bool   // it repeats the command of a blocked client
	then       func() // runs when the reply has come; may be nil
	args       [][]byte
	lock       uint64 // see wire.Op
	unlock     bool
	readOne    bool
	watching   bool        // see wire.Op
	atHome     bool        // see wire.Op.AtHome
	collection *collection // its type, where it is about elements
	by         int64
	client     *client
	node       int
	partition  ring.Partition
	begun      int64
	done       bool
	status     wire.Status
	result     wire.Result
	siblings   []types.Sibling // what VGET answered
	given      []byte          // the context that VGET and VSET answered
	facts      []*fact
}

// plain reports whether the operation's context is the coordinator's whole row.
func (op *operation) plain() bool { return (op.code == opSet || op.code == opDel) && !op.nx && !op.any }

// newest returns the operation's last write to a key, or nil.
func (op *operation) newest(key string) *fact {
	for _, f := range slices.Backward(op.facts) {
		if f.key == key {
			return f
		}
	}
	return nil
}

// The commands that clients use by name.
var (
	opGet, opVGet, opTTL, opSet, opDel = types.Named("get"), types.Named("vget"), types.Named("pttl"),
		types.Named("set"), types.Named("del")
	opExpire, opPersist = types.Named("pexpireat"), types.Named("persist")
	opVSet, opVDel      = types.Named("vset"), types.Named("vdel")
	opKeep              = types.Named("conflicts|keep")
)

// wire returns the operation in memory of its own. With relative, the coordinator's clock determines its deadline.
func (op *operation) wire(now int64, relative bool) wire.Op {
	x := wire.Op{Code: op.code, Partition: op.partition, Lock: op.lock, Unlock: op.unlock, ReadOne: op.readOne}
	x.Watching, x.AtHome = op.watching, op.atHome
	if op.key != "" {
		x.Key = []byte(op.key)
	}
	add := func(args ...string) {
		for _, a := range args {
			x.Args = append(x.Args, []byte(a))
		}
	}
	if op.any || op.collection != nil {
		for _, a := range op.args {
			x.Args = append(x.Args, slices.Clone(a))
		}
		return x
	}
	if op.conditional() {
		add(op.lockArgs()...)
		return x
	}
	switch op.code {
	case opExpire:
		if relative {
			x.Code = types.Named("pexpire")
			now = 0
		}
		add(strconv.FormatInt(now+op.ttl, 10))
	case opVSet:
		add(string(op.context), op.value)
	case opVDel:
		add(string(op.context))
	case opIncrement:
		add(strconv.FormatInt(op.by, 10))
	case opSet:
		add(op.value)
		if op.keep {
			add("keepttl")
		}
		if op.ttl > 0 {
			add("px", strconv.FormatInt(op.ttl, 10))
		}
	}
	return x
}

// client does one batch of operations at a time.
type client struct {
	index    int
	keys     []string
	node     int // where it is connected
	waiting  int
	contexts []held
}

// held is a context that a client has received.
type held struct {
	key   string
	bytes []byte
	seen  set
}

func (w *World) next(c *client) {
	if w.now >= w.loadEnds {
		return
	}
	if n := w.nodes[c.node]; !n.up || n.disk.ring == nil || w.rand.percent(30) {
		c.node = w.nearest(c)
	}
	n := w.nodes[c.node]
	if !w.serves(n) {
		w.push(event{at: w.now + int64(w.rand.between(5, 50)), kind: evClient, node: c.index})
		return
	}
	list := w.draw(c)
	if c.waiting > 0 { // for a page of SCAN
		return
	}
	if len(list) == 0 { // its keys rest
		w.push(event{at: w.now + int64(w.rand.between(5, 50)), kind: evClient, node: c.index})
		return
	}
	for _, op := range list {
		op.node, op.begun, op.client = c.node, w.now, c
		op.atHome = op.atHome || w.sendsHome(op)
		if w.verbose != nil {
			w.trace("client %d node %d op %d %s key %s value %s",
				c.index, c.node, op.id, codeName(op.code), op.key, op.shown())
		}
	}
	c.waiting = len(list)
	w.stats.ops += len(list)
	n.take(input{kind: evClient, ops: list})
}

// shown returns the operation's value as a trace prints it.
func (op *operation) shown() string {
	if op.args == nil {
		return op.value
	}
	return fmt.Sprintf("%.60q", op.args)
}

// mayFlush reports whether the world has flushes, and none is under way.
func (w *World) mayFlush() bool {
	return w.cfg.flushes && (w.flushing == nil || w.now > w.flushing.begun+3*w.cfg.timeout)
}

// newFlush creates a flush of the partition of one of the keys.
func (w *World) newFlush(keys []string) *operation {
	w.flushing = w.newOp(wire.OpFlush, "")
	w.flushing.partition = w.partition(keys[w.rand.below(len(keys))])
	return w.flushing
}

// draw makes one to three operations on different keys.
func (w *World) draw(c *client) []*operation {
	if w.workload != nil {
		return w.workload.draw(c)
	}
	r := w.rand
	if w.mayFlush() && r.percent(12) {
		return []*operation{w.newFlush(c.keys)}
	}
	if w.pairs != nil && (len(c.keys) == 0 || r.percent(70)) {
		return w.pairs.draw(c)
	}
	keys := slices.DeleteFunc(slices.Clone(c.keys), w.isIdle)
	var out []*operation
	for range 1 + r.below(20)/17 {
		if len(keys) == 0 {
			break
		}
		i := r.below(len(keys))
		out = append(out, w.drawOne(c, keys[i]))
		keys = slices.Delete(keys, i, i+1)
	}
	return out
}

func (w *World) drawOne(c *client, key string) *operation {
	if op := w.drawReader(key); op != nil {
		return op
	}
	if w.cfg.sequence {
		return w.drawSequential(key)
	}
	if w.locks != nil && key == lockKey {
		return w.locks.draw(c)
	}
	if op := w.drawSession(key); op != nil {
		return op
	}
	if w.cfg.counts {
		return w.drawCounting(key)
	}
	if w.cfg.elements {
		return w.drawElement(key)
	}
	r := w.rand
	if w.cfg.anything && r.percent(50) {
		return w.drawAny(key)
	}
	x := r.below(100)
	switch {
	case w.cfg.contexts && x < 12:
		return w.newOp(opVGet, key)
	case w.cfg.contexts && x < 28:
		code := opVSet
		if r.percent(25) {
			code = opVDel
		}
		op := w.newOp(code, key)
		if h := w.pick(c, key); h != nil {
			op.context, op.seen = h.bytes, slices.Clone(h.seen)
		}
		return op
	case w.cfg.expiry && x < 36:
		op := w.newOp(opExpire, key)
		switch r.below(4) {
		case 0:
			op.code = opPersist
		case 1:
			op.ttl = -5000
		default:
			op.ttl = 1_000_000
			if w.cfg.ages {
				op.ttl = int64(r.between(200, 4000))
			}
		}
		return op
	case x < 65:
		op := w.newOp(opSet, key)
		if w.cfg.caches > 0 && r.percent(w.cfg.caches) {
			op.ttl = int64(r.between(100, 3000))
		}
		return op
	case x < 75:
		return w.newOp(opDel, key)
	}
	return w.newOp(opGet, key)
}

// pick chooses a context of the key: mostly the newest, sometimes an old one, sometimes none.
func (w *World) pick(c *client, key string) *held {
	var mine []*held
	for i := range c.contexts {
		if c.contexts[i].key == key {
			mine = append(mine, &c.contexts[i])
		}
	}
	if len(mine) == 0 || w.rand.percent(10) {
		return nil
	}
	if w.rand.percent(70) {
		return mine[len(mine)-1]
	}
	return mine[w.rand.below(len(mine))]
}

func (w *World) newOp(code types.Code, key string) *operation {
	op := &operation{id: len(w.ops), code: code, key: key}
	op.value = "v" + strconv.Itoa(op.id)
	op.value = w.padded(op)
	if w.cfg.counts {
		op.value = op.number()
	}
	if key != "" {
		op.partition = w.partition(key)
	}
	w.ops = append(w.ops, op)
	return op
}

// finished delivers a result to its client.
func (w *World) finished(op *operation, r wire.Result) {
	op.done, op.status, op.result = true, r.Status, r
	op.decode(w)
	if w.verbose != nil {
		w.trace("  op %d -> status %d found %v value %q int %d siblings %d %s",
			op.id, r.Status, r.Found(), r.Value, r.Int, len(op.siblings), r.Err)
	}
	w.hash(uint64(op.id), uint64(r.Status), uint64(r.Form), uint64(r.Int), uint64(r.Reached), uint64(r.Wanted),
		xxhash.Sum64(r.Value), xxhash.Sum64String(r.Err))
	if r.Status == wire.OK {
		w.stats.ok++
	}
	w.oracle.ended(op)
	w.checkLocal(op)
	if w.model != nil {
		w.model.ended(op)
	}
	if w.sequence != nil {
		w.sequence.ended(op)
	}
	if w.locks != nil {
		w.locks.ended(op)
	}
	if w.pairs != nil {
		w.pairs.ended(op)
	}
	if w.workload != nil {
		w.workload.ended(op)
	}
	if op.then != nil {
		op.then()
	}
	c := op.client
	if c == nil {
		return
	}
	switch {
	case r.Status == wire.OK && op.code == opVGet:
		c.contexts = append(c.contexts, held{op.key, op.given, op.seen})
	case r.Status == wire.OK && op.code == opVSet:
		c.contexts = append(c.contexts, held{op.key, op.given, op.afterwards})
	}
	w.released(c)
}

// decode extracts the parts of a reply that clients use.
func (op *operation) decode(w *World) {
	switch {
	case op.status != wire.OK:
	case op.code == opVSet:
		op.given = op.result.Value
	case op.code == opVGet:
		var err error
		if op.given, op.siblings, err = types.DecodeSiblings(op.result.Value); err != nil {
			w.fail("%v", err)
		}
	}
}

func (w *World) released(c *client) {
	c.waiting--
	if c.waiting == 0 {
		at := w.now + int64(w.rand.between(0, 40))
		if w.cfg.burst > 0 {
			at += w.cfg.burst - at%w.cfg.burst
		}
		w.push(event{at: at, kind: evClient, node: c.index})
	}
}

// disconnected ends the operations of a node that has stopped. Their clients never learn the outcome.
func (w *World) disconnected(n *node) {
	for _, op := range w.ops {
		reclaims := op.code == types.Reclaim || op.code == types.ClearEviction || op.code == types.EndCounter ||
			op.code == types.EndCollection
		if op.node == n.index && reclaims && !op.done { // it has no client
			op.done, op.status = true, wire.Uncertain
		}
		if op.node == n.index && op.begun > 0 && !op.done && op.client != nil {
			op.done, op.status = true, wire.Uncertain
			if w.sequence != nil {
				w.sequence.unanswered(op)
			}
			if w.locks != nil {
				w.locks.ended(op)
			}
			if w.workload != nil {
				w.workload.ended(op)
			}
			w.released(op.client)
		}
	}
	if n.front != nil {
		n.crashFrontend()
	}
}

func codeName(c types.Code) string {
	if cmd := c.Command(); cmd != nil {
		return strings.ToUpper(cmd.Name)
	} else if c.Keyed() {
		return "CHAIN"
	} else if c == wire.OpLock {
		return "LOCK"
	} else if c == wire.OpUnlock {
		return "UNLOCK"
	}
	return "FLUSH"
}
