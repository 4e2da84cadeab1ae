package types

// Use is a node's access statistic for a key, used for eviction. It is not replicated data: each node has its own, and
// may lose it.
type Use struct {
	By UseBy
	N  int
}

// UseBy says which statistic N holds.
type UseBy uint8

// The available statistics.
const (
	Unused UseBy = iota // no statistic
	Idle                // LRU: seconds since the last access
	Rate                // LFU: a logarithmic counter up to 255 that decays over time
)

// ReadsUse reports whether a command returns a key's access statistic.
func (c Code) ReadsUse() bool { return c == codeIdle || c == codeRate }

// Peeks reports whether a command has the flag Peeks.
func (c Code) Peeks() bool {
	command := c.Command()
	return command != nil && command.Flags&Peeks != 0
}

const (
	codeIdle    Code = 90
	codeRate    Code = 91
	codeRestore      = 341 | Writes
)

// RestoredUse returns the initial access statistic that RESTORE specifies in its arguments after the key.
func (c Code) RestoredUse(args [][]byte) Use {
	var o restoreOptions
	if c != codeRestore || len(args) < 2 || o.parse(args[2:]) != "" {
		return Use{}
	}
	return o.use
}

// idle is OBJECT IDLETIME. If accesses are not tracked, it uses the time of the last write.
func idle(c *Call) {
	switch v := c.shown(); {
	case v == nil:
	case c.Used.By == Rate:
		c.fail(errLFU)
	case c.Used.By == Idle:
		c.int(int64(c.Used.N))
	default:
		c.int(max(0, c.Wall()-int64(v.HLC>>16)) / int64(seconds))
	}
}

// frequency is OBJECT FREQ.
func frequency(c *Call) {
	switch {
	case c.shown() == nil:
	case c.Used.By != Rate:
		c.fail(errNoLFU)
	default:
		c.int(int64(c.Used.N))
	}
}
