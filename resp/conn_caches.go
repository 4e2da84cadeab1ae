package resp

import "sync/atomic"

// lookupCache remembers the last command that a connection looked up. Most clients repeat one command many times, and a
// comparison is cheaper than a map lookup.
type lookupCache struct {
	cmd  *Command
	n    int
	name [maxNameLen]byte // name[:n] as the client spelled it
}

// lookup is Table.Lookup with the cache.
func (k *lookupCache) lookup(t *Table, name []byte) *Command {
	if k.cmd != nil && string(name) == string(k.name[:k.n]) {
		return k.cmd
	}
	cmd := t.Lookup(name)
	if cmd != nil && len(name) <= maxNameLen {
		k.cmd, k.n = cmd, copy(k.name[:], name)
	}
	return cmd
}

// callCounter adds consecutive calls of one command to its shared counter at once, which avoids contention between
// CPUs.
type callCounter struct {
	last    atomic.Pointer[Command] // other goroutines read it for CLIENT LIST
	pending int64                   // calls of last that its counter does not include yet
}

func (c *callCounter) count(cmd *Command) {
	if c.last.Load() != cmd {
		c.flush()
		c.last.Store(cmd)
	}
	c.pending++
}

func (c *callCounter) flush() {
	if c.pending > 0 {
		c.last.Load().stats.Calls.Add(c.pending)
		c.pending = 0
	}
}
