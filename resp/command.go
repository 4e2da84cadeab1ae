package resp

import (
	"sync/atomic"

	"shoal/internal/types"
)

// Flags are the properties of a command. They control dispatch and are shown by COMMAND INFO.
type Flags uint32

// The flags. FlagLoading and FlagNoAuth allow a command before the node has its map and before AUTH.
const (
	FlagWrite           Flags = 1 << iota // may change data
	FlagReadonly                          // reads keys, changes nothing
	FlagDenyOOM                           // refused when memory is full
	FlagAdmin                             // for operators
	FlagPubsub                            // publish/subscribe
	FlagNoscript                          // not from scripts
	FlagBlocking                          // may wait
	FlagLoading                           // allowed until the node has its map
	FlagStale                             // allowed on a stale replica (shown only)
	FlagFast                              // O(1) or O(log n)
	FlagNoAuth                            // allowed before AUTH
	FlagMovableKeys                       // key positions are not given by FirstKey, LastKey, KeyStep
	FlagNoMulti                           // not inside MULTI
	FlagAllowBusy                         // allowed while others are answered BUSY
	FlagNoAsyncLoading                    // shown only
	FlagSkipMonitor                       // shown only
	FlagSkipSlowlog                       // omitted from SLOWLOG
	FlagNoMandatoryKeys                   // shown only
)

// Handler runs a command and writes exactly one reply. args begins with the command name and is valid only during the
// call.
type Handler func(s *Server, c *Conn, args [][]byte, w *Writer)

// Command is one row of the command table. Data or Run is set, or both for a command on several keys at once; a
// container of subcommands may have neither (then a call without a known subcommand is refused).
type Command struct {
	Name        string // lower case; of a subcommand only its own part, "get" of CONFIG GET
	Arity       int    // Redis's: number of arguments with the name (and the subcommand's); negative: at least
	Flags       Flags
	FirstKey    int // index into the arguments, 0: no key
	LastKey     int // negative counts from the end
	KeyStep     int
	Subcommands []*Command

	Help       types.Help
	Categories []string // ACL categories without the '@'

	// Data is set for commands on keys, which the keys' coordinators execute.
	Data *types.Command

	// Run is set for commands that need the connection or the server. It runs after all earlier commands of the
	// pipeline.
	Run Handler

	// mayBlock makes Run leave the event loop although the command has FlagFast.
	mayBlock bool
	// nonBlocking lets Run stay in the event loop although the command lacks FlagFast.
	nonBlocking bool

	leavesLoop bool // Run starts in the event loop and leaves it by itself when necessary
	notQueued  bool // it runs immediately between MULTI and EXEC

	needsPeers   bool // see needsPeers; set by describe
	needsCluster bool // see needsCluster; set by describe

	inSubscriberMode bool // a RESP2 client may send it while subscribed

	parent *Command // set by NewTable
	full   string   // "config|get", set by NewTable
	stats  CommandStats
}

// FullName is "config|get" for a subcommand and the name for others.
func (c *Command) FullName() string {
	if c.full == "" {
		return c.Name
	}
	return c.full
}

// Parent is the container a subcommand belongs to, or nil.
func (c *Command) Parent() *Command { return c.parent }

// Has reports whether all of the given flags are set.
func (c *Command) Has(f Flags) bool { return c.Flags&f == f }

// mayWrite reports whether the command may change data. Scripts may, but as in Redis they lack FlagWrite, which would
// put them in the ACL category @write.
func (c *Command) mayWrite() bool { return c.Has(FlagWrite) || c.Data != nil && c.Data.Code.Write() }

// Table is an immutable command table with case-insensitive lookup.
type Table struct {
	byName map[string]*Command
	list   []*Command

	longest int    // length of the longest name
	builtin *Table // the table before rename-command; nil if nothing is renamed
}

// maxNameLen bounds the names that Lookup folds to lower case on the stack.
const maxNameLen = 32

// NewTable indexes the commands. Names must be lower case, unique and at most 32 bytes long; it panics otherwise,
// because a table is written by a programmer, not by a client.
func NewTable(commands []*Command) *Table {
	t := &Table{byName: make(map[string]*Command, len(commands)), list: commands}
	for _, c := range commands {
		if c.Name == "" || len(c.Name) > maxNameLen || t.byName[c.Name] != nil {
			panic("resp: bad or repeated command name " + c.Name)
		}
		c.full = c.Name
		t.byName[c.Name], t.longest = c, max(t.longest, len(c.Name))
		for _, sub := range c.Subcommands {
			sub.parent = c
			sub.full = c.Name + "|" + sub.Name
		}
	}
	return t
}

// Lookup finds a command by name in any case, or nil. It allocates only for a long name given by rename-command.
func (t *Table) Lookup(name []byte) *Command {
	switch {
	case len(name) > t.longest:
		return nil
	case len(name) > maxNameLen:
		return t.byName[folded(name)]
	}
	var lower [maxNameLen]byte
	n := copy(lower[:], name)
	lowerASCII(lower[:n])
	return t.byName[string(lower[:n])]
}

// Subcommand finds a subcommand by name in any case, or nil.
func (c *Command) Subcommand(name []byte) *Command {
	for _, sub := range c.Subcommands {
		if types.Is(name, sub.Name) {
			return sub
		}
	}
	return nil
}

// All lists the commands in the order given to NewTable. The slice is shared: do not change it.
func (t *Table) All() []*Command { return t.list }

// arityOK reports whether a call with n arguments, name included, fits.
func (c *Command) arityOK(n int) bool {
	if c.Arity >= 0 {
		return n == c.Arity
	}
	return n >= -c.Arity
}

func lowerASCII(b []byte) {
	for i, ch := range b {
		if 'A' <= ch && ch <= 'Z' {
			b[i] = ch + 'a' - 'A'
		}
	}
}

// CommandStats count one command's calls. A table that is shared by servers shares them.
type CommandStats struct {
	Calls    atomic.Int64 // ran
	Rejected atomic.Int64 // refused before it ran: arity, auth, loading
	Failed   atomic.Int64 // answered an error

	times atomic.Pointer[times] // nil until it has run
}

// Stats are the live counters of the command.
func (c *Command) Stats() *CommandStats { return &c.stats }

func (c *Command) resetStats() {
	c.stats.Calls.Store(0)
	c.stats.Rejected.Store(0)
	c.stats.Failed.Store(0)
	if t := c.stats.times.Load(); t != nil {
		t.reset()
	}
	for _, sub := range c.Subcommands {
		sub.resetStats()
	}
}
