package types

import (
	"fmt"
	"maps"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/golden"
)

// ask is say with nested replies shown as lists.
func (s *store) ask(commands string) string {
	got := s.say(commands)
	if strings.HasPrefix(got, "*") {
		got, _ = showTree([]byte(got))
	}
	return got
}

// reclaimAll runs Reclaim on k until it writes nothing, and returns the number of fields and the events.
func (s *store) reclaimAll() (fields int64, events []string) {
	for {
		c := s.try("hlen", "k")
		c.Code, c.Args, c.Row = Reclaim, ReclaimArgs(s.now), s.rows["k"]
		c.Run()
		if len(c.Dots) == 0 {
			return fields, events
		}
		for _, e := range c.Events {
			events = append(events, e.Name)
		}
		fields += c.Reply.Int
		s.keep(c)
	}
}

func inBothForms(t *testing.T, run func(t *testing.T, s *store)) {
	for _, large := range []bool{false, true} {
		t.Run(fmt.Sprint("large ", large), func(t *testing.T) {
			s := newStore(t)
			s.large = large
			run(t, s)
		})
	}
}

func TestFieldTTLCommands(t *testing.T) {
	inBothForms(t, func(t *testing.T, s *store) {
		for _, step := range [][2]string{
			{"hexpire k 10 fields 1 a", "[-2]"},
			{"hset k a 1 b 2 c 3 d 4", "4"},
			{"hexpire k 10 fields 2 a x", "[1 -2]"},
			{"hexpire k 20 nx fields 2 a b", "[0 1]"},
			{"hexpire k 15 gt fields 3 a b c", "[1 0 0]"},
			{"hexpire k 17 lt fields 3 a b c", "[0 1 1]"},
			{"hpexpire k 1500 xx fields 2 c d", "[1 0]"},
			{"httl k fields 5 a b c d x", "[15 17 2 -1 -2]"},
			{"hpexpiretime k fields 1 c", "[1700000001500]"},
			{"object|encoding k", `"listpackex"`},
			{"hpersist k fields 3 b d x", "[1 -1 -2]"},
			{"hincrby k a 5; hincrbyfloat k a 1; httl k fields 1 a", "[15]"},
			{"siblings k field a", "1"},
			{"copy k {k}2; httl {k}2 fields 3 a b c", "[15 -1 2]"},
			{"hsetex k keepttl fields 2 a 9 e 5; httl k fields 2 a e", "[15 -1]"},
			{"hset k a 1; httl k fields 1 a", "[-1]"},
			{"hsetex k fnx ex 5 fields 2 a 2 f 6", "0"},
			{"hsetex k fxx ex 5 fields 2 a 2 f 6", "0"},
			{"hsetex k nx fields 1 f 6", "0"},
			{"hsetex k xx fnx ex 5 fields 1 f 6", "1"},
			{"hgetex k ex 7 fields 2 f x", "[6 (nil)]"},
			{"httl k fields 1 f", "[7]"},
			{"hgetex k persist fields 1 f; httl k fields 1 f", "[-1]"},
			{"hgetdel k fields 3 f f x", "[6 (nil) (nil)]"},
			{"hexpire k 0 fields 2 e e", "[2 -2]"},
			{"hsetex k pxat 1 fields 1 d 4; hexists k d", "0"},
			{"hgetex k exat 1 fields 3 a b c; exists k", "0"},
			{"hexpire k -1 fields 1 a", errNegativeExpiry},
			{"hpexpireat k 70368744177664 fields 1 a", "ERR invalid expire time in 'hpexpireat' command"},
			{"hexpire k 1 nx xx fields 1 a", errFieldsWord},
			{"hexpire k 1 fields 0 a", errFieldsCountZero},
			{"httl k fields 2 a", errFieldsMismatch},
			{"hsetex k fields 1 a 1 b", "ERR unknown argument: b"},
			{"hgetex k fields 1 a ex", "ERR missing expire time"},
			{"set k v; httl k fields 1 a", errWrongType},
		} {
			if got := s.ask(step[0]); !strings.HasSuffix(got, step[1]) {
				t.Errorf("%s: got %s, want %s", step[0], got, step[1])
			}
		}
	})
}

