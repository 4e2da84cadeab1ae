package types

import (
	"fmt"
	"slices"
	"strings"
)

// Command is one row of the table.
type Command struct {
	Name  string // lower case; of a subcommand as in "object|encoding"
	Code  Code   // for ever: a number is never given to another command
	Arity int    // Redis's: number of arguments with the name; negative: at least
	Flags Flags
	Keys  Keys
	Join  Join
	Run   func(*Call)
	Help  Help

	// Across is set instead of Run for a command on several keys, which must be of one slot: see Space. Its arguments
	// are all that stand behind the name. It looks before it writes: who answers an error has written nothing.
	Across func(s *Space, args [][]byte) Reply

	// Wait is set for a command that may wait where it finds nothing. It is given what it was run with, which was no
	// error, and what it has answered, if it has run as a whole.
	Wait func(args [][]byte, nothing []byte) Wait

	// WithSettings is set for a single-key command that depends on Settings. It returns the arguments with the settings
	// added, in a form that Run reads. It is not called while all settings have their defaults.
	WithSettings func(s *Settings, args [][]byte) [][]byte
}

// Flags say what a command is like.
type Flags uint8

// The flags. Whether a command may write is in its Code.
const (
	Fast    Flags = 1 << iota // O(1) or O(log n)
	Grows                     // it may make the data larger: refused when memory is full
	Returns                   // its reply may be as large as what the key holds
	// it deals in dots and contexts, so that what it sees must be stored as it is: no part of a chain
	Dots
	Chance // what it answers is left to chance: each call has its own answer
	// it writes one key over, and what is written follows from others: these may be of other slots
	Stores
	// calls of several clients on one key may run as one chain (coord.Combiner). Never for what may be a claim
	Combines
	// it may need little of its largest key: see Visit. If it Stores, its first key is the one that it writes over
	Narrows
)

// Keys says which arguments are keys. What stands between a key and the next one belongs to it.
type Keys struct {
	First, Last, Step int // the name is argument 0, so a First of 0 means: none; a negative Last counts from the end
	Counted           int // the argument that says how many more keys stand behind it, as in EVAL; 0: none does

	Streams bool // behind STREAMS stand keys, and behind them as many ids

	Behind  string // words of options behind which a key may stand, as in SORT ... STORE key. The last one counts
	Options int    // the argument at which those options begin
}

var (
	oneKey    = Keys{First: 1, Last: 1, Step: 1}
	secondKey = Keys{First: 2, Last: 2, Step: 1}
	twoKeys   = Keys{First: 1, Last: 2, Step: 1}
	allKeys   = Keys{First: 1, Last: -1, Step: 1}
	keyPairs  = Keys{First: 1, Last: -1, Step: 2}
)

// Of lists the keys of a call, whose first argument is the command's name. Where they are counted and the number is
// wrong the command refuses them; then it has none of those.
func (k Keys) Of(call [][]byte) (keys [][]byte) {
	last := k.Last
	if last < 0 {
		last += len(call)
	}
	for i := k.First; i > 0 && i <= min(last, len(call)-1); i += k.Step {
		keys = append(keys, call[i])
	}
	if k.Counted > 0 && k.Counted < len(call) {
		if n, ok := ParseInt(call[k.Counted]); ok && n > 0 && n < int64(len(call)-k.Counted) {
			keys = append(keys, call[k.Counted+1:k.Counted+1+int(n)]...)
		}
	}
	if k.Streams && len(call) > 1 {
		r, _ := parseReading(call[1:], true)
		keys = r.keys
	}
	if k.Behind != "" {
		keys = append(keys, k.behind(call[min(k.Options, len(call)):])...)
	}
	return keys
}

func (k Keys) behind(options [][]byte) (key [][]byte) {
	for i := 0; i+1 < len(options); i++ {
		switch is := func(word string) bool { return Is(options[i], word) }; {
		case is("by"), is("get"):
			i++ // a pattern of SORT, which may read like an option
		case slices.ContainsFunc(strings.Fields(k.Behind), is):
			i++
			key = options[i : i+1 : i+1]
		}
	}
	return key
}

// Join says how the replies of a command that runs once for each of its keys become one.
type Join uint8

// The joins.
const (
	Single Join = iota // there is one key
	List               // an array of them
	Sum                // of their integers
	AllOK              // OK
)

// Commands is the table, by name.
var Commands = slices.SortedFunc(slices.Values(slices.Concat(
	stringCommands,
	counterCommands,
	keyCommands,
	expiryCommands,
	siblingCommands,
	objectCommands,
	claimCommands,
	carryCommands,
	lcsCommand,
	hashCommands,
	scriptCommands,
	setCommands,
	sortedSetCommands,
	blockingSortedSetCommands,
	listCommands,
	streamCommands,
	streamGroupCommands,
	geoCommands,
	bitmapCommands,
	hyperLogLogCommands,
	hyperLogLogDebugCommands,
	dumpCommands,
	sortCommands,
)), func(a, b *Command) int { return strings.Compare(a.Name, b.Name) })

// byNumber finds a command by its code without the bit.
var byNumber []*Command

func init() {
	for _, cmd := range append([]*Command{releaseCommand}, Commands...) {
		n := int(cmd.Code &^ Writes)
		byNumber = append(byNumber, make([]*Command, max(0, n+1-len(byNumber)))...)
		if was := byNumber[n]; was != nil || !cmd.Code.Keyed() {
			panic(fmt.Sprintf("types: %s has number %d, which is taken", cmd.Name, n))
		}
		byNumber[n] = cmd
	}
}

// Command is the command of a code, nil when this program has none.
func (c Code) Command() *Command {
	if n := int(c &^ Writes); n < len(byNumber) && byNumber[n] != nil && byNumber[n].Code == c {
		return byNumber[n]
	}
	return nil
}

// Named is the code of a command. It panics when there is none: it is for programs that name commands.
func Named(name string) Code {
	for _, cmd := range Commands {
		if cmd.Name == name {
			return cmd.Code
		}
	}
	panic("types: there is no command " + name)
}
