package sim

import (
	"fmt"
	"testing"
)

// withTimedField returns a history whose hash has the field "lasting", and the field "f" with a TTL of 3 seconds.
func withTimedField(t testing.TB, large bool) *split {
	s := newSplit(t, large)
	s.run(s.left, "hset", "lasting", "1", "f", "1")
	s.run(s.left, "hpexpire", "3000", "fields", "1", "f")
	s.wait(200)
	return s
}

// wantField checks whether each owner shows the field "f", and that none stores a field with a TTL.
func (s *split) wantField(exists int64) {
	for _, n := range s.ownersOf(s.keys[0]) {
		if got := s.run(n.index, "hexists", "f"); got != exists {
			s.t.Fatalf("node %d answers HEXISTS with %d", n.index, got)
		}
		if row := n.disk.live[0].rows[s.keys[0]]; row.Deadlines().First != 0 {
			s.t.Fatalf("node %d has not reclaimed %s", n.index, s.oracle.names(row.Flat()))
		}
	}
}

// The first owner misses an HPERSIST, and stays cut off until long after the deadline.
func missedFieldPersist(t testing.TB, large bool) {
	s := withTimedField(t, large)
	s.cut(9000)
	s.run(s.right, "hpersist", "fields", "1", "f")
	s.wait(20_000)
	s.wantField(1)
}

func fieldPersistBesideRemoval(t testing.TB, large bool) {
	s := withTimedField(t, large)
	s.cut(1500)
	s.run(s.left, "hdel", "f")
	s.run(s.right, "hpersist", "fields", "1", "f")
	s.wait(12_000)
	s.wantField(0)
}

// The first owner misses the TTL and keeps incrementing. Its copy must not outlive the deadline when it returns.
func missedFieldTTL(t testing.TB, large bool) {
	s := newSplit(t, large)
	s.run(s.left, "hset", "lasting", "1", "f", "1")
	s.wait(200)
	s.cut(6000)
	s.run(s.right, "hpexpire", "1000", "fields", "1", "f")
	s.run(s.left, "hincrby", "f", "1")
	s.wait(20_000)
	s.wantField(0)
}

func TestFieldTTLsAcrossANetworkPartition(t *testing.T) {
	for i, history := range []func(testing.TB, bool){missedFieldPersist, fieldPersistBesideRemoval, missedFieldTTL} {
		for _, large := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d, large %v", i, large), func(t *testing.T) { history(t, large) })
		}
	}
}
