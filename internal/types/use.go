package types

// Use is what a node remembers of the use of a key, for evictions. It is no data: each node has its own, and may lose
// it.
type Use struct {
	By UseBy
	N  int
}

// UseBy says what N is.
type UseBy uint8

// What may be remembered.
const (
	Unused UseBy = iota // nothing
	Idle                // the seconds since it was used last
	Rate                // how often it was used: a counter up to 255, which grows ever more slowly and falls with time
)

// AsksUse reports whether a command tells of a key's use. So it is none itself.
func (c Code) AsksUse() bool { return c == codeIdle || c == codeRate }

const (
	codeIdle    Code = 90
	codeRate    Code = 91
	codeRestore      = 341 | Writes
)

// UseSaid is the use that a key is to begin with, as RESTORE says it in its arguments behind the key.
func (c Code) UseSaid(args [][]byte) Use {
	var o restoring
	if c != codeRestore || len(args) < 2 || o.parse(args[2:]) != "" {
		return Use{}
	}
	return o.use
}

// idle is OBJECT IDLETIME. Where nothing is remembered a key was used when it was written.
func idle(c *Call) {
	switch v := c.shown(); {
	case v == nil:
	case c.Used.By == Rate:
		c.fail(errLFU)
	case c.Used.By == Idle:
		c.int(int64(c.Used.N))
	default:
		c.int(max(0, c.Now-int64(v.HLC>>16)) / int64(seconds))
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
