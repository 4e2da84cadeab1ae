package types

import (
	"flag"
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/test/golden"
)

// sealing is three owners of the key k that restart, and seal their ended actors as antientropy.Sealer does.
type sealing struct {
	owners [3]*store
	newest causal.Actor
	seals  bool // if not, the owners exchange the same rows, and forget nothing
}

func newSealing(t testing.TB, seals, large bool) *sealing {
	x := &sealing{seals: seals, newest: 0x100}
	for i := range x.owners {
		x.owners[i] = newStore(t)
		x.owners[i].large = large
		x.restart(i)
	}
	return x
}

func (x *sealing) restart(owner int) {
	x.newest++
	x.owners[owner].r.ActorID, x.owners[owner].r.Seq = x.newest, 0
}

// sync is an incremental sync.
func (x *sealing) sync(to, from int) {
	x.owners[to].receive(x.owners[from].rows["k"].Flat())
	x.owners[to].r.Clock.Union(&x.owners[from].r.Clock)
}

// seal gives one owner the highest possible horizon.
func (x *sealing) seal(owner int) {
	horizon := x.newest
	for i, s := range x.owners {
		x.sync(owner, i)
		horizon = min(horizon, s.r.ActorID)
	}
	if x.seals {
		x.owners[owner].r.Clock.Union(new(causal.Seal(horizon)))
	}
}

// settle lets one owner use the horizon that all have.
func (x *sealing) settle(owner int) {
	horizon := x.newest
	for _, s := range x.owners {
		horizon = min(horizon, s.r.Clock.Horizon())
	}
	for i := range x.owners {
		x.sync(owner, i)
	}
	x.owners[owner].settled = horizon
}

// age restarts the first owner many times, each time with the commands, and then seals all its earlier actors.
func (x *sealing) age(restarts int, commands string) {
	for range restarts {
		x.owners[0].now++
		x.owners[0].say(commands)
		x.restart(0)
	}
	x.restart(1)
	x.restart(2)
	x.seal(0)
	x.sync(1, 0)
	x.sync(2, 0)
	x.settle(0)
	for _, s := range x.owners {
		s.now = x.owners[0].now
	}
}

// In the commands, # stands for a small random number, and @ for a recent stream ID.
var commandsOfSealing = map[string][]string{
	"counter": {
		"incrby k #", "incrby k #", "incrby k #", "incrby k #", "decrby k #", "incrbyfloat k 0", "get k", "get k",
		"set k #", "del k",
	},
	"counter with TTLs": {
		"incrby k #", "incrby k #", "incrby k #", "incrby k #", "incrby k #", "get k", "pttl k", "pexpire k #00",
		"persist k", "set k # keepttl", "del k",
	},
	"hash": {"hset k # #", "hincrby k # #", "hdel k #", "hlen k", "hget k #", "pexpire k #00", "persist k"},
	"list": {"rpush k #", "lpush k #", "lpop k", "lrange k 0 -1"},
	"stream": {
		"xadd k * f #", "xadd k * f #", "xadd k * f #", "xadd k @ f #", "xinfo|groups k", "xinfo|stream k",
		"xreadgroup group g x count # streams k >", "xreadgroup group g x count 1 streams k >",
		"xreadgroup group h x count # streams k >", "xgroup|create k g 0 mkstream", "xgroup|create k h $ mkstream",
	},
	"stream with removals": {
		"xadd k * f #", "xadd k * f #", "xadd k maxlen #0 * f #", "xinfo|groups k", "xinfo|stream k", "xdel k @",
		"xreadgroup group g x count # streams k >", "xreadgroup group g x count 1 streams k >", "xack k g @",
		"xgroup|create k g @ mkstream", "xgroup|setid k g @", "xtrim k minid @ acked", "xclaim k g y 0 @ force",
	},
}

var sealingSeeds = flag.Int64("sealing-seeds", 20, "histories of each type for TestSealingChangesNoReply")