func TestFieldTTLsNeedLevel3(t *testing.T) {
	s := newStore(t)
	s.say("hsetex k ex 100 fields 1 a 1")
	dumped := string(s.try("dump", "k").Reply.Value)
	s.call.Rules.Level = ring.Level2
	for _, cmd := range hashTTLCommands {
		if c := s.try(cmd.Name, "other", "1", "fields", "1", "a"); c.Reply.Err != errFieldTTLLevel {
			t.Errorf("%s: %s", cmd.Name, show(c.Reply))
		}
	}
	if c := s.try("restore", "other", "0", dumped); c.Reply.Err != errFieldTTLLevel || len(c.Dots) > 0 {
		t.Errorf("restore: %s", show(c.Reply))
	}
}

func TestAHashWhoseFieldsHaveExpiredIsAbsent(t *testing.T) {
	inBothForms(t, func(t *testing.T, s *store) {
		for _, step := range [][2]string{
			{"exists k", "0"}, {"ttl k", "-2"}, {"get k", "(nil)"}, {"expire k 10", "0"}, {"hlen k", "0"},
			{"rename k {k}2", errNoSuchKey}, {"setnx k v; get k", `"v"`}, {"incr k", "1"}, {"sadd k a; type k", "set"},
			{"rpush k a; llen k", "1"}, {"hset k c 1; hgetall k", "[c:1]"}, {"hset k c 1; ttl k", "-1"},
			{"hincrby k a 1", "1"},
		} {
			s.say("del k; hset k a 1 b 2; expire k 1000; hpexpire k 10 fields 2 a b")
			s.now += 10
			if got := s.ask(step[0]); !strings.HasSuffix(got, step[1]) {
				t.Errorf("%s: got %s, want %s", step[0], got, step[1])
			}
		}
	})
}

func TestReclaimRemovesExpiredFields(t *testing.T) {
	inBothForms(t, func(t *testing.T, s *store) {
		s.call.Rules.Events = AllEvents
		s.say("hset k a 1 b 2; hsetex k px 30 fields 1 c 3; hpexpire k 10 fields 1 a; hpexpire k 20 fields 1 b")
		for _, want := range []struct {
			fields int64
			events string
			due    int64
		}{{0, "", testNow + 10}, {1, "hexpired", testNow + 20}, {1, "hexpired", testNow + 30}, {1, "hexpired del", 0}} {
			fields, events := s.reclaimAll()
			due := s.rows["k"].Outline().Deadlines().First
			if fields != want.fields || strings.Join(events, " ") != want.events || due != want.due {
				t.Errorf("after %d ms: %d fields, events %v, next at %d", s.now-testNow, fields, events, due)
			}
			s.now += 10
		}
	})
}

// modelField is a field as Redis would keep it.
type modelField struct {
	value    int
	deadline int64
}

// randomFieldWrite returns a write, and applies it to the model.
func randomFieldWrite(r *rand.Rand, now int64, model map[string]modelField) string {
	name, value, at := "f"+strconv.Itoa(r.Intn(40)), r.Intn(100), now+1+int64(r.Intn(300))
	old, exists := model[name]
	set := func(f modelField, ok bool) {
		if ok {
			model[name] = f
		}
	}
	switch r.Intn(8) {
	case 0:
		set(modelField{value, 0}, true)
		return fmt.Sprint("hset k ", name, " ", value)
	case 1, 2:
		set(modelField{value, at}, true)
		return fmt.Sprint("hsetex k pxat ", at, " fields 1 ", name, " ", value)
	case 3:
		set(modelField{old.value + value, old.deadline}, true)
		return fmt.Sprint("hincrby k ", name, " ", value)
	case 4:
		set(modelField{old.value, 0}, exists)
		return "hpersist k fields 1 " + name
	case 5:
		delete(model, name)
		return "hdel k " + name
	}
	set(modelField{old.value, at}, exists)
	return fmt.Sprint("hpexpireat k ", at, " fields 2 ", name, " ", name)
}

