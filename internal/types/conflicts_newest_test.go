package types

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// keepNewest applies the policy NEWEST to the key k, and returns the delta of that write, or else its row.
func (s *store) keepNewest(complete bool) (sent causal.Row) {
	c := &s.call
	s.try("exists", "k")
	c.Code, c.Args = KeepNewest, KeepNewestArgs(complete)
	c.Run()
	sent, _ = c.After.ToDelta()
	s.keep(c)
	return sent
}

// shownValue returns all that reads show of the key k.
func (s *store) shownValue() string {
	kind := s.say("type k")
	read := map[string]string{
		"none": "get k", "string": "get k", "hash": "hmget k f g", "set": "smismember k a b c",
		"zset": "zrange k 0 -1 withscores", "list": "lrange k 0 -1",
	}[kind]
	text := fmt.Sprint(kind, " ", s.say(read), " ", s.say("pexpiretime k"))
	if kind == "hash" {
		text += s.say("hpexpiretime k fields 2 f g")
	}
	return text
}

// healings returns every way in which n sides can join in stages. A stage is the bit set of the sides that it connects.
func healings(groups []uint) (all [][]uint) {
	if len(groups) == 1 {
		return [][]uint{nil}
	}
	for chosen := range uint(1) << len(groups) {
		var rest []uint
		joined := uint(0)
		for i, g := range groups {
			if chosen>>i&1 != 0 {
				joined |= g
			} else {
				rest = append(rest, g)
			}
		}
		if len(groups)-len(rest) < 2 {
			continue
		}
		for _, later := range healings(append(rest, joined)) {
			all = append(all, append([]uint{joined}, later...))
		}
	}
	return all
}

// split is a key that several sides of a network partition write.
type split struct {
	before string
	writes []string // by side
	large  bool
	tied   bool // the writes have one timestamp
}

// heal plays the writes and the stages. With resolve set, two owners apply the policy at once after each stage.
func (x split) heal(t *testing.T, stages []uint, resolve bool) []*store {
	sides := make([]*store, len(x.writes))
	wait := func() {
		for _, s := range sides {
			s.now += 10
		}
	}
	exchange := func(connected []*store) {
		for range 2 {
			for _, s := range connected[1:] {
				meet("k", connected[0], s)
			}
		}
	}
	for i := range sides {
		sides[i] = newStore(t)
		sides[i].r.ActorID, sides[i].large = causal.Actor(0xa+i), x.large
	}
	if x.before != "" {
		sides[0].say(x.before)
		exchange(sides)
	}
	for i, write := range x.writes {
		if i == 0 || !x.tied {
			wait()
		}
		sides[i].say(write)
	}
	for n, stage := range stages {
		wait()
		var connected []*store
		for i, s := range sides {
			if stage>>i&1 != 0 {
				connected = append(connected, s)
			}
		}
		exchange(connected)
		if resolve {
			sent := connected[0].keepNewest(n == len(stages)-1)
			connected[1].keepNewest(n == len(stages)-1)
			connected[len(connected)-1].receive(sent)
			exchange(connected)
		}
	}
	return sides
}

// checkEveryHealing wants the policy to end every conflict with the value that reads would show without it.
func (x split) checkEveryHealing(t *testing.T) {
	t.Helper()
	var groups []uint
	for i := range x.writes {
		groups = append(groups, 1<<i)
	}
	want := x.heal(t, []uint{1<<len(groups) - 1}, false)[0].shownValue()
	for _, stages := range healings(groups) {
		for i, s := range x.heal(t, stages, true) {
			_, _, left := s.conflictsOf()
			if got := s.shownValue(); got != want || left != "" && !strings.HasPrefix(left, "delete:") {
				t.Fatalf("%+v, stages %b: side %d has %s and %q, want %s", x, stages, i, got, left, want)
			}
		}
	}
}

// concurrentWrites lists writes that may conflict, by what the key held before. %d is different on each side.
var concurrentWrites = []struct {
	before string
	writes []string
}{
	{"", []string{"set k v%d", "set k same", "set k v%d ex 100", "set k %d", "incrby k 1%d", "pfadd k %d"}},
	{"set k 5", []string{"set k v%d", "append k %d", "incr k", "del k", "expire k 10%d", "incr k; set k v%d"}},
	{"hset k f 1 g 1", []string{
		"hset k f %d", "hset k f %d g %d", "hincrby k f 1%d", "hdel k f", "hsetex k ex 10%d fields 1 f %d",
		"hexpire k 20%d fields 1 f",
	}},
	{"zadd k 1 a 2 b; expire k 500", []string{"zadd k 1%d a", "zincrby k 1%d a", "zrem k a", "expire k 60%d", "del k"}},
	{"rpush k a b", []string{"lset k 0 x%d", "lset k 1 y%d", "lpop k", "rpush k z%d"}},
	{"", []string{"set k v%d", "set k %d", "incr k", "hset k f %d", "hset k g %d", "sadd k a"}},
	{"", []string{"zadd k %d a", "rpush k %d", "hset k f %d g %d", "sadd k a b"}},
}

func TestNewestDoesNotDependOnTheOrderOfHealing(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, kind := range concurrentWrites {
		n := len(kind.writes)
		check := func(chosen ...int) {
			x := split{before: kind.before}
			for side, i := range chosen {
				x.writes = append(x.writes, strings.ReplaceAll(kind.writes[i], "%d", fmt.Sprint(side+2)))
			}
			for _, x.large = range []bool{false, true} {
				for _, x.tied = range []bool{false, true} {
					x.checkEveryHealing(t)
				}
			}
		}
		for i := range n * n * n {
			check(i%n, i/n%n, i/n/n)
		}
		for range 10 {
			check(r.IntN(n), r.IntN(n), r.IntN(n), r.IntN(n))
		}
	}
}

func TestNewestEndsAPlainConflictBeforeAllSidesHaveJoined(t *testing.T) {
	for _, x := range []split{
		{writes: []string{"set k a", "set k b", "set k c"}},
		{writes: []string{"hset k f a", "hset k f b", "hset k f c"}},
		{writes: []string{"zadd k 1 a", "zadd k 2 a", "zadd k 3 a"}, large: true},
	} {
		a := x.heal(t, []uint{0b011}, false)[0]
		shown := a.shownValue()
		a.keepNewest(false)
		if _, _, left := a.conflictsOf(); left != "" || a.shownValue() != shown {
			t.Errorf("%+v: %s remains with %q", x, a.shownValue(), left)
		}
	}
}

// A third owner has seen the newest value and deletes it, while the policy runs elsewhere.
func TestNewestDoesNotReviveADeletedWinner(t *testing.T) {
	for write, remove := range map[string]string{"set k": "del k", "hset k f": "hdel k f"} {
		sides := split{writes: []string{write + " a", write + " b", "exists k"}}.heal(t, []uint{0b110}, false)
		sides[2].say(remove)
		meet("k", sides[0], sides[1])
		sides[0].keepNewest(false)
		meet("k", sides[0], sides[2])
		if slices.ContainsFunc(sides[0].rows["k"].Versions, func(v causal.Version) bool { return v.Live(testNow) }) {
			t.Errorf("%s is back after %s", sides[0].shownValue(), remove)
		}
	}
}
