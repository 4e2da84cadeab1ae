package sim

import (
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// renewals is the workload of a lock with a TTL, which its holder keeps renewing with a script. The network is split so
// that the holder can write with a hint, while the majority of the owners is on the other side. No client may get the
// lock while another has been told that it holds it.
type renewals struct {
	w          *World
	held       []heldLock // by client
	splitUntil int64
}

// heldLock is what a client believes.
type heldLock struct {
	token string // "": it does not hold the lock
	until int64
}

const renewedTTL = 2500 // ms

// renewalScripts renew the lock as different libraries do.
var renewalScripts = []string{
	`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0`,
	`if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end ` +
		`redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) return 1`,
}

// shapeRenewals asks for sloppy quorums, and leaves out the faults that the manual lists as breaking a lock.
func shapeRenewals(c *Config, r *random) bool {
	c.clients, c.load, c.expiry = r.between(4, 6), 8000, true
	c.compares, c.corruptions, c.disks, c.backups, c.losses, c.jumps = 0, 0, false, false, false, 0
	c.skew = min(c.skew, causal.SkewBound/2)
	return c.faults && !c.strict && c.members > 3 && c.n == 3 && c.r == 2 && c.w == 2 && !c.force && !c.judges
}

func startRenewals(w *World) workload {
	w.keys = []string{lockA}
	return &renewals{w: w, held: make([]heldLock, w.cfg.clients)}
}

func (x *renewals) draw(c *client) []*operation {
	w, ttl := x.w, strconv.Itoa(renewedTTL)
	if w.rand.percent(70) {
		return nil
	}
	if token := x.held[c.index].token; token != "" {
		x.split()
		text := renewalScripts[w.rand.below(len(renewalScripts))]
		op := w.newCommand("eval", text, "1", lockA, token, ttl)
		op.token = token
		return []*operation{op}
	}
	token := w.nextValue()
	op := w.newCommand("eval", acquireWithTTL, "1", lockA, token, ttl)
	op.token = token
	return []*operation{op}
}

const acquireWithTTL = `return redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) and 1 or 0`

// split separates one owner and the nodes that are no owners from the other owners, for longer than the TTL.
func (x *renewals) split() {
	w := x.w
	owners := w.ownersOf(lockA)
	if w.now < x.splitUntil || w.ending || len(owners) < 3 {
		return
	}
	x.splitUntil = w.now + 2*renewedTTL
	w.stats.cuts++
	alone := w.rand.below(len(owners))
	majority := map[*node]bool{}
	for i, owner := range owners {
		majority[owner] = i != alone
	}
	for _, n := range w.nodes {
		for _, peer := range w.nodes {
			if majority[n] && !majority[peer] {
				w.cutLink(n, peer, x.splitUntil-500, 0)
			}
		}
	}
}

func (x *renewals) ended(op *operation) {
	w, c := x.w, op.client
	switch {
	case c == nil:
	case op.status == wire.Failed && !strings.HasPrefix(op.result.Err, "MISCONF"):
		w.fail("script failed: op %d is answered %s", op.id, op.result.Err)
	case op.status != wire.OK:
	case op.result.Int == 0:
		x.held[c.index].token = ""
	default:
		until := op.begun + renewedTTL - 2*causal.SkewBound
		for other, was := range x.held {
			if other != c.index && w.now < min(was.until, until) {
				w.fail("two holders: op %d of client %d gets the lock that client %d holds until %d",
					op.id, c.index, other, was.until)
			}
		}
		x.held[c.index] = heldLock{op.token, until}
		w.stats.locks++
	}
}

func (x *renewals) settled() {}
