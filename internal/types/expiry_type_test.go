package types

import "testing"

func TestANewTTLKeepsTheVisibleType(t *testing.T) {
	for _, hidden := range []string{"set k v", "incr k", "set k 1; incr k"} {
		a, b := sides(t)
		a.say(hidden)
		b.now++
		b.say("hset k f 1")
		meet("k", a, b)
		for _, command := range []string{"exists k", "expire k 100", "persist k"} {
			if got := a.say(command + "; hget k f"); got != `"1"` {
				t.Errorf("%s, after %s: %s", hidden, command, got)
			}
		}
	}
}
