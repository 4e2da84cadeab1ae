package types

import "testing"

// If a collection was written on both sides of a network partition, one part may expire before the other.
func TestANewTTLRevivesNoExpiredElement(t *testing.T) {
	for _, large := range []bool{false, true} {
		a, b := sides(t)
		a.large, b.large = large, large
		a.say("hset k old 1; pexpire k 100")
		b.now++
		b.say("hset k new 1")
		meet("k", a, b)
		a.now, b.now = a.now+200, b.now+200
		if got := a.say("expire k 100; hexists k old"); got != "0" {
			t.Errorf("large %v: it is back at once", large)
		}
		c := newStore(t)
		c.r.ActorID, c.now = 0xc, b.now
		c.say("hset k third 1")
		meet("k", a, c)
		if got := a.say("hexists k old"); got != "0" {
			t.Errorf("large %v: it is back after a merge", large)
		}
	}
}
