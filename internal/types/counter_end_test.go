package types

import "testing"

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
