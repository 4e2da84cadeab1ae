package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// transfers is the workload of transactions over several slots. Clients move amounts between accounts as EXEC does
// after WATCH, sum all accounts in reading transactions, deposit with plain writes, and follow transfers with plain
// reads.
//
// While nothing fails, no operation is refused, no transaction lacks a lock, every sum is exact, and a client that has
// seen one half of a transfer sees the other. With faults, every operation still ends and no lock is left behind.
type transfers struct {
	w       *World
	exact   bool // nothing fails in this world
	batches map[*operation]*clientBatch

	begun, confirmed int                // deposits
	halves           map[string]account // by the value that a transfer wrote: what it wrote to its other account
	tokens           map[string]uint64  // by key: the transfer that holds its lock
}

// account is the value of a key: "name balance version " followed by a plus sign for each deposit.
type account struct {
	key              string
	balance, version int
}

// clientBatch is operations that a client has sent together.
type clientBatch struct {
	left int
	ops  []*operation
	then func(results []wire.Result, ok bool) // not called if the client's node crashes
}

func shapeTransfers(c *Config, r *random) bool {
	c.clients, c.load, c.waits = r.between(3, 6), min(c.load, 3000), true
	c.keys, c.q = r.between(2, 4), max(c.q, 1<<r.below(3))
	return !c.later && (!c.faults && !c.wild || r.percent(10))
}

func startTransfers(w *World) workload {
	w.keys = nil
	for i := range w.cfg.keys {
		w.keys = append(w.keys, "account"+strconv.Itoa(i))
	}
	c := &w.cfg
	return &transfers{
		w: w, exact: !c.faults && !c.wild && !c.fulls && !c.joins && c.moves == 0,
		batches: map[*operation]*clientBatch{}, halves: map[string]account{}, tokens: map[string]uint64{},
	}
}

// draw begins a client's next action. Its later steps go to the same node, as on one connection.
func (t *transfers) draw(c *client) []*operation {
	r, keys := t.w.rand, t.w.keys
	i := r.below(len(keys))
	from, to := keys[i], keys[(i+r.between(1, len(keys)-1))%len(keys)]
	switch x := r.below(100); {
	case x < 35:
		return t.transfer(c, from, to)
	case x < 55:
		return t.audit(c)
	case x < 70:
		return t.deposit(from)
	}
	return t.follow(c, from)
}

// batch makes the operations of a batch, with a token if it is not 0.
func (t *transfers) batch(token uint64, ops []wire.Op, then func([]wire.Result, bool)) []*operation {
	b := &clientBatch{left: len(ops), then: then}
	for _, x := range ops {
		op := t.w.newOp(x.Code, string(x.Key))
		op.any, op.args, op.lock, op.unlock, op.watching = true, x.Args, token, x.Unlock, x.Watching
		b.ops, t.batches[op] = append(b.ops, op), b
	}
	return b.ops
}

// send submits a later step of a client's action.
func (t *transfers) send(c *client, ops []*operation) {
	for _, op := range ops {
		op.node, op.begun, op.client = c.node, t.w.now, c
		t.w.trace("client %d node %d op %d %s key %s value %s", c.index, c.node, op.id, codeName(op.code), op.key,
			op.shown())
	}
	c.waiting += len(ops)
	t.w.stats.ops += len(ops)
	t.w.nodes[c.node].take(input{kind: evClient, ops: ops})
}

func (t *transfers) ended(op *operation) {
	b := t.batches[op]
	if b == nil || op.status != op.result.Status { // the node has crashed
		return
	}
	if t.exact && op.status != wire.OK {
		t.w.fail("refused without a fault: op %d was answered with status %d %s", op.id, op.status, op.result.Err)
	}
	op.result.Value = slices.Clone(op.result.Value)
	b.left--
	if b.left > 0 {
		return
	}
	results, ok := make([]wire.Result, len(b.ops)), true
	for i, x := range b.ops {
		results[i], ok = x.result, ok && x.status == wire.OK
	}
	b.then(results, ok)
}

