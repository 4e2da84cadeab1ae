package strongsim

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// client sends one batch at a time, each to any node.
type client struct {
	db      *database // nil: it uses only the merging database
	batch   *batch    // nil: it is idle
	dueAt   int64     // when it sends the next one
	watch   *watch    // its next operation is a transaction
	unsure  bool      // it has had an uncertain result, and reads until it knows more
	stopped bool      // it sends nothing by itself
}

// batch is one call of Member.Exec or Member.Combine.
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
	for i := 0; i < mergingClients && w.config.bothModes; i++ {
		c := &client{}
		w.clients = append(w.clients, c)
		w.wake(c, w.random.ms(0, 100))
	}
	for range probers {
		w.clients = append(w.clients, &client{db: pick(w.random, w.databases...), stopped: true})
	}
}

func (w *world) wake(c *client, delay int64) {
	c.dueAt = w.now + delay
	w.after(delay, func() {
		if c.batch == nil && c.dueAt == w.now && !c.stopped {
			w.sendNext(c, pick(w.random, w.nodes...))
		}
	})
}

func (w *world) sendNext(c *client, n *node) {
	switch {
	case !w.accepts(n, c):
		w.wake(c, 5)
	case c.db == nil && w.random.percent(30):
		w.burst(n)
	case c.db == nil:
		w.submit(c, n, w.withMerging(nil))
	case w.config.bothModes && w.random.percent(40):
		w.submit(c, n, w.withMerging(w.drawBatch(c)))
	default:
		w.submit(c, n, w.drawBatch(c))
	}
}

// accepts reports whether a client may send to a node.
func (w *world) accepts(n *node, c *client) bool {
	return n.member != nil && (w.now >= n.avoidedUntil || c.stopped)
}

// probe has an idle prober send one operation to a node.
func (w *world) probe(n *node) {
	i := slices.IndexFunc(w.clients, func(c *client) bool { return c.stopped && c.batch == nil })
	if w.faulty && i >= 0 && w.accepts(n, w.clients[i]) {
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

// submit sends a batch to a node that runs.
func (w *world) submit(c *client, n *node, ops []*operation) {
	b, token := &batch{client: c, operations: ops, pending: len(ops)}, uint64(ops[0].id)
	for _, op := range ops {
		op.db, op.batch, op.began = w.config.mergingDatabase, ops[0].id, w.moment()
		if !op.merging {
			op.db = c.db.number
		} else if op.subject != nil && op.subject.operation == op {
			op.subject.epoch = n.disk.ring.Epoch
		}
	}
	c.batch, n.batches[token] = b, b
	n.post(func(now int64) { n.exec(now, token, b) })
}

// exec starts a batch. It refuses the batch if the ring map does not yet, or any more, give its database a Raft group.
func (n *node) exec(now int64, token uint64, b *batch) {
	w, m := n.w, n.disk.ring
	b.epoch = m.Epoch
	if db := b.client.db; db != nil && !m.RaftDatabases().Has(db.number) {
		for i := range b.operations {
			n.answer(token, i, wire.Result{Status: wire.Loading})
		}
		return
	}
	modes := m.Modes()
	for _, op := range b.operations {
		x := op.encode(op.db)
		x.Partition = m.PartitionOfSlot(x.Slot)
		if modes[op.db].Mode.Switching() && !op.onAllKeys() {
			x.Side = wire.StrongSide
		}
		b.encoded = append(b.encoded, x)
		w.log("node %d gets op %d of database %d", n.id, op.id, op.db)
	}
	if b.client.db != nil && slices.ContainsFunc(b.operations, func(op *operation) bool { return op.merging }) {
		w.coverage["batches of both modes"]++
	}
	if w.random.percent(70) {
		n.member.Combine(now, token, b.encoded)
	} else {
		n.member.Exec(now, token, b.encoded)
	}
}

// answer passes a result to its client.
func (n *node) answer(token uint64, index int, r wire.Result) {
	w, b := n.w, n.batches[token]
	require(b != nil && index < len(b.operations), "batch %d has no operation %d in progress", token, index)
	op, c := b.operations[index], b.client
	require(op.ended == moment{}, "op %d is answered twice", op.id)
	op.ended = w.moment()
	op.decode(r)
	w.log("node %d answers %v", n.id, op)
	w.digest = mix(w.digest, xxhash.Sum64String(op.reply)+uint64(op.status))
	require(op.answered() || len(w.config.faults) > 0, "without faults, %v", op)
	if op.merging {
		w.checkMergingReply(op)
	} else {
		w.checkCertainty(b, op)
		c.learn(op)
	}
	b.pending--
	if b.pending > 0 {
		return
	}
	delete(n.batches, token)
	for _, x := range b.encoded { // a real node reuses the memory
		n.disk.lent = append(append(n.disk.lent, x.Key), x.Args...)
	}
	if c.db != nil {
		w.record(b, n.disk.ring.Epoch)
	}
	c.batch = nil
	switch {
	case c.db == nil: // every write makes a hash larger
		w.wake(c, w.random.ms(20, 1500))
	case w.now < w.busy && op.answered():
		w.wake(c, w.random.ms(0, 10))
	default:
		w.wake(c, w.random.ms(20, 500))
	}
}

// learn notes the result of a strong operation.
func (c *client) learn(op *operation) {
	c.unsure = op.status == wire.Uncertain || c.unsure && !op.answered()
	if op.watches && op.status == wire.OK {
		c.watch = &watch{op.mark, op.reply}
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
	op := w.newAudit()
	w.complete(&client{db: db, stopped: true}, n, op)
	return op
}

// complete sends one operation, and waits for its result.
func (w *world) complete(c *client, n *node, op *operation) {
	w.submit(c, n, []*operation{op})
	require(w.runUntil(settleTime, 10, func() bool { return c.batch == nil }), "an operation never ends")
}
