package types

import "testing"

func TestRenameKeepsTheVisibleType(t *testing.T) {
	for _, command := range []string{"rename k {k}x", "copy k {k}x"} {
		a, b := sides(t)
		a.say("set k v")
		b.now++
		b.say("hset k f 1")
		meet("k", a, b)
		if got := b.say(command + "; hget {k}x f"); got != `"1"` {
			t.Errorf("after %s: %s", command, got)
		}
	}
}