// locked takes a transaction's locks and calls run, which must call unlock in the end.
func (t *transfers) locked(c *client, tx *plan.Transaction, run func(token uint64, unlock func())) []*operation {
	return t.batch(0, []wire.Op{tx.Locks().Op()}, func(res []wire.Result, ok bool) {
		if token := uint64(res[0].Int); ok {
			run(token, func() {
				t.send(c, t.batch(token, []wire.Op{{Code: wire.OpUnlock}}, func([]wire.Result, bool) {}))
			})
		}
	})
}

func opsOn(code types.Code, keys ...string) (ops []wire.Op) {
	for _, key := range keys {
		ops = append(ops, wire.Op{Code: code, Key: []byte(key)})
	}
	return ops
}

func parseAccount(key string, r wire.Result) account {
	a := account{key: key, balance: strings.Count(string(r.Value), "+")}
	if f := strings.Fields(strings.TrimRight(string(r.Value), "+")); len(f) == 3 {
		balance, _ := strconv.Atoi(f[1])
		a.version, _ = strconv.Atoi(f[2])
		a.balance += balance
	}
	return a
}

// transfer is WATCH and GET of two accounts, and then a MULTI that sets both.
func (t *transfers) transfer(c *client, keys ...string) []*operation {
	return t.batch(0, opsOn(types.Watch, keys...), func(marks []wire.Result, ok bool) {
		if !ok {
			return
		}
		reads := opsOn(opGet, keys...)
		for i := range reads {
			reads[i].Watching = true
		}
		t.send(c, t.batch(0, reads, func(values []wire.Result, ok bool) {
			if ok {
				t.exec(c, keys, marks, values)
			}
		}))
	})
}

func (t *transfers) exec(c *client, keys []string, marks, values []wire.Result) {
	var tx plan.Transaction
	var written [2]account
	var texts [2]string
	amount, name := t.w.rand.between(1, 100), t.w.nextValue()
	for i, key := range keys {
		tx.Watch([]plan.WatchedKey{{Key: []byte(key), Version: marks[i].Value}})
	}
	for i, key := range keys {
		a := parseAccount(key, values[i])
		written[i] = account{key, a.balance + amount*(2*i-1), a.version + 1}
		texts[i] = fmt.Sprintf("%s/%d %d %d ", name, i, written[i].balance, written[i].version)
		tx.Add(wire.Op{Code: opSet, Key: []byte(key), Args: [][]byte{[]byte(texts[i])}})
	}
	t.halves[texts[0]], t.halves[texts[1]] = written[1], written[0]
	var checks, writes []wire.Op
	for _, u := range tx.Units {
		check, write := plan.Unit{Watched: u.Watched}, plan.Unit{Ops: u.Ops}
		checks, writes = append(checks, check.Op()), append(writes, write.Op())
		writes[len(writes)-1].Unlock = true
	}
	t.send(c, t.locked(c, &tx, func(token uint64, unlock func()) {
		t.tokens[keys[0]], t.tokens[keys[1]] = token, token
		t.send(c, t.batch(token, checks, func(res []wire.Result, ok bool) {
			if !ok || !res[0].Found() || !res[1].Found() {
				unlock()
				return
			}
			t.write(c, token, writes, unlock)
		}))
	}))
}

// write sends the writes of a transfer together, or in two rounds as a payload and its announcement are.
func (t *transfers) write(c *client, token uint64, writes []wire.Op, unlock func()) {
	n := t.w.rand.between(1, len(writes))
	t.send(c, t.batch(token, writes[:n], func(_ []wire.Result, ok bool) {
		if ok && n < len(writes) {
			t.write(c, token, writes[n:], unlock)
			return
		}
		unlock()
		if ok {
			t.w.stats.commits++
		}
	}))
}

// audit sums all accounts in a reading transaction. Some audits repeat that under the same locks, so that others wait
// for longer than an operation's deadline.
func (t *transfers) audit(c *client) []*operation {
	var tx plan.Transaction
	for _, op := range opsOn(opGet, t.w.keys...) {
		tx.Add(op)
	}
	least, repeats := t.confirmed, 0
	if t.w.rand.percent(3) {
		repeats = t.w.rand.between(1, 60)
	}
	if t.w.cfg.prefers > 0 { // a handover waits for locks for only two deadlines
		repeats = min(repeats, 5)
	}
	if t.w.cfg.sites > 0 { // each takes a round trip, and a request waits for locks for only ten deadlines
		repeats = min(repeats, 5)
	}
	return t.locked(c, &tx, func(token uint64, unlock func()) {
		if bug(AuditIgnoresLocks) {
			unlock()
		}
		t.sum(c, token, least, repeats, unlock)
	})
}

