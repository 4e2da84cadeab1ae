package types

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// rivalValues returns the distinct values that CONFLICTS GET lists for the key k, sorted.
func (s *store) rivalValues() (values []string) {
	_, list, _ := s.conflictsOf()
	for _, x := range list {
		for _, r := range x.Rivals {
			if !r.Deleted {
				values = append(values, string(r.Value))
			}
		}
	}
	slices.Sort(values)
	values = slices.Compact(values)
	if len(values) < 2 {
		return nil
	}
	return values
}

// fetched returns the contents of a key for a copy, as Place takes them.
func (s *store) fetched(key string) string {
	c := &s.call
	s.try("exists", key)
	c.Code, c.Args = Fetch, [][]byte{ForCopy}
	c.Run()
	contents, _, _ := Fetched(c.Reply.Value)
	return string(contents)
}

// place overwrites the key k, as the destination of a command across slots does.
func (s *store) place(contents string) {
	c := &s.call
	s.try("exists", "k")
	c.Code, c.Args = Place, [][]byte{[]byte(contents), nil}
	c.Run()
	s.keep(c)
}

// carriers each return a store to which the key k of another was carried.
var carriers = map[string]func(t *testing.T, from *store) *store{
	"a backup": restoredFromBackup,
	"COPY across slots": func(t *testing.T, from *store) *store {
		to := newStore(t)
		to.now, to.large = from.now, from.large
		to.place(from.fetched("k"))
		return to
	},
	"RENAME": func(t *testing.T, from *store) *store {
		to := newStore(t)
		to.now, to.large, to.r.ActorID = from.now, from.large, 0xf
		to.rows["{k}source"] = from.rows["k"]
		to.say(renameSource)
		return to
	},
}

// rivalWrites lists writes by what the key held before, as concurrentWrites does, with more TTLs.
var rivalWrites = map[string][]string{
	"": {
		"set k v%d", "set k v%d ex 10%d", "set k %d ex 10%d", "set k 10%d; incrby k 5", "incrby k 4%d",
		"incr k; expire k 90%d", "hset k f %d", "sadd k a; expire k 10%d",
	},
	"set k 7":    {"expire k 90%d", "expire k 10%d", "set k v%d ex 10%d", "incr k; expire k 90%d", "incr k", "del k"},
	"hset k f 1": {"hexpire k 20%d fields 1 f", "set k v%d", "hincrby k f %d", "del k; incr k", "del k; sadd k a"},
}

func TestAMergedKeyKeepsItsValueAndRivalsWhenItIsCarried(t *testing.T) {
	for before, writes := range rivalWrites {
		n := len(writes)
		for i := range 2 * n * n * n {
			x := split{before: before, large: i%2 == 0}
			for side, w := range []int{i / 2 % n, i / 2 / n % n, i / 2 / n / n} {
				x.writes = append(x.writes, strings.ReplaceAll(writes[w], "%d", fmt.Sprint(9-side)))
			}
			source := x.heal(t, []uint{0b111}, false)[0]
			if source.say("exists k") == "0" {
				continue
			}
			want := fmt.Sprint(source.shownValue(), source.rivalValues())
			for name, carry := range carriers {
				to := carry(t, source)
				if got := fmt.Sprint(to.shownValue(), to.rivalValues()); got != want {
					t.Errorf("%+v after %s: %s, want %s", x, name, got, want)
				}
			}
		}
	}
}

func TestACarriedSiblingShowsWithItsIncrementsOnceTheNewestHasExpired(t *testing.T) {
	for _, x := range []struct {
		split
		want string
	}{
		{split{writes: []string{"set k 100; incrby k 5", "set k 7 ex 10"}}, `"105"`},
		{split{before: "set k 7", writes: []string{"set k text ex 10", "incr k; expire k 9000"}}, `"1"`},
		{split{before: "set k v", writes: []string{"expire k 9000", "expire k 10"}}, `"v"`},
	} {
		source := x.heal(t, []uint{0b11}, false)[0]
		stores := map[string]*store{"no move": source}
		for name, carry := range carriers {
			stores[name] = carry(t, source)
		}
		for name, s := range stores {
			s.now += 11_000
			if got := s.say("get k"); got != x.want {
				t.Errorf("%+v after %s: %s", x, name, got)
			}
		}
	}
}

