package strongsim

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// client sends one batch at a time, each to any node.
type client struct {
	db      *database
	batch   *batch // nil: it is idle
	dueAt   int64  // when it sends the next one
	watch   *watch // its next operation is a transaction
	unsure  bool   // it has had an uncertain result, and reads until it knows more
	stopped bool   // it sends nothing by itself
}

// batch is one call of Machine.Exec.
type batch struct {
	client     *client
	operations []*operation
	encoded    []wire.Op
	pending    int
	epoch      uint64 // of its node's ring map, when it began
}

// probers is the number of clients that send only when a fault asks for it. More concurrent operations would make the
// search for a linearization too long.
const probers = 2

func (w *world) startClients() {
	for i := range w.config.clients {
		w.clients = append(w.clients, &client{db: w.databases[i%len(w.databases)]})
		w.wake(w.clients[i], w.random.ms(0, 100))
	}
	for range probers {
		w.clients = append(w.clients, &client{db: pick(w.random, w.databases...), stopped: true})
	}
}

func (w *world) wake(c *client, delay int64) {
	c.dueAt = w.now + delay
	w.after(delay, func() {
		if c.batch == nil && c.dueAt == w.now && !c.stopped {
			w.submit(c, pick(w.random, w.nodes...), w.drawBatch(c))
		}
	})
}

// probe has an idle prober send one operation to a node.
func (w *world) probe(n *node) {
	i := slices.IndexFunc(w.clients, func(c *client) bool { return c.stopped && c.batch == nil })
	if w.faulty && i >= 0 {
		w.submit(w.clients[i], n, w.drawBatch(w.clients[i])[:1])
	}
}

// hurry makes the clients send requests without pause for a while. They save their effort for such moments.
func (w *world) hurry(ms int64) {
	w.busy = max(w.busy, w.now+ms)
	for _, c := range w.clients {
		w.wake(c, w.random.ms(0, 8))
	}
}

func (w *world) stopClients() {
	for _, c := range w.clients {
		c.stopped = true
	}
	idle := func() bool { return !slices.ContainsFunc(w.clients, func(c *client) bool { return c.batch != nil }) }
	require(w.runUntil(settleTime, 50, idle), "an operation never ends")
}

func (w *world) newOperation() *operation {
	op := &operation{id: len(w.operations)}
	w.operations = append(w.operations, op)
	return op
}

// stored notes the order in which the values of operations first reach a store.
func (n *node) stored(row causal.Row) {
	w := n.w
	for _, v := range row.Flat().Versions {
		valuesIn(v.Payload, func(id int) {
			if id >= 0 && id < len(w.operations) && w.operations[id].stored == 0 {
				op := w.operations[id]
				op.stored = w.moment().order
				if !n.recovering {
					op.storedIn = n.statuses[op.db].Generation
				}
			}
		})
	}
}

func (w *world) newAudit() *operation {
	op := w.newOperation()
	for _, f := range w.config.families {
		op.commands = append(op.commands, families[f].audit...)
	}
	return op
}

func (w *world) drawBatch(c *client) (ops []*operation) {
	if c.unsure {
		return []*operation{w.newAudit()}
	}
	for range pick(w.random, 1, 1, 2, 3, 4) {
		op, f := w.newOperation(), pick(w.random, w.config.families...)
		d := drawing{w.random, valueOf(op.id), w.now}
		switch {
		case c.watch != nil:
			op.commands, op.watched, c.watch = d.transaction(), c.watch, nil
		case f == accountsFamily && w.random.percent(30):
			op.commands, op.watches = commands("get "+watchedKey), true
		default:
			op.commands = families[f].draw(d)
		}
		ops = append(ops, op)
	}
	return ops
}

// submit sends a batch to a node, unless the node does not run or does not know the database as strong.
func (w *world) submit(c *client, n *node, ops []*operation) {
	if n.machine == nil || w.now < n.avoidedUntil && !c.stopped {
		w.wake(c, 5)
		return
	}
	b, token := &batch{client: c, operations: ops, pending: len(ops)}, uint64(ops[0].id)
	for _, op := range ops {
		op.db, op.batch, op.began = c.db.number, ops[0].id, w.moment()
	}
	c.batch, n.batches[token] = b, b
	n.post(func(now int64) {
		mode := n.disk.ring.Modes()[c.db.number]
		b.epoch = n.disk.ring.Epoch
		if mode.Mode == ring.Merging {
			for i := range ops {
				w.answer(n, token, i, wire.Result{Status: wire.Loading})
			}
			return
		}
		for _, op := range ops {
			x := op.encode(c.db.number)
			x.Partition = n.disk.ring.PartitionOfSlot(x.Slot)
			if mode.Mode.Switching() && !op.onAllKeys() {
				x.Side = wire.StrongSide
			}
			b.encoded = append(b.encoded, x)
		}
		w.log("node %d gets ops %d to %d of database %d", n.id, ops[0].id, ops[len(ops)-1].id, c.db.number)
		n.machine.Exec(now, token, b.encoded)
	})
}

// answer passes a result to its client.
func (w *world) answer(n *node, token uint64, index int, r wire.Result) {
	b := n.batches[token]
	require(b != nil && b.operations[index].ended == moment{}, "op %d is answered twice", int(token)+index)
	op, c := b.operations[index], b.client
	op.ended = w.moment()
	op.decode(r)
	w.log("node %d answers %v", n.id, op)
	w.digest = mix(w.digest, xxhash.Sum64String(op.reply)+uint64(op.status))
	require(op.answered() || len(w.config.faults) > 0, "without faults, %v", op)
	w.checkCertainty(b, op)
	c.unsure = op.status == wire.Uncertain || c.unsure && !op.answered()
	if op.watches && op.status == wire.OK {
		c.watch = &watch{op.mark, op.reply}
	}
	b.pending--
	if b.pending > 0 {
		return
	}
	delete(n.batches, token)
	for _, x := range b.encoded { // a real node reuses the memory
		n.disk.lent = append(append(n.disk.lent, x.Key), x.Args...)
	}
	w.record(b, n.disk.ring.Epoch)
	c.batch = nil
	if w.now < w.busy && op.answered() {
		w.wake(c, w.random.ms(0, 10))
	} else {
		w.wake(c, w.random.ms(20, 500))
	}
}

// audit reads all keys of every database through every node.
func (w *world) audit() {
	for _, db := range w.databases {
		for _, n := range w.running() {
			op := w.auditAt(n, db)
			for end := w.now + settleTime; !op.answered() && w.corrupted && w.now < end; op = w.auditAt(n, db) {
				w.runFor(500) // the audit may be the first to read a corrupt row
			}
			require(op.answered(), "after the faults, %v", op)
		}
	}
}

func (w *world) auditAt(n *node, db *database) *operation {
	c, op := &client{db: db, stopped: true}, w.newAudit()
	w.submit(c, n, []*operation{op})
	require(w.runUntil(settleTime, 10, func() bool { return c.batch == nil }), "an operation never ends")
	return op
}
