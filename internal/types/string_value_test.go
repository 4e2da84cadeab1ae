package types

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// stringCommand draws a command on the key k. Offsets cross the borders of chunks, and leave gaps.
func stringCommand(r *rand.Rand) string {
	at, bit, text := r.IntN(3500), r.IntN(28000), strings.Repeat(string(rune('a'+r.IntN(26))), 1+r.IntN(1<<r.IntN(11)))
	if r.IntN(3) == 0 {
		at, bit = 1014+r.IntN(4), 8*1016-r.IntN(20)
	}
	unit := []string{"byte", "bit"}[r.IntN(2)]
	list := []string{
		"append k " + text, fmt.Sprint("setrange k ", at, " ", text), fmt.Sprint("setbit k ", bit, " ", r.IntN(2)),
		fmt.Sprint("bitfield k incrby i", 1+r.IntN(64), " ", bit, " ", r.Int32(), " get u17 ", bit),
		fmt.Sprint("bitfield k overflow fail set u3 ", bit, " ", r.IntN(16)),
		fmt.Sprint("getbit k ", bit), fmt.Sprint("getrange k ", at, " ", r.IntN(7000)-3500), "strlen k", "bitcount k",
		fmt.Sprint("bitcount k ", at, " ", bit, " ", unit), fmt.Sprint("bitpos k ", r.IntN(2), " ", at),
		fmt.Sprint("bitpos k ", r.IntN(2), " ", at, " ", bit, " ", unit),
		"expire k 100", "persist k", "getex k px 5000", "pttl k", "get k", "dump k",
	}
	if r.IntN(12) == 0 {
		list = []string{"set k " + text, "set k 1 get keepttl", "del k", "incr k", "getset k " + text, "getdel k"}
	}
	return list[r.IntN(len(list))]
}

// Strings that change in place behave like those that are written whole, and a replica rebuilds them from patches.
func TestPatchedStringsBehaveLikeFlatOnes(t *testing.T) {
	r, patches := rand.New(rand.NewPCG(5, 6)), 0
	for range 10 {
		flat, large := newStore(t), newStore(t)
		flat.call.Rules.LargeString, large.call.Rules.LargeString = MaxString, 1
		var replica causal.Replica
		var held causal.Row
		for range 150 {
			lines, how := []string{stringCommand(r)}, r.IntN(3)
			for how > 0 && r.IntN(4) > 0 {
				lines = append(lines, stringCommand(r))
			}
			if got, want := large.runAll(how, lines), flat.runAll(how, lines); got != want {
				t.Fatalf("%.200q: %.200s, want %.200s", lines, got, want)
			}
			row := large.rows["k"]
			in, isPatch := row.ToDelta()
			if isPatch {
				patches++
			}
			a := replica.Admit(held, in)
			replica.Mark(a.Fresh)
			held, large.rows["k"] = a.Row.Settled(), row.Settled()
			if want := string(flat.rows["k"].Append(nil)); string(row.Append(nil)) != want ||
				string(held.Append(nil)) != want {
				t.Fatalf("%.200q: the rows differ", lines)
			}
		}
	}
	if patches < 300 {
		t.Errorf("only %d patches", patches)
	}
}

// runAll runs one command (how is 0), a chain (1), or a transaction after a script that is rolled back (2).
func (s *store) runAll(how int, lines []string) (replies string) {
	switch how {
	case 0:
		words := strings.Fields(lines[0])
		return s.do(words[0], words[1], words[2:]...)
	case 1:
		var onKey []string
		for _, line := range lines {
			onKey = append(onKey, strings.Replace(line, " k", "", 1))
		}
		_, replies = s.chain(onKey...)
		return replies
	}
	s.together(func(space *Space) {
		replies = ""
		for _, line := range lines {
			space.Attempt(func() bool { return run(space, "setrange k 1000 rolledback") == "" })
			replies += run(space, line)
		}
	})
	return replies
}

func TestNoPatchesBelowFeatureLevel3(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Level = ring.Level2
	s.do("set", "k", strings.Repeat("v", causal.LargeString))
	for _, line := range []string{"append k v", "expire k 100"} {
		s.runAll(0, []string{line})
		if s.rows["k"].Text != nil {
			t.Errorf("%s writes a patch", line)
		}
	}
}

func TestADenseHyperLogLogIsPatched(t *testing.T) {
	flat, large := newStore(t), newStore(t)
	flat.call.Rules.LargeString = MaxString
	for _, s := range []*store{flat, large} {
		s.do("set", "k", "HYLL\x00\x00\x00\x00\x09"+strings.Repeat("\x00", hllDenseSize-9)) // with a cached estimate
	}
	var want hyperLogLog
	for i := range 500 {
		element := fmt.Sprint(i % 400)
		changed := want.add([]byte(element))
		if got := large.do("pfadd", "k", element); got != flat.do("pfadd", "k", element) || (got == "1") != changed {
			t.Fatalf("PFADD %s replies %s", element, got)
		}
		if patch, ok := large.rows["k"].ToDelta(); changed && (!ok || len(patch.Append(nil)) > 80) {
			t.Fatalf("PFADD sends %d bytes", len(patch.Append(nil)))
		}
		large.rows["k"] = large.rows["k"].Settled()
	}
	want.dense = true
	if value := show(Reply{Form: Bulk, Value: want.encode()}); large.do("get", "k") != value ||
		flat.do("get", "k") != value {
		t.Error("the registers differ")
	}
}