func TestARenamedCollectionIsAsNewAsItsRename(t *testing.T) {
	for _, x := range []struct{ source, concurrent, reads string }{
		{"sadd {k}source a", "sadd k b; expire k 2", "scard => 1; ttl => -1"},
		{"rpush {k}source a b", "rpush k c; expire k 2; del k", "lrange 0 -1 => [a b]"},
		{"xadd {k}source 1 f v", "xadd k 2 f v; expire k 2", "xlen => 1"},
		{"hset {k}source f draft", "hset k f earlier", `hget f => "draft"`},
		{"hset {k}source f draft", "hsetex k ex 2 fields 1 f earlier", `hget f => "draft"`},
		{"zadd {k}source 1 a", "set k earlier", "type => zset"},
	} {
		for _, replace := range []string{renameSource, copySource} {
			for _, large := range []bool{false, true} {
				a, b := sides(t)
				a.large, b.large = large, large
				a.say(x.source)
				b.now += 1000
				b.say(x.concurrent)
				a.now += 5000
				a.say(replace)
				meet("k", a, b)
				a.onKey(x.reads)
			}
		}
	}
}

func TestIncrementsOfACopyAndOfItsSourceAreNotTakenForEachOther(t *testing.T) {
	for _, increment := range []string{"hincrby %s f %d", "zincrby %s %d f"} {
		for _, acrossSlots := range []bool{false, true} {
			a, b := sides(t)
			a.say(fmt.Sprintf(increment, "{k}source", 1))
			if acrossSlots {
				a.place(a.fetched("{k}source"))
			} else {
				a.say(copySource)
			}
			a.say(fmt.Sprintf(increment, "{k}source", 600))
			a.say(fmt.Sprintf(increment, "k", 30))
			meet("k", a, b)
			a.say(renameSource)
			b.say(fmt.Sprintf(increment, "k", 4000))
			meet("k", a, b)
			if got := fmt.Sprint(a.rivalValues()); got != "[4031 601]" {
				t.Errorf("%s, across slots %v: the rivals are %s", increment, acrossSlots, got)
			}
		}
	}
}

func TestIncrementsAddUpIfBothSidesRenameTheirKey(t *testing.T) {
	a, b := sides(t)
	a.say("hincrby {k}source f 1")
	meet("{k}source", a, b)
	a.say("hincrby {k}source f 20; " + renameSource)
	b.say("hincrby {k}source f 300; " + renameSource)
	meet("k", a, b)
	a.onKey(`hget f => "321"`)
}

func TestListsThatAreSortedAcrossSlotsConcurrentlyKeepAllItems(t *testing.T) {
	a, b := sides(t)
	a.say("rpush {k}source a1 a2 a3")
	b.say("rpush {k}source b1 b2")
	for _, s := range []*store{a, b} {
		contents := s.fetched("{k}source")
		answer := append([]byte{1, 0}, contents...) // after a context, which is not read
		copies, _ := Gather([][]byte{[]byte("source"), []byte("k")}, [][]byte{answer, nil})
		copies.Run(Named("sort"), nil, [][]byte{[]byte("source"), []byte("alpha"), []byte("store"), []byte("k")})
		s.place(string(copies.Outputs()[0].Contents))
	}
	meet("k", a, b)
	a.onKey("lrange 0 -1 => [a1 a2 a3 b1 b2]")
}

// A deletion closes the TTL, which then covers only older elements. Its timestamp may fall within those of one command.
func TestATTLNeverRemovesTheMetadataOfAStreamAndLeavesItsParts(t *testing.T) {
	for _, write := range []string{"xadd k 3 f v", "xreadgroup group g y streams k >", "xclaim k g y 0 2 force"} {
		for i := range uint64(12) {
			a, b := sides(t)
			a.large, b.large = i%2 == 0, i%2 == 0
			a.say("xadd k 1 f v; xadd k 2 f v; xgroup|create k g 0")
			meet("k", a, b)
			a.now++
			b.now, b.hlc = a.now, uint64(a.now)<<16+i/2-1
			a.say(write)
			b.say("expire k 10; del k")
			meet("k", a, b)
			a.now += 11_000
			checkEntriesAreReachable(t, int64(i), a)
			hasPart := slices.ContainsFunc(a.rows["k"].Flat().Versions, func(v causal.Version) bool {
				return v.Kind == causal.KindStream && v.Live(a.now) && isOfGroup(&v)
			})
			if hasPart && a.say("xinfo|groups k") == "[]" {
				t.Errorf("%s, case %d: a part of the group is left without it", write, i)
			}
		}
	}
}

func isOfGroup(v *causal.Version) bool {
	name, _ := v.Element()
	return name[0] == streamGroup
}
