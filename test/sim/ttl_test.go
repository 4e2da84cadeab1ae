package sim

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/types"
)

// ttlWrites has, for each type, a write that leaves the TTL alone in Redis. %d makes each call add something new.
var ttlWrites = []struct {
	command string
	args    []string
}{
	{"incr", nil},
	{"hset", []string{"f%d", "v"}},
	{"sadd", []string{"m%d"}},
	{"zadd", []string{"1", "m%d"}},
	{"rpush", []string{"i%d"}},
	{"xadd", []string{"*", "f", "%d"}},
}

// split is a history of five nodes and one key, whose first owner is cut off with a node that is no owner.
type split struct {
	*history
	left, right int // an owner on each side
}

func newSplit(t testing.TB, large bool) *split {
	h := newHistory(t, func(c *Config) {
		c.strict, c.members, c.hintMax, c.hintLate, c.grown, c.contexts = false, 5, 1<<20, 500, large, false
		c.every, c.gcEvery, c.retireAfter = 100, 50, 200
	})
	return &split{h, h.owner(0), h.owner(1)}
}

// cut separates the sides for a time.
func (s *split) cut(ms int64) {
	spare := slices.IndexFunc(s.nodes, func(n *node) bool { return !slices.Contains(s.ownersOf(s.keys[0]), n) })
	for _, a := range []int{s.left, spare} {
		for b := range s.nodes {
			if b != s.left && b != spare {
				s.part(a, b, ms)
			}
		}
	}
}

// run runs a command on the key and returns its integer reply.
func (s *split) run(at int, command string, args ...string) int64 {
	op := s.newOp(types.Named(command), s.keys[0])
	op.any = true
	for _, a := range args {
		if slices.Contains([]byte(a), '%') {
			a = fmt.Sprintf(a, op.id)
		}
		op.args = append(op.args, []byte(a))
	}
	return s.finish(at, op).result.Int
}

// wait lets time pass, with fsyncs so that garbage is collected.
func (s *split) wait(ms int64) {
	for until := s.now + ms; s.now < until; s.advance(s.now + 200) {
		s.syncAll()
	}
	s.holds()
}

// gone checks that no owner has a row of the key.
func (s *split) gone() {
	for _, n := range s.ownersOf(s.keys[0]) {
		if ttl := s.run(n.index, "pttl"); ttl != -2 {
			s.t.Fatalf("node %d answers PTTL with %d after the deadline", n.index, ttl)
		}
		if row, ok := n.disk.live[0].rows[s.keys[0]]; ok {
			s.t.Fatalf("node %d keeps %s", n.index, s.oracle.names(row))
		}
	}
}

func forEachTTLWrite(t *testing.T, history func(s *split, write func(at int))) {
	for _, w := range ttlWrites {
		for _, large := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, large %v", w.command, large), func(t *testing.T) {
				s := newSplit(t, large)
				history(s, func(at int) { s.run(at, w.command, w.args...) })
			})
		}
	}
}

// A rate limiter counts on one side of a network partition, sets the TTL on the other, and counts again on the first.
func TestAConcurrentWriteKeepsTheTTL(t *testing.T) {
	for name, cut := range map[string]int64{"healed before the deadline": 2000, "healed after it": 9000} {
		t.Run(name, func(t *testing.T) {
			forEachTTLWrite(t, func(s *split, write func(at int)) {
				write(s.left)
				s.wait(200)
				s.cut(cut)
				s.run(s.right, "pexpire", "6000")
				write(s.left)
				s.wait(14_000)
				s.gone()
			})
		})
	}
}

func TestTheOracleChecksTheTTLOfACounter(t *testing.T) { countBesideExpire(t) }

func countBesideExpire(t testing.TB) {
	s := newSplit(t, false)
	s.cfg.counts = true
	s.run(s.left, "incrby", "1")
	s.wait(200)
	s.cut(1000)
	expire := s.newOp(opExpire, s.keys[0])
	expire.ttl = 1_000_000
	s.finish(s.right, expire)
	s.run(s.left, "incrby", "1")
	s.wait(4000)
}

// The TTL of a deleted key does not pass to its successor, whether or not the owners have collected the deletion.
func TestARecreatedKeyHasNoTTL(t *testing.T) {
	for _, pause := range []int64{0, 3000} {
		forEachTTLWrite(t, func(s *split, write func(at int)) {
			write(s.left)
			s.run(s.left, "pexpire", "6000")
			s.run(s.left, "del")
			s.wait(pause)
			s.cut(1500)
			write(s.right)
			s.wait(9000)
			if ttl := s.run(s.left, "pttl"); ttl != -1 {
				s.t.Fatalf("PTTL is %d", ttl)
			}
		})
	}
}

// An element exists only in a hint, which arrives long after the deadline. The owners must still know the TTL then.
func TestAnExpiredTTLWaitsForHints(t *testing.T) {
	s := newSplit(t, false)
	a, b, c := s.owner(0), s.owner(1), s.owner(2)
	s.run(a, "sadd", "old")
	s.wait(3000)
	s.part(a, b, 600)
	s.part(a, c, 600)
	apart := func(from ...int) {
		for i, n := range s.nodes {
			for _, owner := range from {
				if !slices.Contains(s.ownersOf(s.keys[0]), n) {
					s.part(i, owner, 12_000)
				}
			}
		}
	}
	apart(b, c)
	s.run(a, "sadd", "new")
	apart(a)
	s.crash(a, true)
	s.heap.drop(evBoot)
	s.advance(s.now + 600)
	s.bootAgain(s.nodes[a])
	s.wait(1000)
	s.run(b, "pexpire", "500")
	s.wait(25_000)
	if ttl := s.run(b, "pttl"); ttl != -2 {
		t.Fatalf("PTTL is %d", ttl)
	}
}

// An owner that is cut off while the others extend a TTL must not collect the key at its old deadline. It could never
// take those dots again, and its vector would then delete them on the other owners.
func TestAnOwnerThatMissedAnExtensionKeepsTheKey(t *testing.T) { forEachTTLWrite(t, missExtension) }

func missExtension(s *split, write func(at int)) {
	write(s.left)
	s.run(s.left, "pexpire", "4000")
	s.wait(2000)
	s.cut(6000)
	s.run(s.right, "pexpire", "600000")
	s.wait(10_000)
	for _, n := range s.ownersOf(s.keys[0]) {
		if ttl := s.run(n.index, "pttl"); ttl < 0 {
			s.fail("lost: node %d answers PTTL with %d before the extended deadline", n.index, ttl)
		}
	}
	if !s.oracle.equal() {
		s.fail("not equal: the owners differ after the network partition")
	}
	s.holds()
}
