package types

import (
	"fmt"
	"slices"
	"strings"
)

// Command is one entry of the command table.
type Command struct {
	Name  string // lower case; a subcommand is written as "object|encoding"
	Code  Code   // permanent: a number is never reused for another command
	Arity int    // as in Redis: number of arguments including the name; negative: at least that many
	Flags Flags
	Keys  Keys
	Join  Join
	Run   func(*Call)
	Help  Help

	// Class says where the command runs in a cluster with sites. ClassByArgs replaces it for a command whose options
	// decide that; it gets the arguments of Run or Across.
	Class       Class
	ClassByArgs func(args [][]byte) Class

	// Across is set instead of Run for a multi-key command, whose keys must be in one slot; see Space. args holds
	// everything after the command name. It must validate before it writes: if it returns an error, it has written
	// nothing.
	Across func(s *Space, args [][]byte) Reply

	// Wait is set for a command that may block when it finds nothing. It receives the arguments, which ran without
	// error, and the reply, if the command ran as a whole.
	Wait func(args [][]byte, nothing []byte) Wait

	// WithSettings is set for a single-key command that depends on Settings. It returns the arguments with the settings
	// added, in a form that Run reads. It is not called while all settings have their defaults.
	WithSettings func(s *Settings, args [][]byte) [][]byte

	// Variant is set for a command with options that travel under another number, because they are coordinated
	// differently or an earlier release would ignore them. It returns the command for a call that has them, or nil.
	Variant func(call [][]byte) *Command
}

// For returns the command that executes a call, which begins with the command name: c itself, or its variant.
func (c *Command) For(call [][]byte) *Command {
	if c.Variant != nil {
		if v := c.Variant(call); v != nil {
			return v
		}
	}
	return c
}

// Flags describe properties of a command.
type Flags uint16

// The flags. A command's Code says whether it may write.
const (
	Fast       Flags = 1 << iota // O(1) or O(log n)
	Grows                        // may increase memory use, so it is refused when memory is full
	LargeReply                   // the reply may be as large as the key's value
	// uses dots and contexts, so it must see the row exactly as stored and cannot be part of a chain
	Dots
	Random // the reply is random, so calls cannot share one
	// overwrites one key with a result computed from other keys, which may be in other slots
	Stores
	// calls from several clients on one key may run as one chain (coord.Combiner). Never set it for a command that may
	// be a conditional write.
	Combines
	// may need only a small part of its largest key; see Visit. With Stores, the first key is the destination.
	Narrows
	// gets a large string as it is stored, so it may read its bytes only through Call.openString or Call.text. Other
	// commands get a flat copy.
	InPlace
	// has one key, but may set Call.Swaps, which only a Space honors. So it runs on one, and never in a chain.
	MaySwap
	Retimes // writes only the TTL of a key or of its fields, unless that has passed; see HolderCheck
	Peeks   // does not count as a use of its key, for eviction
)

// Keys says which arguments are keys. The arguments between one key and the next belong to the first.
type Keys struct {
	First, Last, Step int // the name is argument 0, so a First of 0 means: none; a negative Last counts from the end
	Counted           int // index of the argument that counts the keys after it, as in EVAL; 0: none
	CountedValues     int // how many arguments follow each of the counted keys

	Streams bool // STREAMS is followed by keys and then by as many IDs

	AfterOptions string // options that are followed by a key, as in SORT ... STORE key; the last one wins
	Options      int    // index of the argument at which those options begin
}

var (
	oneKey    = Keys{First: 1, Last: 1, Step: 1}
	secondKey = Keys{First: 2, Last: 2, Step: 1}
	twoKeys   = Keys{First: 1, Last: 2, Step: 1}
	allKeys   = Keys{First: 1, Last: -1, Step: 1}
	keyPairs  = Keys{First: 1, Last: -1, Step: 2}
)

// Of returns the keys of a call, whose first argument is the command name. If the key count is invalid, the counted
// keys are omitted; the command itself reports the error.
func (k Keys) Of(call [][]byte) (keys [][]byte) {
	last := k.Last
	if last < 0 {
		last += len(call)
	}
	for i := k.First; i > 0 && i <= min(last, len(call)-1); i += k.Step {
		keys = append(keys, call[i])
	}
	if k.Counted > 0 && k.Counted < len(call) {
		rest, step := call[k.Counted+1:], 1+k.CountedValues
		if n, ok := ParseInt(call[k.Counted]); ok && n > 0 && n <= int64(len(rest)/step) {
			keys = slices.Grow(keys, int(n))
			for i := range int(n) {
				keys = append(keys, rest[i*step])
			}
		}
	}
	if k.Streams && len(call) > 1 {
		r, _ := parseXreadOptions(call[1:], true)
		keys = r.keys
	}
	if k.AfterOptions != "" {
		keys = append(keys, k.behind(call[min(k.Options, len(call)):])...)
	}
	return keys
}

func (k Keys) behind(options [][]byte) (key [][]byte) {
	for i := 0; i+1 < len(options); i++ {
		switch is := func(word string) bool { return Is(options[i], word) }; {
		case is("by"), is("get"):
			i++ // skip a SORT pattern, which may look like an option
		case slices.ContainsFunc(strings.Fields(k.AfterOptions), is):
			i++
			key = options[i : i+1 : i+1]
		}
	}
	return key
}

// Join says how to combine the replies of a command that runs once per key.
type Join uint8

// The joins.
const (
	Single Join = iota // there is one key
	List               // an array of the replies
	Sum                // the sum of the integer replies
	AllOK              // OK
)

// Commands is the command table, sorted by name.
var Commands = slices.SortedFunc(slices.Values(slices.Concat(
	stringCommands,
	counterCommands,
	keyCommands,
	expiryCommands,
	siblingCommands,
	objectCommands,
	claimCommands,
	swapCommands,
	setAllCommands,
	carryCommands,
	lcsCommand,
	hashCommands,
	hashTTLCommands,
	scriptCommands,
	setCommands,
	sortedSetCommands,
	blockingSortedSetCommands,
	listCommands,
	streamCommands,
	streamGroupCommands,
	streamDeleteCommands,
	geoCommands,
	bitmapCommands,
	hyperLogLogCommands,
	hyperLogLogDebugCommands,
	dumpCommands,
	savedCommands,
	conflictCommands,
	sortCommands,
)), func(a, b *Command) int { return strings.Compare(a.Name, b.Name) })

// byNumber indexes the commands by code, without the Writes bit.
var byNumber []*Command

func init() {
	internal := slices.Concat(rankVariants, moveCommands, keyListerCommands, strongVariants,
		[]*Command{releaseCommand, setIfCommand, heavyRestoreCommand, conflictKindsCommand, keepNewestCommand})
	for _, cmd := range slices.Concat(internal, Commands) {
		n := int(cmd.Code &^ Writes)
		byNumber = append(byNumber, make([]*Command, max(0, n+1-len(byNumber)))...)
		if was := byNumber[n]; was != nil || !cmd.Code.Keyed() {
			panic(fmt.Sprintf("types: %s has number %d, which is taken", cmd.Name, n))
		}
		byNumber[n] = cmd
	}
}

// Command returns the command with this code, or nil if this build has none.
func (c Code) Command() *Command {
	if n := int(c &^ Writes); n < len(byNumber) && byNumber[n] != nil && byNumber[n].Code == c {
		return byNumber[n]
	}
	return nil
}

// Named returns the code of a command. It panics if there is none, so use it only with constant names.
func Named(name string) Code {
	for _, cmd := range Commands {
		if cmd.Name == name {
			return cmd.Code
		}
	}
	panic("types: there is no command " + name)
}
