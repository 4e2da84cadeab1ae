package resp

import (
	"testing"

	"shoal/ring"
)

// When an owner of a key exceeds maxmemory, exactly the commands that would add to its data are refused, as in Redis
// 7.0.15.
func TestWritesAreRefusedWithoutMemory(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	full := ring.SlotOf([]byte("full"))
	s.Settings().OutOfMemory = func(key []byte) bool { return ring.SlotOf(key) == full }
	c := cmdDial(t, address)
	c.dialogue([]cmdCase{{"SET full 1", "+OK"}, {"MULTI", "+OK"}, {"SET full 2", "+QUEUED"}})
	s.Settings().MemoryShort.Store(true)
	const oom = "OOM command not allowed when used memory > 'maxmemory'."
	c.dialogue([]cmdCase{
		{"EXEC", "-EXECABORT Transaction discarded because of: " + oom},
		{"SET full 3", "-" + oom}, {"INCR full", "-" + oom}, {"MSET other 1 full 2", "-" + oom},
		{"GET full", `"1"`}, {"SET other 1", "+OK"},
		{"MULTI", "+OK"}, {"SET full 4", "-" + oom},
		{"EXEC", "-EXECABORT Transaction discarded because of previous errors."},
		{"DEL full", ":1"},
	})
}

// The keys of databases 1 to 15 belong to the owners of their database, whatever their names are.
func TestMemoryIsCheckedAtTheOwnersOfADatabase(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	s.Settings().OutOfMemory = func(key []byte) bool {
		slot := ring.SlotOf(key)
		return slot == ring.SlotOfDatabase(1) || slot == ring.SlotOf([]byte("full"))
	}
	s.Settings().MemoryShort.Store(true)
	cmdDial(t, address).dialogue([]cmdCase{
		{"SELECT 1", "+OK"}, {"SET k 1", "-" + errOutOfMemory}, {"SELECT 2", "+OK"}, {"SET full 1", "+OK"},
	})
}
