package types

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// threeSides runs commands that all replicas see, and then concurrent ones on up to three replicas. It returns every
// row that a replica held after one of its commands. "wait" lets ten seconds pass.
func threeSides(t *testing.T, before string, sides []string) (rows []causal.Row, now int64) {
	first := newStore(t)
	if before != "" {
		first.say(before)
	}
	now = first.now
	for i, commands := range sides {
		s := newStore(t)
		s.r.ActorID = causal.Actor(0xb + i)
		s.admit(first.rows["k"])
		for command := range strings.SplitSeq(commands, "; ") {
			now++
			if command == "wait" {
				now += 10_000
				continue
			}
			words := strings.Fields(command)
			s.now = now
			s.do(words[0], words[1], words[2:]...)
			rows = append(rows, s.rows["k"])
		}
	}
	return rows, now
}

// admit stores another replica's row of the key k, as a member does.
func (s *store) admit(in causal.Row) {
	a := s.r.Admit(s.rows["k"], in)
	if a.Row.NeedsBurial() {
		a.Row, a.Fresh = s.r.Bury(a.Row, a.Fresh)
	}
	s.rows["k"] = a.Row
	s.r.Mark(a.Fresh)
}

// inEveryOrder calls f with each permutation of the rows.
func inEveryOrder(rows []causal.Row, from int, f func()) {
	if from == len(rows) {
		f()
	}
	for i := from; i < len(rows); i++ {
		rows[from], rows[i] = rows[i], rows[from]
		inEveryOrder(rows, from+1, f)
		rows[from], rows[i] = rows[i], rows[from]
	}
}

var ttlChanges = []struct {
	before string
	sides  []string
	want   string // GET, TTL and SIBLINGS
}{
	{"set k v", []string{"del k", "expire k 100"}, "(nil) -2 0"},
	{"set k v ex 50", []string{"getdel k", "persist k", "getex k ex 100"}, "(nil) -2 0"},
	{"set k v ex 50", []string{"expire k 60; del k", "expire k 70; expire k 80", "persist k"}, "(nil) -2 0"},
	{"set k v; expire k 50", []string{"expire k -1", "expire k 70"}, "(nil) -2 0"},
	{"incr k; set k v", []string{"del k", "expire k 100"}, "(nil) -2 0"},
	{"set k v", []string{"set k w ex 20", "expire k 100; persist k"}, `"w" 20 1`},
	{"set k v", []string{"append k w; expire k 20", "expire k 100"}, `"vw" 20 1`},
	{"set k v", []string{"del k; set k w", "expire k 100"}, `"w" -1 1`},
	{"set k 5", []string{"del k; incr k; incr k", "expire k 100"}, `"2" -1 1`},
	{"incr k", []string{"del k", "expire k 100"}, "(nil) -2 0"},
	{"set k 5; incr k; expire k 50", []string{"del k", "persist k", "expire k 100"}, "(nil) -2 0"},
	{"incr k", []string{"del k", "expire k 100", "incrby k 7"}, `"7" 100 1`},
	{"incr k", []string{"set k 9 ex 20", "expire k 100"}, `"9" 20 1`},
	{"hset k f v", []string{"del k", "expire k 100"}, "(nil) -2 0"},
	{"sadd k m; expire k 50", []string{"srem k m", "persist k"}, "(nil) -2 0"},
	{"zadd k 1 m", []string{"del k", "expire k 100"}, "(nil) -2 0"},
	{"rpush k i", []string{"lpop k", "expire k 100"}, "(nil) -2 0"},
	{"xadd k * f v", []string{"del k", "expire k 100"}, "(nil) -2 0"},

	// Nothing removed the value.
	{"set k v", []string{"expire k 50; expire k 60", "expire k 100"}, `"v" 100 2`},
	{"set k 5", []string{"incr k", "expire k 100"}, `"6" 100 1`},
	{"", []string{"set k v; expire k 100", "set k w; del k"}, `"v" 100 1`},
	{"set k v ex 5", []string{"expire k 100", "wait; set k w nx"}, `"w" -1 2`},
}

