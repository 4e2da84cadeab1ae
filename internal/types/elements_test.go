package types

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// sides are two coordinators of one key, separated by a network partition.
func sides(t testing.TB) (a, b *store) {
	a, b = newStore(t), newStore(t)
	b.r.ActorID = 0xb
	return a, b
}

// meet merges each side's row into the other's.
func meet(key string, a, b *store) {
	x, y := a.rows[key], b.rows[key]
	for _, s := range []*store{a, b} {
		for _, in := range []causal.Row{x, y} {
			got := s.r.Admit(s.rows[key], in.Flat())
			s.rows[key] = got.Row
			if s.large {
				s.rows[key] = got.Row.Settled().ToLarge(1)
			}
			s.r.Mark(got.Fresh)
		}
	}
}

// fields returns the names and values of a hash, sorted.
func fields(s *store, key string) string {
	c := s.try("hgetall", key)
	words := strings.Split(strings.ReplaceAll(string(AppendTree(nil, c.Reply.Value, 2)), "\r\n", " "), " ")
	var list []string
	for i := 2; i+2 < len(words); i += 4 {
		list = append(list, words[i]+"="+words[i+2])
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

// Additions, changes and removals from both sides of a network partition are merged. A removal affects only what it had
// seen.
func TestHashMergesAfterNetworkPartition(t *testing.T) {
	for _, x := range []struct{ before, left, right, want string }{
		{"hset a 1", "hset b 2", "hset c 3", "a=1 b=2 c=3"},
		{"hset a 1 b 1", "hdel a", "hset b 2", "b=2"},
		{"hset a 1", "hdel a", "hset a 2", "a=2"},
		{"hset a 1 b 1", "del", "hset b 2", "b=2"},
		{"hset a 1 b 1", "hdel a", "hdel b", ""},
		{"hset a 1 b 1", "expire 100", "hset b 2", "a=1 b=2"},
		{"hset a 1", "hset a 2", "hset a 3", "a=3"}, // the other value stays a sibling until the next HSET
		{"set v", "hset a 1", "hset a 1", ""},       // refused on both sides
	} {
		a, b := sides(t)
		run := func(s *store, command string) {
			words := strings.Fields(command)
			s.do(words[0], "k", words[1:]...)
		}
		run(a, x.before)
		meet("k", a, b)
		b.now++
		run(a, x.left)
		b.now++
		run(b, x.right)
		meet("k", a, b)
		left, right := fields(a, "k"), fields(b, "k")
		if left != x.want || right != x.want || !causal.Same(a.rows["k"], b.rows["k"]) {
			t.Errorf("%s, then %s | %s: %q and %q instead of %q", x.before, x.left, x.right, left, right, x.want)
		}
	}
}

// A third owner has merged one side's write with the other side's EXPIRE, before that side deleted the key, perhaps in
// a transaction. The other owners receive the field afterwards, and it expires for them at the same time.
func TestADeletedHashKeepsTheExpiryOfOldFields(t *testing.T) {
	for _, del := range []func(*store){func(s *store) { s.do("del", "k") }, func(s *store) { s.say("del k") }} {
		a, b := sides(t)
		c := newStore(t)
		c.r.ActorID = 0xc
		b.do("hset", "k", "b", "2")
		a.now++
		a.do("hset", "k", "a", "1")
		a.do("expire", "k", "100")
		meet("k", b, c)
		x := c.r.Admit(c.rows["k"], a.rows["k"].Flat())
		c.rows["k"] = x.Row
		c.r.Mark(x.Fresh)
		a.now, c.now = a.now+1, c.now+1
		c.do("hset", "k", "c", "3")
		del(a)
		a.do("hset", "k", "d", "4")
		for range 2 {
			meet("k", a, b)
			meet("k", b, c)
			meet("k", a, c)
		}
		all := func(s *store) string { return fmt.Sprintf("%+v", s.rows["k"].Flat().Versions) } // with expiry times
		if x, y, z := all(a), all(b), all(c); x != y || y != z {
			t.Errorf("three owners have\n%s\n%s\n%s", x, y, z)
		}
	}
}

// A hash that replaces one with a TTL does not expire on any owner, although its fields are older.
func TestARenamedHashDoesNotInheritTheTargetsTTL(t *testing.T) {
	for _, within := range []bool{true, false} {
		a, b := sides(t)
		a.do("hset", "{k}old", "f", "v")
		a.do("hset", "k", "x", "1")
		a.now++
		a.do("expire", "k", "100")
		meet("k", a, b)
		b.do("hset", "k", "y", "2")
		a.now++
		if within {
			a.together(func(s *Space) { s.Do(Named("rename"), nil, [][]byte{[]byte("{k}old"), []byte("k")}) })
		} else {
			c := &a.call
			c.Code, c.Key, c.Args, c.Row = Fetch, []byte("{k}old"), nil, a.rows["{k}old"]
			c.Run()
			contents, _, _ := Fetched(c.Reply.Value)
			c.Code, c.Key, c.Args, c.Row = Place, []byte("k"), [][]byte{contents, []byte("grename_to")}, a.rows["k"]
			c.HLC, c.Last = a.hlc, causal.Dot{Actor: a.r.ActorID, Seq: a.r.Seq}
			c.Run()
			a.keep(c)
		}
		meet("k", a, b)
		if x, y := a.do("ttl", "k"), b.do("ttl", "k"); x != "-1" || y != "-1" || fields(b, "k") != "f=v y=2" {
			t.Errorf("within a slot: %v: %s ends in %s and %s s", within, fields(b, "k"), x, y)
		}
	}
}

// Random commands on a hash of many fields, some as a chain, against a map.
func TestAHashIsAMap(t *testing.T) {
	s, model := newStore(t), map[string]string{}
	state := uint64(1)
	random := func(n int) int {
		state = state*6364136223846793005 + 1442695040888963407
		return int(state>>33) % n
	}
	for range 3000 {
		f, v := fmt.Sprint("f", random(40)), fmt.Sprint(random(1000))
		switch random(10) {
		case 0:
			s.chain("hset "+f+" "+v, "hset "+f+"x "+v, "hdel "+f)
			delete(model, f)
			model[f+"x"] = v
		case 1, 2, 3:
			want := "0"
			if _, ok := model[f]; ok {
				want = "1"
			}
			if got := s.do("hdel", "k", f); got != want {
				t.Fatalf("hdel: %s", got)
			}
			delete(model, f)
		default:
			s.do("hset", "k", f, v)
			model[f] = v
		}
		var want []string
		for f, v := range model {
			want = append(want, f+"="+v)
		}
		slices.Sort(want)
		if got := fields(s, "k"); got != strings.Join(want, " ") {
			t.Fatalf("got  %s\nwant %s", got, strings.Join(want, " "))
		}
	}
}

func TestTreesInBothProtocols(t *testing.T) {
	b := appendMap(nil, 1)
	b = appendDouble(appendBulk(b, "a\n"), 1.5)
	b = appendNullArray(appendNull(b))
	b = appendInt(appendBulk(appendPairs(b, 1), "m"), 7)
	b = appendBulk(appendSet(b, 1), "x")
	for proto, want := range map[int]string{
		2: "*2 $2 a\n 1.5 $-1 *-1 *2 $1 m :7 *1 $1 x ",
		3: "%1 $2 a\n ,1.5 _ _ *1 *2 $1 m :7 ~1 $1 x ",
	} {
		got := strings.ReplaceAll(string(AppendTree(nil, b, proto)), "\r\n", " ")
		if proto == 2 {
			want = strings.Replace(want, " 1.5", " $3 1.5", 1)
		}
		if got != want {
			t.Errorf("RESP%d: %q instead of %q", proto, got, want)
		}
	}
}

// One field of a hash of a thousand, on the row as it is read.
func BenchmarkSetAField(b *testing.B) {
	var t testing.T
	s := newStore(&t)
	for i := range 1000 {
		s.do("hset", "k", fmt.Sprint("field", i), "12345678")
	}
	s.call.Rules.Arena = new(causal.Arena)
	b.ReportAllocs()
	for b.Loop() {
		s.call.Rules.Arena.Reset()
		s.try("hset", "k", "field7", "87654321")
	}
}
