package script

import (
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/ring"
)

func TestACommandWithAKeyOfAnotherSlotChangesNothing(t *testing.T) {
	reserved := string(ring.InDatabase(1, []byte("x")))
	for command, want := range map[string]string{
		"mset k new x 1": types.ErrCrossSlot, "del k x": types.ErrCrossSlot, "unlink k x": types.ErrCrossSlot,
		"msetnx {k}new 1 x 1": types.ErrCrossSlot, "rename k x": types.ErrCrossSlot, "copy k x": types.ErrCrossSlot,
		"lmove {k}list x left left": types.ErrCrossSlot, "smove {k}set x a": types.ErrCrossSlot,
		"sunionstore k {k}set x": types.ErrCrossSlot, "bitop or {k}new k x": types.ErrCrossSlot,
		"del k " + reserved: types.ErrForeignKey,
	} {
		c := &Commands{Keys: emptySpace(bytesOf("k", "{k}new", "{k}list", "{k}set")...)}
		for _, setup := range []string{"set k old", "rpush {k}list a", "sadd {k}set a"} {
			c.Call(bytesOf(strings.Split(setup, " ")...))
		}
		before := c.Keys.Stamp()
		if got := c.Call(bytesOf(strings.Split(command, " ")...)).Err; got != want || c.Keys.Stamp() != before {
			t.Errorf("%q: got %q, wrote: %v", command, got, c.Keys.Stamp() != before)
		}
	}
}