func TestATTLChangeMergesAlikeInEveryOrder(t *testing.T) {
	for _, x := range ttlChanges {
		rows, now := threeSides(t, x.before, x.sides)
		inEveryOrder(rows, 0, func() {
			s := newStore(t)
			s.r.ActorID, s.now = 0xf, now
			for _, row := range slices.Concat(rows, rows) {
				s.admit(row)
			}
			if got := s.say("get k") + " " + s.say("ttl k") + " " + s.say("siblings k"); got != x.want {
				t.Fatalf("%s, then %q: %s instead of %s", x.before, x.sides, got, x.want)
			}
		})
	}
}

func TestMergingCopiesIsCommutativeAssociativeAndIdempotent(t *testing.T) {
	for _, x := range ttlChanges {
		rows, _ := threeSides(t, x.before, x.sides)
		for i := range len(rows) * len(rows) * len(rows) {
			a, b, c := rows[i%len(rows)], rows[i/len(rows)%len(rows)], rows[i/len(rows)/len(rows)]
			ab := causal.Merge(a, b)
			if !causal.Same(ab, causal.Merge(b, a)) || !causal.Same(ab, causal.Merge(ab, a)) ||
				!causal.Same(causal.Merge(ab, c), causal.Merge(a, causal.Merge(b, c))) {
				t.Fatalf("%s, then %q: the order of %v, %v and %v matters", x.before, x.sides, a, b, c)
			}
		}
	}
}

// One replica collects the tombstone before the copy arrives. Only new dots travel by incremental sync, so the other
// must issue one when it drops the copy.
func TestAReplicaThatCollectedTheTombstoneLearnsOfTheDrop(t *testing.T) {
	rows, _ := threeSides(t, "set k v", []string{"del k", "persist k; expire k 100"})
	collected, other := sides(t)
	collected.r.ActorID, other.r.ActorID = 0xe, 0xf
	collected.admit(rows[0])
	delete(collected.rows, "k")
	collected.admit(rows[2])
	other.admit(rows[0])
	other.admit(rows[2])
	if other.r.Seq != 1 {
		t.Fatalf("the replica issued %d dots", other.r.Seq)
	}
	collected.admit(other.rows["k"])
	if collected.say("exists k") != "0" {
		t.Fatal("the copy stays")
	}
}

func TestACopyDoesNotHideANewerValueThatNeverSawIt(t *testing.T) {
	a, b := sides(t)
	a.say("set k old")
	b.now++
	b.say("set k new")
	a.now += 2
	a.say("expire k 100")
	meet("k", a, b)
	if a.say("get k") != `"new"` {
		t.Fatal("the older value is shown")
	}
}

func TestAFlushDropsTheCopiesOfWhatItSaw(t *testing.T) {
	a, b := sides(t)
	a.say("set k v")
	flushed := a.r.Clock.Clone()
	a.say("expire k 100")
	a.r.Flush(&flushed)
	b.r.Flush(&flushed)
	b.admit(a.rows["k"])
	if len(a.r.View(a.rows["k"]).Versions)+len(b.rows["k"].Versions) > 0 {
		t.Fatalf("the replicas hold %v and %v", a.r.View(a.rows["k"]), b.rows["k"])
	}
}

// Such a value was never stored, and its provisional dot goes to the next write.
func TestAValueWrittenInTheSameOperationIsNoOrigin(t *testing.T) {
	s := newStore(t)
	s.together(func(space *Space) {
		space.Do(Named("set"), []byte("k"), [][]byte{[]byte("v")})
		space.Do(Named("expire"), []byte("k"), [][]byte{[]byte("100")})
	})
	if v := s.rows["k"].Versions[0]; v.Origin != nil || v.Expiry == 0 {
		t.Fatalf("%+v", v)
	}
}

func TestLevel2WritesNoOriginAndNoFlag(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Level = ring.Level2
	s.say("set k v; set k w; expire k 100")
	if v := s.rows["k"].Versions[0]; v.Origin != nil || v.Flags != 0 {
		t.Fatalf("%+v", v)
	}
}

// A later dot on the key would claim to have seen the proposal.
func TestAReplicaWithAnUnstoredProposalWritesNoTombstone(t *testing.T) {
	rows, _ := threeSides(t, "set k v", []string{"del k", "expire k 100"})
	s := newStore(t)
	s.r.ActorID = 0xf
	proposed := s.r.Next()
	s.admit(rows[0])
	s.admit(rows[1])
	if s.rows["k"].Vector.Covers(proposed) || s.say("exists k") != "0" {
		t.Fatalf("the row is %v", s.rows["k"])
	}
}