// fieldsOf reads the hash k in several ways, checks that they agree, and returns it.
func (s *store) fieldsOf() map[string]modelField {
	list := func(command string) []string {
		return strings.FieldsFunc(s.ask(command), func(r rune) bool { return strings.ContainsRune("[]: ", r) })
	}
	found, pairs := map[string]modelField{}, list("hgetall k")
	for i := 0; i < len(pairs); i += 2 {
		value, _ := strconv.Atoi(pairs[i+1])
		at, _ := ParseInt([]byte(list("hpexpiretime k fields 1 " + pairs[i])[0]))
		found[pairs[i]] = modelField{value, max(0, at)}
	}
	if n := s.ask("hlen k"); n != strconv.Itoa(len(found)) || (s.ask("exists k") == "1") != (len(found) > 0) ||
		len(list("hscan k 0 count 1000")) != 1+len(pairs) || len(list("hrandfield k 1000")) != len(found) {
		s.t.Fatalf("HLEN is %s, and the reads disagree about %v", n, found)
	}
	for _, name := range slices.Concat(list("hrandfield k -5"), list("hrandfield k 1")) {
		if _, ok := found[name]; !ok {
			s.t.Fatalf("HRANDFIELD returns %s of %v", name, found)
		}
	}
	return found
}

func TestFieldTTLsFollowAModel(t *testing.T) {
	inBothForms(t, func(t *testing.T, s *store) {
		r, model := rand.New(rand.NewSource(1)), map[string]modelField{}
		for range 600 {
			var writes []string
			for range 1 + r.Intn(4) {
				writes = append(writes, randomFieldWrite(r, s.now, model))
			}
			s.sayTogether(writes)
			s.now += int64(r.Intn(8))
			switch r.Intn(40) {
			case 0:
				s.reclaimAll()
			case 1:
				s.now += 250
			case 2:
				s.say("rename k {k}2; rename {k}2 k")
			case 3:
				if c := s.try("dump", "k"); c.Reply.Form == Bulk {
					s.do("restore", "k", "0", string(c.Reply.Value), "replace")
				}
			}
			maps.DeleteFunc(model, func(_ string, f modelField) bool { return f.deadline != 0 && f.deadline <= s.now })
			if got := s.fieldsOf(); !maps.Equal(got, model) {
				t.Fatalf("after %q:\n got %v\nwant %v", writes, got, model)
			}
		}
	})
}

// sayTogether runs commands on one key as one transaction.
func (s *store) sayTogether(commands []string) {
	s.together(func(space *Space) {
		for _, command := range commands {
			words := strings.Fields(command)
			args := make([][]byte, len(words))
			for i, w := range words {
				args[i] = []byte(w)
			}
			space.Do(Named(words[0]), args[1], args[2:])
		}
	})
}

// Replicas that write concurrently, and merge deltas or full rows, end with the same fields. The index that they have
// maintained equals the one that is built from scratch.
func TestConcurrentFieldTTLsConverge(t *testing.T) {
	for seed := range int64(12) {
		r, o := rand.New(rand.NewSource(seed)), &owners{t: t}
		for i := range o.stores {
			o.stores[i] = newStore(t)
			o.stores[i].r.ActorID, o.stores[i].large = causal.Actor(0xa+i), i > 0
		}
		for range 300 {
			o.wait(int64(r.Intn(4)))
			s, to := o.stores[r.Intn(3)], o.stores[r.Intn(3)]
			words := strings.Fields(randomFieldWrite(r, s.now, map[string]modelField{}))
			c := s.try(words[0], "k", words[2:]...)
			delta, isDelta := c.After.ToDelta()
			s.keep(c)
			switch {
			case s == to:
				s.reclaimAll()
			case isDelta && !to.r.Lacks(to.rows["k"], delta):
				to.receive(delta)
			case r.Intn(3) == 0:
				to.receive(s.rows["k"].Flat())
			}
			row := to.rows["k"]
			if got, want := row.Deadlines(), row.Flat().Deadlines(); got != want {
				t.Fatalf("seed %d: the index has the deadlines %v, and the fields %v", seed, got, want)
			}
		}
		o.mergeInEveryOrder()
		o.meet()
		for range 4 {
			want := o.stores[0].fieldsOf()
			for _, s := range o.stores[1:] {
				if got := s.fieldsOf(); !maps.Equal(got, want) {
					t.Fatalf("seed %d:\n got %v\nwant %v", seed, got, want)
				}
			}
			o.wait(100)
		}
	}
}

