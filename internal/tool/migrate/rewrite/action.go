package rewrite

import (
	"fmt"
	"strconv"
	"strings"

	"shoal/ring"
)

// Position is a place between two commands of a stream.
type Position struct {
	Offset int64 `json:"offset"`
	DB     int   `json:"db"` // the source database that is selected there
}

// Place is a slot of one target database. It has one mark. In databases 1 to 15 the slot is always 0.
type Place struct {
	DB   int
	Slot ring.Slot
}

// PlaceOf returns the place of a key in a target whose database 0 has slots.
func PlaceOf(db int, key []byte) Place {
	if db != 0 {
		return Place{DB: db}
	}
	return Place{Slot: ring.SlotOf(key)}
}

// Layout says how the target divides its keys into places.
type Layout struct {
	Unslotted bool // database 0 is one place too, as it is in a standalone cluster and in a strong database
}

// PlaceOf returns the place of a key.
func (l Layout) PlaceOf(db int, key []byte) Place {
	if l.Unslotted {
		return Place{DB: db}
	}
	return PlaceOf(db, key)
}

// Write is a command on keys of one place.
type Write struct {
	DB   int
	Key  []byte // its first key
	Args [][]byte
}

// Action is what one command of the stream does to the target. At most one of Barrier, Flush and Global is set.
type Action struct {
	Barrier *Barrier
	Writes  []Write // they follow the barrier, if there is one
	Flush   *Flush
	Global  [][]byte // a command without keys that may be repeated, such as FUNCTION LOAD REPLACE
	Skipped Class    // the command was left out, wholly or in part
}

// Changes calls fn for each key that the action may change. It returns false if the action may change others too.
func (a *Action) Changes(fn func(db int, key []byte)) (complete bool) {
	if a.Barrier != nil {
		fn(a.Barrier.DB, a.Barrier.Key)
	}
	complete = a.Flush == nil
	for _, w := range a.Writes {
		cmd := lookUp(strings.ToLower(string(w.Args[0])), w.Args)
		if cmd == nil || cmd.Help.Group == "scripting" {
			complete = false
			continue
		}
		for _, key := range cmd.Keys.Of(w.Args) {
			fn(w.DB, key)
		}
	}
	return complete
}

// Uses calls fn for each key that the action names, whether it changes or only reads it.
func (a *Action) Uses(fn func(db int, key []byte)) {
	a.Changes(fn)
	if a.Barrier == nil {
		return
	}
	for _, key := range a.Barrier.Sources {
		fn(a.Barrier.From, key)
	}
}

// Barrier writes one key from keys of other places. All earlier commands must be applied before it, and no later one
// until its destination's mark is stored. Its sources then stay as they are, so Query may be repeated.
type Barrier struct {
	From    int        // the database in which Prepare and Query run
	Prepare [][][]byte // commands that precede Query
	Query   [][]byte
	Sources [][]byte // the keys that they read
	DB      int      // of the destination
	Key     []byte

	// Then returns the writes that go with the mark. It receives the reply to Query as text, or nil for a null.
	Then func(reply []byte) []Write
}

// Flush empties the target database DB, or with All every database of the import. It removes their marks too.
type Flush struct {
	DB  int
	All bool
}

// Class names a kind of command that shoal cannot apply, and that the user may choose to leave out.
type Class string

// The classes.
const (
	Modules        Class = "modules"
	Arrays         Class = "arrays"
	StreamExtras   Class = "stream-extras"
	Functions      Class = "functions"
	ExtraDatabases Class = "extra-databases"
)

// Refusal is a command that cannot be applied.
type Refusal struct {
	Args   [][]byte
	Reason string
	Class  Class // if skipping this class would leave the command out
	Fatal  bool  // copying keys again cannot make up for the command
}

// Error names the command and its key, but no value.
func (r *Refusal) Error() string {
	text := fmt.Sprintf("cannot apply %.40s", strings.ToUpper(string(r.Args[0])))
	if key := firstKey(r.Args); key != nil {
		text += " to key " + strconv.Quote(string(key[:min(len(key), 200)]))
	}
	text += ": " + r.Reason
	if r.Class != "" {
		text += "; --skip " + string(r.Class) + " leaves such commands out"
	}
	return text
}

// words builds a command from constant words and further arguments.
func words(constant string, rest ...[]byte) (args [][]byte) {
	for word := range strings.FieldsSeq(constant) {
		args = append(args, []byte(word))
	}
	return append(args, rest...)
}

// write builds the command "name key rest...".
func write(db int, name string, key []byte, rest ...[]byte) Write {
	return Write{DB: db, Key: key, Args: append(append(make([][]byte, 0, 2+len(rest)), []byte(name), key), rest...)}
}