// Whatever owners do concurrently, clients get the same replies as from owners that never seal an actor.
func TestSealingChangesNoReply(t *testing.T) {
	for name, commands := range commandsOfSealing {
		t.Run(name, func(t *testing.T) {
			smaller := 0
			for seed := range *sealingSeeds {
				sealed, plain := newSealing(t, true, seed%2 == 0), newSealing(t, false, seed%2 == 0)
				r := rand.New(rand.NewSource(seed))
				var history []string
				for range 400 {
					what, step := drawSealingStep(r, commands, plain.owners[0].now)
					history = append(history, what)
					if got, want := step(sealed), step(plain); got != want {
						t.Fatalf("seed %d: %s\n%s\ninstead of\n%s", seed, strings.Join(history, "; "), got, want)
					}
				}
				if sealed.owners[0].rows["k"].Size() < plain.owners[0].rows["k"].Size() {
					smaller++
				}
			}
			if smaller < int(*sealingSeeds)/2 {
				t.Errorf("only %d of %d rows became smaller", smaller, *sealingSeeds)
			}
		})
	}
}

func drawSealingStep(r *rand.Rand, commands []string, now int64) (what string, step func(*sealing) (reply string)) {
	owner, other := r.Intn(3), r.Intn(3)
	silent := func(what string, f func(*sealing)) (string, func(*sealing) string) {
		return fmt.Sprint(what, " ", owner, other), func(x *sealing) string { f(x); return "" }
	}
	switch n := r.Intn(100); {
	case n < 18:
		return silent("restart", func(x *sealing) { x.restart(owner) })
	case n < 40:
		return silent("sync", func(x *sealing) { x.sync(owner, other) })
	case n < 43:
		return silent("seal", func(x *sealing) { x.seal(owner) })
	case n < 48:
		return silent("settle", func(x *sealing) { x.settle(owner) })
	}
	id := fmt.Sprint(now-int64(r.Intn(30))+3, "-0")
	command := strings.NewReplacer("#", fmt.Sprint(1+r.Intn(5)), "@", id).Replace(commands[r.Intn(len(commands))])
	wait := int64(r.Intn(2))
	if strings.HasPrefix(command, "xadd") && r.Intn(8) == 0 { // a large stream folds at most once a second
		wait = 1000
	}
	return fmt.Sprint(owner, " ", command), func(x *sealing) string {
		for _, s := range x.owners {
			s.now += wait
		}
		return x.owners[owner].say(command)
	}
}

// agedValues are written once after each restart, and read by the commands after the bar.
var agedValues = map[string]string{
	"string":               "set k v | get k | \"v\"",
	"counter":              "incr k | get k | \"101\"",
	"string over counters": "incr k; set k 5 | get k | \"5\"",
	"hash":                 "hset k f v | hlen k | 1",
	"stream": "xgroup|create k g 0 mkstream; xadd k maxlen 1 * f v; xreadgroup group g x noack streams k > | " +
		"xinfo|groups k | entries-read:101 lag:0",
}

func TestAValueForgetsItsSealedActors(t *testing.T) {
	c := golden.Open(t, "testdata/sealed")
	for name, what := range agedValues {
		parts := strings.Split(what, " | ")
		write, read, want := parts[0], parts[1], parts[2]
		x, young := newSealing(t, true, false), newStore(t)
		x.age(100, write)
		s := x.owners[0]
		s.now++
		s.say(write)
		young.say(write)
		aged := s.rows["k"].Append(nil)
		if most := len(young.rows["k"].Append(nil)) + 100; len(aged) > most {
			t.Errorf("%s: %d bytes after 100 restarts, want at most %d", name, len(aged), most)
		}
		for _, form := range c.Forms(name, aged) {
			row, err := causal.DecodeRow(form)
			s.rows["k"] = row
			if got := s.say(read); err != nil || !strings.Contains(got, want) {
				t.Errorf("%s: %s, %v, want %s", name, got, err, want)
			}
		}
	}
}

