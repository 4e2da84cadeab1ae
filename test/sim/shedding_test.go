package sim

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// wantValues checks whether an owner stores any value of a string or an element.
func (s *split) wantValues(at int, want bool) {
	row := s.nodes[at].disk.live[0].rows[s.keys[0]]
	if slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return v.Sheddable() }) != want {
		s.t.Fatalf("node %d holds %s; want values: %v", at, s.oracle.names(row), want)
	}
}

// wantEverywhere checks that the owners are equal without any read, and that each gives a reply.
func (s *split) wantEverywhere(want int64, command string) {
	if !s.oracle.equal() {
		s.t.Fatal("not equal: the owners differ after the network partition")
	}
	for _, n := range s.ownersOf(s.keys[0]) {
		if got := s.run(n.index, command); got != want {
			s.t.Fatalf("node %d answers %s with %d, want %d", n.index, command, got, want)
		}
	}
}

var longValue = strings.Repeat("v", 100)

func TestBothSidesShedExpiredValues(t *testing.T) {
	for _, during := range []bool{false, true} {
		forEachTTLWrite(t, func(s *split, write func(at int)) {
			if during {
				s.cut(9000)
				s.wait(1200)
			}
			for _, at := range []int{s.left, s.right} {
				write(at)
				s.run(at, "pexpire", "3000")
			}
			if !during {
				s.wait(1000)
				s.cut(8000)
			}
			s.wait(5000)
			for _, n := range s.ownersOf(s.keys[0]) {
				s.wantValues(n.index, false)
			}
			s.wait(9000)
			s.gone()
		})
	}
}

// One side sheds a collection, to which the other side adds, and whose TTL it removes.
func TestAShedCollectionReturnsWhole(t *testing.T) {
	for _, large := range []bool{false, true} {
		persistBesideShedding(t, large)
	}
}

func persistBesideShedding(t testing.TB, large bool) {
	s := newSplit(t, large)
	s.run(s.left, "hset", "a", "1", "b", "2", "c", "3")
	s.run(s.left, "pexpire", "3000")
	s.wait(1000)
	s.cut(6000)
	s.run(s.left, "hdel", "c")
	s.run(s.right, "persist")
	s.run(s.right, "hset", "d", "4")
	s.wait(5000)
	s.wantValues(s.left, false)
	s.wait(4000)
	s.wantEverywhere(3, "hlen")
}

func TestAShedStringReturns(t *testing.T) {
	for _, large := range []bool{false, true} {
		s := newSplit(t, large)
		s.run(s.left, "set", longValue)
		s.run(s.left, "pexpire", "2000")
		s.wait(100)
		s.cut(6000)
		s.run(s.left, "pexpire", "1000")
		s.run(s.right, "persist")
		s.wait(5000)
		s.wantValues(s.left, false)
		s.wait(4000)
		s.wantEverywhere(int64(len(longValue)), "strlen")
	}
}

func TestAnElementThatOneSideLacksIsNotShed(t *testing.T) { persistBesideNewElement(t) }

func persistBesideNewElement(t testing.TB) {
	s := newSplit(t, false)
	s.run(s.left, "hset", "a", "1", "b", "2")
	s.run(s.left, "pexpire", "4000")
	s.wait(1000)
	s.cut(7000)
	s.run(s.left, "persist")
	s.wait(1500)
	s.run(s.right, "hset", "b", "3")
	s.wait(10_000)
	s.wantEverywhere(2, "hlen")
}

func TestOwnersAgreeOnAnElementThatOneHasShed(t *testing.T) { laterTTLBesideOneShedding(t) }

// Each side creates the key. One owner sheds its side's field and another keeps it, so that only there the other side's
// later deadline revives it.
func laterTTLBesideOneShedding(t testing.TB) {
	s := newSplit(t, false)
	keeper := s.nodes[s.owner(2)]
	s.cut(7000)
	s.wait(1200)
	keeper.Collector.KeepExpired(true)
	s.run(s.right, "hset", "a", "1")
	s.run(s.right, "pexpire", "500")
	s.run(s.left, "hset", "b", "2")
	s.run(s.left, "pexpire", "600000")
	s.wait(4000)
	s.wantValues(s.right, false)
	s.wantValues(keeper.index, true)
	// The keeper has the later deadline before it learns what became of the field, and gives it to the other owner.
	s.part(s.left, s.right, 9000)
	s.wait(12_000)
	if !s.oracle.equal() {
		s.t.Fatal("not equal: the owners differ after the network partition")
	}
}

// With every member an owner, the two that are left know all acknowledged TTL changes, and shed every collection. A
// string that got its TTL in the operation that wrote it leaves nothing.
func TestExpiredValuesGoWhileAnOwnerIsDown(t *testing.T) {
	s := &split{history: newHistory(t, func(c *Config) { c.contexts, c.every, c.gcEvery = false, 100, 50 })}
	a, b, c := s.owner(0), s.owner(1), s.owner(2)
	s.run(a, "hset", "a", "1")
	s.wait(400)
	s.part(a, c, 20_000)
	s.part(b, c, 20_000)
	s.run(a, "hset", "b", "2")
	s.run(a, "pexpire", "100")
	s.wait(2000)
	s.wantValues(a, false)
	s.wantValues(b, false)

	var chain types.Chain
	chain.Add(opSet, [][]byte{[]byte(longValue)})
	chain.Add(types.Named("pexpire"), [][]byte{[]byte("100")})
	s.keys = append(s.keys, "piped")
	op := s.newOp(chain.Code, "piped")
	op.any, op.args = true, chain.Args
	s.finish(a, op)
	s.wait(2000)
	if row, ok := s.nodes[a].disk.live[0].rows["piped"]; ok {
		t.Fatalf("the string leaves %s", s.oracle.names(row))
	}
}
