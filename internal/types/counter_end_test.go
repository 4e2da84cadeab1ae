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