// A counter that has expired starts again on both sides, without the increments of its earlier life.
func TestAnExpiredCounterStartsAgainOnBothSides(t *testing.T) {
	a, b := sides(t)
	a.say("hset k other 1; hincrby k n 5; hpexpire k 10 fields 1 n")
	meet("k", a, b)
	a.now, b.now = a.now+10, b.now+10
	a.say("hincrby k n 1")
	b.say("hincrby k n 2")
	meet("k", a, b)
	if got, ttl := a.ask("hget k n"), a.ask("httl k fields 1 n"); got != `"3"` || ttl != "[-1]" {
		t.Errorf("the counter is %s, with the TTL %s", got, ttl)
	}
}

func TestStoredFieldTTLsKeepTheirMeaning(t *testing.T) {
	corpus := golden.Open(t, "testdata/field-ttls")
	inBothForms(t, func(t *testing.T, s *store) {
		s.say("hset k plain 1 changed 2 persisted 3; hsetex k px 100 fields 2 written 4 counted 5")
		s.say("hpexpire k 200 fields 2 changed persisted; hpersist k fields 1 persisted; hincrby k counted 1")
		want := map[string]modelField{
			"plain": {1, 0}, "changed": {2, testNow + 200}, "persisted": {3, 0}, "written": {4, testNow + 100},
			"counted": {6, testNow + 100},
		}
		for _, form := range corpus.Forms(fmt.Sprint("large ", s.large), s.rows["k"].Append(nil)) {
			row, err := causal.DecodeRow(form)
			s.rows["k"] = row
			if err != nil || !maps.Equal(s.fieldsOf(), want) {
				t.Errorf("got %v, error %v", s.fieldsOf(), err)
			}
		}
	})
}

// Half of the fields have expired and are not reclaimed yet.
func TestFieldTTLCommandsDoNotGrowWithTheHash(t *testing.T) {
	allocations := func(fields int) map[string]float64 {
		s := newStore(t)
		s.large = true
		for half, ms := range []string{"10", "100000"} {
			args := []string{"px", ms, "fields", strconv.Itoa(fields / 2)}
			for i := range fields / 2 {
				args = append(args, "f"+strconv.Itoa(2*i+half), "1")
			}
			s.do("hsetex", "k", args...)
		}
		s.now += 10
		counts := map[string]float64{}
		for _, command := range []string{
			"hlen", "exists", "hget f1", "hget f2", "hset f2 1", "hincrby f1 1", "hexpire 50 fields 1 f1",
			"httl fields 1 f1", "hgetdel fields 1 f1", "hrandfield 3", "hscan 0",
		} {
			words := strings.Fields(command)
			counts[command] = testing.AllocsPerRun(20, func() { s.try(words[0], "k", words[1:]...) })
		}
		return counts
	}
	small, large := allocations(4000), allocations(40_000)
	for command, n := range large {
		if n > 2*small[command]+4 {
			t.Errorf("%s allocates %.0f times, and %.0f times on a tenth of the fields", command, n, small[command])
		}
	}
}

func TestAConditionMayFollowTheFields(t *testing.T) {
	script(t, `
		hset h a 1 nx 2 => 2
		hexpire h 100 fields 1 a xx => [0]
		hexpire h 100 fields 1 a NX => [1]
		hexpire h 50 fields 2 a nx gt => [0 0]
		hexpire h 50 fields 2 a nx => [1 1]
		hexpire h 50 fields 1 a b => `+errFieldsMismatch+`
		hexpire h 50 fields 1 a nx xx => `+errFieldsMismatch+`
		hexpire h 50 nx fields 1 a xx => `+errFieldsMismatch+`
		hexpire h 50 fields 0 nx => `+errFieldsCountZero)
}