func TestALargeStreamFoldsItsMarksWithTheNextEntry(t *testing.T) {
	x := newSealing(t, true, true)
	x.age(20, "xadd k * f v")
	s := x.owners[0]
	s.now += 1000
	s.say("xadd k * f v")
	if opened, _ := s.try("xlen", "k").stream(false); len(opened.actors) != 1 || opened.added() != 21 {
		t.Errorf("%d marks for %d entries", len(opened.actors), opened.added())
	}
}

// The actors of one boot have the same ID in all partitions, so one that is sealed in a stream's old partition may be
// at work in its new one.
func TestAFoldedStreamTakesEntriesOfAnActorBelowItsHorizon(t *testing.T) {
	x := newSealing(t, true, false)
	x.age(10, "xadd k * f v")
	x.owners[0].say("xadd k * f v; xgroup|create k g $")
	a, b := sides(t)
	a.now, b.now = x.owners[0].now+1, x.owners[0].now+2
	moved := x.owners[0].rows["k"].Flat()
	var row causal.Row
	for _, v := range moved.Versions {
		v.Dot = a.r.Next()
		a.r.Mark([]causal.Dot{v.Dot})
		row = row.Add(v)
	}
	a.rows["k"] = row
	meet("k", a, b)
	a.say("xadd k * f late")
	b.say("xadd k * f v; " + readNew)
	meet("k", a, b)
	if got := b.say(readNew); !strings.Contains(got, "late") {
		t.Errorf("the group gets %s", got)
	}
	if got := b.say("xinfo|stream k"); !strings.Contains(got, "entries-added:13") {
		t.Error(got)
	}
}

// A counter that a collection hides is renamed with it. Its folded cell would void the increments of the destination's
// coordinator, whose actor ID may be below the horizon.
func TestAFoldedCounterIsRenamedAsAString(t *testing.T) {
	x := newSealing(t, true, false)
	x.age(10, "incr k")
	x.owners[0].say("incr k")
	x.owners[1].now += 5
	x.owners[1].say("del k; hset k f v")
	x.sync(0, 1)
	fetched := Call{Rules: &Rules{}, Snapshot: Snapshot{Row: x.owners[0].rows["k"], Now: x.owners[1].now}}
	values := fetched.contents()
	if len(values) != 2 || values[0].Kind != causal.KindString || string(values[0].Payload) != "1" ||
		values[1].Kind != causal.KindHash {
		t.Errorf("the contents are %+v", values)
	}
}

// Backups are read by releases that know no folded mark.
func TestAFoldedStreamIsSavedWithAMarkForEachActor(t *testing.T) {
	x := newSealing(t, true, false)
	s := x.owners[0]
	s.say("xgroup|create k g $ mkstream; xgroup|create k h $; xadd k * f v")
	x.age(20, "xadd k maxlen 15 * f v; xadd k * f v; "+readNew+"; xreadgroup group h x count 1 streams k >")
	s.say("xadd k * f v; xgroup|setid k g 0; xreadgroup group g x count 9 streams k >")
	saved, err := SaveRow(nil, s.rows["k"], s.now)
	values, _ := loadRow(saved)
	restored := newStore(t)
	restored.now = s.now
	var row causal.Row
	for _, v := range values {
		v.Dot = restored.r.Next()
		row = row.Add(v)
	}
	restored.rows["k"] = row
	for owner, want := range map[*store]bool{s: true, restored: false} {
		if opened, _ := owner.try("xlen", "k").stream(false); err != nil || (opened.folded.actorID != 0) != want {
			t.Fatalf("folded mark %+v, want one: %v; %v", opened.folded, want, err)
		}
	}
	for _, look := range []string{"xinfo|stream k", "xinfo|groups k", readNew, "xreadgroup group h x streams k >"} {
		if got, want := restored.say(look), s.say(look); got != want {
			t.Errorf("%s: %s instead of %s", look, got, want)
		}
	}
}
