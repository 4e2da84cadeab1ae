package types

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

const gridMembers = 50_000

// grid returns a store in which {k}z is a sorted set of 250 by 200 locations, and {k}s is a set of their names.
func grid(t testing.TB) *store {
	s := newStore(t)
	s.large = true
	var places, names []string
	for i := range gridMembers {
		names = append(names, fmt.Sprint("m", i))
		places = append(places, fmt.Sprint(float64(i%250)/10), fmt.Sprint(float64(i/250)/10), names[i])
	}
	s.do("geoadd", "{k}z", places...)
	s.do("sadd", "{k}s", names...)
	return s
}

// cheap fails unless each line gets its expected reply and allocates less than one byte per member of the grid.
func (s *store) cheap(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		s.allocatesLittle(line, func() { s.dialogue(line) })
	}
}

func (s *store) allocatesLittle(what string, f func()) {
	s.t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	if bytes := after.TotalAlloc - before.TotalAlloc; bytes > gridMembers {
		s.t.Errorf("%s allocates %d bytes", what, bytes)
	}
}

// BenchmarkNear compares commands that touch few members of a large collection with one that reads them all.
func BenchmarkNear(b *testing.B) {
	s := grid(b)
	for _, line := range []string{
		"sscan {k}s 0 match none count 100000", "geosearch {k}z frommember m1000 byradius 5 km",
		"georadius_ro {k}z 5 5 9000 km count 1 any", "zintercard 2 {k}z {k}s limit 3", "sintercard 2 {k}s {k}s limit 3",
	} {
		words := strings.Fields(line)
		b.Run(words[0], func(b *testing.B) {
			for b.Loop() {
				s.do(words[0], words[1], words[2:]...)
			}
		})
	}
}

func TestAGeoSearchOfALargeSetVisitsOnlyNearbyMembers(t *testing.T) {
	grid(t).cheap(
		`geosearch {k}z frommember m1000 byradius 5 km => [m1000]`,
		`geosearch {k}z fromlonlat 0.02 0 bybox 20 20 km asc => [m0 m1]`,
		`georadius_ro {k}z 5 5 9000 km count 1 any => [m0]`,
	)
}

func TestAnIntersectionCostsItsSmallestSet(t *testing.T) {
	s := grid(t)
	s.do("zadd", "{k}few", "2", "m7", "3", "none")
	s.cheap(
		`zinter 2 {k}z {k}few => [m7]`,
		`zinterstore {k}to 3 {k}s {k}few {k}z weights 5 1 0 => 1`,
		`zcount {k}to 7 7 => 1`,
		`zdiff 3 {k}few {k}z {k}s => [none]`,
		`zintercard 2 {k}z {k}s limit 3 => 3`,
		`sintercard 2 {k}s {k}s limit 3 => 3`,
	)
}

func TestCommandsThatMoveNoElementsCostNothing(t *testing.T) {
	grid(t).cheap(`rename {k}z {k}z => OK`, `renamenx {k}z {k}s => 0`, `copy {k}z {k}s => 0`)
}

func TestAPageThatIsNotSortedCostsThatPage(t *testing.T) {
	s := grid(t)
	for i := range gridMembers {
		s.do("rpush", "{k}l", fmt.Sprint(i))
	}
	s.cheap(`sort {k}l by nosort limit 5 2 => [5 6]`, `sort {k}l by nosort desc limit 1 2 => [49998 49997]`,
		`sort {k}z by nosort limit 0 1 => [m0]`)
}

// An expired value stays in its row for some seconds, or while an owner is down, and must not slow commands down.
func TestExpiredValuesDoNotSlowCommands(t *testing.T) {
	s := grid(t)
	s.do("pexpire", "{k}z", "10")
	s.now += 10
	s.cheap("zscore {k}z m7 => (nil)", "exists {k}z => 0", "zrem {k}z m7 => 0", "zintercard 1 {k}z => 0",
		"smembers {k}z => []")
	s.do("zadd", "{k}z", "1", "new")
	s.dialogue("zrange {k}z 0 -1 => [new]\nttl {k}z => -1")
}

func TestSiblingsOfAFieldCostThatField(t *testing.T) {
	s := newStore(t)
	s.large = true
	var fields []string
	for i := range gridMembers {
		fields = append(fields, fmt.Sprint("f", i), "old")
	}
	s.do("hset", "k", fields...)
	s.do("pexpire", "k", "5000")
	var context, values string
	s.allocatesLittle("VGET", func() { context, values = s.ofField("f7") })
	s.allocatesLittle("VSET", func() { s.do("vset", "k", context, values+"er", "field", "f7") })
	s.cheap("siblings k field f7 => 1", `hget k f7 => "older"`, "pttl k => 5000")
	s.allocatesLittle("VDEL of what is replaced", func() { s.do("vdel", "k", context, "field", "f7") })
	s.cheap(`hget k f7 => "older"`)
	context, _ = s.ofField("f7")
	s.do("vset", "k", "", "rival", "field", "f7")
	s.allocatesLittle("VDEL of one sibling", func() { s.do("vdel", "k", context, "field", "f7") })
	s.cheap("siblings k field f7 => 1", `hget k f7 => "rival"`)
	context, _ = s.ofField("f7")
	s.allocatesLittle("VDEL", func() { s.do("vdel", "k", context, "field", "f7") })
	s.cheap("siblings k field f7 => 0", fmt.Sprint("hlen k => ", gridMembers-1))
}

func TestVSETAndVDELDoNotReadALargeValue(t *testing.T) {
	s := grid(t)
	s.do("setrange", "{k}t", fmt.Sprint(10*gridMembers), "x")
	s.do("setrange", "{k}t", "0", "x")
	for _, key := range []string{"{k}s", "{k}t"} {
		row := s.rows[key]
		all := string(s.call.Rules.Signer.seal([]byte(key), row.Context()))
		for i, x := range []struct {
			call        []string
			reply, then string
		}{
			{[]string{"vset", "bad", "v"}, errContext, "siblings %s => 1"},
			{[]string{"vdel", ""}, "0", "siblings %s => 1"},
			{[]string{"vdel", "", "field", "f"}, errWrongType, "siblings %s => 1"},
			{[]string{"vdel", all}, "1", "exists %s => 0"},
			{[]string{"vset", all, "v"}, `"`, `get %s => "v"`},
		} {
			s.rows[key] = row
			s.allocatesLittle(fmt.Sprint("case ", i, " on ", key), func() {
				if got := s.do(x.call[0], key, x.call[1:]...); !strings.HasPrefix(got, x.reply) {
					t.Errorf("case %d on %s: %s", i, key, got)
				}
			})
			s.cheap(fmt.Sprintf(x.then, key))
		}
	}
}
