package sim

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// ledger is the workload of transactions within one slot, on replicas that lag. Clients move amounts between counters,
// and sum all counters in transactions and scripts on any node. Concurrent increments add up, so every sum is zero
// whichever nodes coordinated, unless it has seen a part of a transfer.
type ledger struct {
	w        *World
	accounts []string
	hashes   bool // each account is a field of its own hash, not a string
}

const (
	receipt = "{ledger}receipt"

	sumAccounts = `local sum = 0 for _, key in ipairs(KEYS) do sum = sum + (redis.call('get', key) or 0) end `
	auditScript = sumAccounts + `return sum`
	// transferScript returns the sum that it found before it wrote.
	transferScript = sumAccounts + `redis.call('incrby', KEYS[ARGV[1] + 1], '-' .. ARGV[3]) ` +
		`redis.call('incrby', KEYS[ARGV[2] + 1], ARGV[3]) return sum`
)

// onHashes adapts the scripts to accounts that are hashes.
var onHashes = strings.NewReplacer(`'get', key`, `'hget', key, 'balance'`, `'incrby'`, `'hincrby'`,
	`+ 1],`, `+ 1], 'balance',`)

// shapeLedger cuts only the link between the first two owners, so every write is within reach of every node. Sync
// answers are so short that most of them are incomplete.
func shapeLedger(c *Config, r *random) bool {
	c.keys, c.clients, c.load = r.between(3, 8), r.between(3, 8), min(c.load, 3000)
	c.entries, c.latency = r.between(1, 6), min(c.latency, 8)
	c.compares, c.corruptions, c.disks, c.backups, c.caps = 0, 0, false, false, false
	c.rivals, c.wild, c.kills, c.losses, c.cuts, c.joins = true, false, false, false, false, false
	c.noElection = r.percent(50)
	if c.bulk = r.percent(30); c.bulk {
		c.jumps = 0 // see draw
	}
	return c.faults && c.members >= 3 && c.n >= 3 && !c.hints && !c.fulls && !c.force && c.moves == 0
}

func startLedger(w *World) workload {
	l := newLedger(w)
	l.hashes = w.rand.percent(50)
	return l
}

func newLedger(w *World) *ledger {
	l := &ledger{w: w}
	for i := range w.cfg.keys {
		l.accounts = append(l.accounts, "{ledger}"+strconv.Itoa(i))
	}
	w.keys = append([]string{receipt}, l.accounts...)
	return l
}

// draw leaves all writes to the first owner if some are large. A second coordinator could not fetch one that is still
// in transit to the other owners.
func (l *ledger) draw(c *client) []*operation {
	r, n := l.w.rand, len(l.accounts)
	from := r.below(n)
	to, amount := (from+r.between(1, n-1))%n, r.between(1, 1000)
	var op *operation
	mayWrite := !l.w.cfg.bulk || l.w.ownersOf(receipt)[0].index == c.node
	switch x := r.below(100); {
	case x < 30 && mayWrite:
		op = l.transfer(from, to, amount, l.w.cfg.bulk && r.percent(30))
	case x < 55 && mayWrite:
		op = l.script("eval", transferScript, strconv.Itoa(from), strconv.Itoa(to), strconv.Itoa(amount))
	case x < 75:
		op = l.audit()
	case x < 90:
		op = l.script("eval_ro", auditScript)
	default: // read repair of a single key
		code, args := l.call("get")
		op = l.w.newOp(code, l.accounts[from])
		op.any, op.args = true, args
	}
	op.readOne = !op.code.Write() && r.percent(15)
	return []*operation{op}
}

// call returns a string command on an account, or its equivalent for hashes.
func (l *ledger) call(command string, words ...string) (code types.Code, args [][]byte) {
	if l.hashes {
		command, args = "h"+command, [][]byte{[]byte("balance")}
	}
	for _, word := range words {
		args = append(args, []byte(word))
	}
	return types.Named(command), args
}

// add appends a call on the account with an index to a MULTI.
func (l *ledger) add(g *types.Group, account int, command string, words ...string) {
	code, args := l.call(command, words...)
	g.Add(code, []byte(l.accounts[account]), args)
}

// script calls a script with all accounts as its keys.
func (l *ledger) script(command, text string, args ...string) *operation {
	if l.hashes {
		text = onHashes.Replace(text)
	}
	words := append([]string{text, strconv.Itoa(len(l.accounts))}, l.accounts...)
	return l.w.newCommand(command, append(words, args...)...)
}

// transfer is a MULTI that moves an amount between the accounts with two indexes. A large one also writes a receipt,
// and later transfers overtake it.
func (l *ledger) transfer(from, to, amount int, large bool) *operation {
	var g types.Group
	l.add(&g, from, "incrby", strconv.Itoa(-amount))
	l.add(&g, to, "incrby", strconv.Itoa(amount))
	if large {
		g.Add(opSet, []byte(receipt), [][]byte{[]byte(l.w.nextValue() + strings.Repeat(" ", bulkValue))})
	}
	return l.multi(g)
}

// audit is a MULTI that reads all accounts.
func (l *ledger) audit() *operation {
	var g types.Group
	for i := range l.accounts {
		l.add(&g, i, "get")
	}
	return l.multi(g)
}

func (l *ledger) multi(g types.Group) *operation {
	op := l.w.newOp(g.Code, l.accounts[0])
	op.any, op.args = true, g.Args
	return op
}

// hasIsolatedOwner reports whether no other owner in a site is connected to one of them, as lost frames can bring about
// beside the broken link. The manual then allows a part of that owner's transaction to be seen.
func (l *ledger) hasIsolatedOwner(site int) bool {
	owners := l.w.ownersInSite(receipt, site)
	return len(owners) > 1 && slices.ContainsFunc(owners, func(o *node) bool {
		return !slices.ContainsFunc(owners, func(other *node) bool { return other.up && other.session[o.index] != 0 })
	})
}

func (l *ledger) ended(op *operation) {
	r, sum := &op.result, op.result.Int
	switch {
	case !op.any || op.code == opGet || op.code == types.Named("hget"):
		return
	case op.status == wire.Failed:
		l.w.fail("transaction failed: op %d is answered %s", op.id, r.Err)
	case op.status != wire.OK || r.Form == types.Raw && op.code.Write():
		return
	case r.Form == types.Raw:
		sum = sumOfReplies(r.Value)
	default:
		l.w.stats.scripts++
	}
	if sum != 0 && !l.hasIsolatedOwner(l.w.nodes[op.node].site()) {
		l.w.fail("part of a transfer: op %d on node %d sums the accounts to %d", op.id, op.node, sum)
	}
}

func sumOfReplies(replies []byte) (sum int64) {
	for len(replies) > 0 {
		var r types.Reply
		r, replies, _ = types.DecodeReply(replies)
		n, _ := strconv.ParseInt(string(r.Value), 10, 64)
		sum += n
	}
	return sum
}

func (l *ledger) settled() { l.w.askAny(l.audit()) }

// hideGaps makes the clock that an owner reports with its rows cover every dot, for a planted bug.
func (n *node) hideGaps(peer int, msg *wire.Message) {
	if _, withRows := n.asked[question{peer, msg.ID}]; !withRows {
		return
	}
	var all causal.Clock
	for e := range msg.Clock.Entries() {
		all.Union(new(causal.Upto(e.Actor, math.MaxInt32)))
	}
	msg.Clock.Union(&all)
}