func (t *transfers) sum(c *client, token uint64, least, repeats int, unlock func()) {
	reads := opsOn(opGet, t.w.keys...)
	last := repeats == 0
	for i := range reads {
		reads[i].Unlock = last
	}
	t.send(c, t.batch(token, reads, func(values []wire.Result, ok bool) {
		if total := t.total(values); t.exact && ok && (total < least || total > t.begun) {
			t.w.fail("wrong total: client %d sums the accounts to %d, and %d to %d were deposited",
				c.index, total, least, t.begun)
		}
		if last || !ok {
			unlock()
		} else {
			t.sum(c, token, least, repeats-1, unlock)
		}
	}))
}

func (t *transfers) total(values []wire.Result) (total int) {
	for i, key := range t.w.keys {
		total += parseAccount(key, values[i]).balance
	}
	return total
}

// deposit is a read-modify-write outside any transaction.
func (t *transfers) deposit(key string) []*operation {
	var token uint64
	if bug(WriteIgnoresLock) {
		token = t.tokens[key]
	}
	t.begun++
	op := wire.Op{Code: types.Named("append"), Key: []byte(key), Args: [][]byte{[]byte("+")}}
	return t.batch(token, []wire.Op{op}, func(_ []wire.Result, ok bool) {
		if ok {
			t.confirmed++
		}
	})
}

// follow reads an account, and then the other account of the transfer that wrote it, outside any transaction.
func (t *transfers) follow(c *client, key string) []*operation {
	return t.batch(0, opsOn(opGet, key), func(res []wire.Result, ok bool) {
		other, found := t.halves[strings.TrimRight(string(res[0].Value), "+")]
		if !ok || !found {
			return
		}
		var token uint64
		if bug(ReadIgnoresLock) {
			token = t.tokens[other.key]
		}
		handsOver := t.w.watchHandover(other.key)
		t.send(c, t.batch(token, opsOn(opGet, other.key), func(res []wire.Result, ok bool) {
			got := parseAccount(other.key, res[0])
			if t.exact && ok && got.version < other.version && !t.mayBypass(t.w.nodes[c.node], other.key) &&
				!handsOver() {
				t.w.fail("half a transfer: client %d has read %s, and then version %d of %s instead of %d",
					c.index, key, got.version, other.key, other.version)
			}
		}))
	})
}

// mayBypass reports whether a node's plain reads of a key may be answered without the coordinator that has its locks.
// Without a rule, that is in the home site, and the reads of other sites are local.
func (t *transfers) mayBypass(n *node, key string) bool {
	if t.w.cfg.place == ring.ByCommand && n.site() != 0 {
		return true
	}
	return t.w.ownersOf(key)[0] != n && (t.w.cfg.r == 1 || n.Coord.Stats.Hedges > 0)
}

// awaitClients lets the actions finish whose later steps outlast the load. It fails if no step ends for two timeouts.
func (t *transfers) awaitClients() {
	w := t.w
	open := func(op *operation) bool { return op.client != nil && !op.done }
	for w.broken == nil && slices.ContainsFunc(w.ops, open) {
		steps := len(w.ops)
		w.advance(w.now + 2*w.cfg.timeout)
		if i := slices.IndexFunc(w.ops, open); i >= 0 && len(w.ops) == steps {
			w.fail("never answered: op %d", i)
		}
	}
}

func (t *transfers) settled() {
	w := t.w
	t.awaitClients()
	var values []wire.Result
	for _, key := range w.keys {
		op := w.newOp(opGet, key)
		op.any = true
		values = append(values, w.askAny(op).result)
		values[len(values)-1].Value = slices.Clone(op.result.Value)
	}
	if !t.exact || w.broken != nil {
		return
	}
	if total := t.total(values); total != t.confirmed {
		w.fail("wrong total: the accounts sum to %d in the end, and %d were deposited", total, t.confirmed)
	}
	for _, n := range w.nodes {
		if count := n.Coord.Stats.UnlockedTransactions; count > 0 {
			w.fail("unlocked without a fault: node %d ran %d transactions without their locks", n.index, count)
		}
	}
}
