package types

import (
	"testing"

	"shoal/internal/causal"
)

func TestACounterDoesNotExpireWithASiblingCollection(t *testing.T) {
	a, b := sides(t)
	a.say("hset k f 1; expire k 10")
	b.now++
	b.say("incr k")
	meet("k", a, b)
	b.say("incr k")
	b.now += 20_000
	if got := b.say("get k"); got != `"2"` {
		t.Errorf("the count is %s", got)
	}
}

// Owners collect an expired counter at different times. One that has done so writes as if it had never seen it.
func TestAnExpiredCounterAddsNothingToALaterValue(t *testing.T) {
	for _, x := range []struct{ later, want, incremented string }{
		{"set k 100", `"100"`, "101"},
		{"incr k", `"1"`, "2"},
		{"incr k; expire k 60", `"1"`, "2"},
	} {
		for _, missesTTL := range []bool{false, true} {
			a, b := sides(t)
			a.say("incrby k 7; expire k 10")
			if missesTTL {
				b.say("incrby k 30")
				meet("k", a, b)
			}
			c := newStore(t)
			c.r.ActorID = 0xc
			a.now += 12_000
			c.now = a.now
			c.say(x.later)
			meet("k", a, c)
			if got := a.say("get k"); got != x.want {
				t.Errorf("after %s the value is %s, want %s", x.later, got, x.want)
			}
			if got := a.say("incr k"); got != x.incremented {
				t.Errorf("after %s an increment returns %s, want %s", x.later, got, x.incremented)
			}
		}
	}
}

func TestAnExpiredCountStillAddsToACounterThatOutlastsIt(t *testing.T) {
	a, b := sides(t)
	a.say("incrby k 7; expire k 10")
	b.now++
	b.say("incr k; expire k 60")
	meet("k", a, b)
	a.now += 12_000
	if got := a.say("get k"); got != `"8"` {
		t.Errorf("the value is %s", got)
	}
}

func TestEndCounterRemovesOnlyACounterThatTheMissedTTLEnds(t *testing.T) {
	for _, x := range []struct{ before, after, want string }{
		{"incr k", "", "(nil)"},
		{"incr k", "incr k", "(nil)"},
		{"incr k; expire k 100", "", "(nil)"},
		{"", "incr k", `"1"`},
		{"incr k", "del k; incr k", `"1"`},
		{"incr k", "set k 7", `"7"`},
		{"incr k", "expire k 100", `"1"`},
	} {
		s := newStore(t)
		if x.before != "" {
			s.say(x.before)
		}
		missed := causal.MissedTTL{At: s.now + 1000, SetAt: uint64(s.now+1) << 16}
		s.now += 3000
		if x.after != "" {
			s.say(x.after)
		}
		c := s.try("get", "k")
		c.Code, c.Args = EndCounter, EndCounterArgs(missed, s.now-1000)
		c.Run()
		s.keep(c)
		if got := s.say("get k"); got != x.want {
			t.Errorf("%q before the deadline and %q after it leave %s, want %s", x.before, x.after, got, x.want)
		}
	}
}

func TestAStringThatReplacesACounterKeepsItsSpelling(t *testing.T) {
	for _, text := range []string{"007", "+4915112345", "1.50", "12e345"} {
		a, b := sides(t)
		a.say("incr k")
		meet("k", a, b)
		a.say("expire k 1000")
		b.now++
		b.say("set k " + text)
		meet("k", a, b)
		if got := a.say("get k"); got != `"`+text+`"` {
			t.Errorf("%s is read as %.40s", text, got)
		}
	}
}

func TestAFloatIncrementThatOverflowsIsRefused(t *testing.T) {
	script(t, `
		set k 1e4932 => OK
		incrbyfloat k 1e4932 => ERR increment would produce NaN or Infinity
		get k => "1e4932"
		hset h f 1e4932 => 1
		hincrbyfloat h f 1e4932 => ERR increment would produce NaN or Infinity
	`)
}
