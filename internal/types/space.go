package types

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Space is a set of keys in one slot, or in a strong database, on which commands run in sequence, each seeing the
// results of the previous ones. Nothing is stored until the end; Changes then returns what to store, atomically.
//
// A command may touch any key of the slot, including one that it computes. If the Space was not given that key's row,
// Missing lists the key and the run is void: call Begin again, add that row too, and repeat the run. A caller that
// has the rows at hand sets Row instead, and is asked for them on demand.
//
// Stored key names differ from those that clients use (see ring.InDatabase). The creator of a Space uses stored names.
// Commands and their replies use the client's names, in the database that was entered.
type Space struct {
	Rules *Rules

	Reply       Reply // see Run
	ReadsState  bool  // the effect or reply depends on state that other replicas may have
	Conditional bool  // a conditional write: only one concurrent client may succeed
	Compares    bool  // the effect depends on watched keys being unchanged
	Swaps       bool  // see Call.Swaps
	Flushed     bool  // FLUSHDB has run

	Events []KeyEvent // keyspace events, in order; see Call.Events

	// Row returns the row of a stored key that is touched but was not given, as Replica.View shows it. The key's bytes
	// stay valid. If it returns false, or if Row is nil, the key is Missing.
	Row func(key []byte) (causal.Row, bool)

	Keyspace Keyspace // nil: keys cannot be listed

	Current      bool // set by the caller: the replica has every acknowledged write of the partition
	WantsCurrent bool // the run is void, because it needs Current; see NeedCurrent

	// Hurried is set by a caller that can repeat the run outside its tick. A command that would copy a heavy collection
	// then replies ErrLongScript.
	Hurried   bool
	HeavyFrom causal.HeavyFrom

	settled []Change // see Settle
	// SettledDots is a copy of the dots of all changes, for the caller to keep. It is nil before Settle.
	SettledDots []causal.Dot

	// The memory of the usual result of Changes.
	oneChange [1]Change
	fewDots   [2]causal.Dot

	scripted bool         // a script is running
	attempts int          // calls of Attempt so far
	saved    []savedPlace // for rolling back the running attempt

	database int
	name     []byte // stored name of the key being looked up

	slot     ring.Slot
	last     causal.Dot // the newest dot issued before Begin
	snapshot Snapshot   // for the next command; its Row is not used
	places   []place
	byKey    map[string]int // index into places, once there are many
	overlay  *keyOverlay    // nil until keys are listed
	missing  [][]byte
	grown    int  // bytes that writes and published messages have added; see Memory
	code     Code // of the running command
	call     Call
}

// place is a key and its row.
type place struct {
	key      []byte
	row      causal.Row // current state; dots after Space.last are provisional, see Changes
	draft    stringDraft
	renewal  renewal
	mortal   int64 // causal.Row.MortalFrom of the row that was given
	index    int   // in Space.places
	savedIn  int   // the last attempt that saved it
	missing  bool  // the row was not given
	was      bool  // the key had a value
	written  bool
	replaced bool // nothing of the row that was given is left

	foundAbsent bool // a read has found the key absent, before any write
}

// KeyEvent is an event of one of several keys.
type KeyEvent struct {
	Key []byte
	Event
}

// minIndexedKeys is the number of keys from which they are indexed in a map.
const minIndexedKeys = 16

// maxKeptPlaces bounds the memory that a Space keeps for its next run.
const maxKeptPlaces = 1 << 14

// Change is a row that is to be stored.
type Change struct {
	Key   []byte
	After causal.Row
	Dots  []causal.Dot // dots of the new versions in After, in issue order
}

// Errors for commands that cannot run in this Space.
const (
	errNotGiven = "TRYAGAIN the key was not loaded when the command ran"
	errAlone    = "ERR commands that use dots and causal contexts cannot be combined with other commands"
)

// Begin resets the Space to have no rows. p describes the whole partition; its Row is not used.
func (s *Space) Begin(slot ring.Slot, p Snapshot) {
	if cap(s.places) > maxKeptPlaces {
		s.places, s.saved = nil, nil
	}
	clear(s.places)
	clear(s.missing)
	*s = Space{
		Rules: s.Rules, name: s.name[:0], slot: slot, last: p.Last, snapshot: p, places: s.places[:0],
		missing: s.missing[:0], saved: s.saved[:0], call: s.call,
	}
}

// AddRow adds a key with its row as Replica.View shows it. The key's bytes must not change while the Space is used.
func (s *Space) AddRow(key []byte, row causal.Row) {
	s.add(place{key: key, row: row, mortal: row.MortalFrom(), was: row.LiveCount(s.snapshot.Now) > 0})
}

// NeedCurrent reports whether the replica has every acknowledged write of the partition, as a command that lists keys
// requires. If not, the run is void.
func (s *Space) NeedCurrent() bool {
	s.WantsCurrent = !s.Current
	return s.Current
}

// HomeSlot returns the slot whose owners store the Space's keys.
func (s *Space) HomeSlot() ring.Slot {
	if s.slot == AnySlot {
		return ring.SlotOfDatabase(s.database)
	}
	return s.slot
}

// Enter switches to the database of a stored key, so that subsequent commands name keys as its clients do. It returns
// the key's name in that database.
func (s *Space) Enter(stored []byte) (key []byte) {
	s.database, key = ring.DatabaseOf(stored)
	return key
}

// Database returns the current database.
func (s *Space) Database() int { return s.database }

func (s *Space) add(x place) {
	x.index = len(s.places)
	s.places = append(s.places, x)
	switch n := len(s.places); {
	case n > minIndexedKeys:
		s.byKey[string(x.key)] = n - 1
	case n == minIndexedKeys:
		s.byKey = make(map[string]int, 4*n)
		for i := range s.places {
			s.byKey[string(s.places[i].key)] = i
		}
	}
}

func (s *Space) place(key []byte) *place {
	if s.byKey != nil {
		if i, ok := s.byKey[string(key)]; ok {
			return &s.places[i]
		}
		return nil
	}
	for i := range s.places {
		if bytes.Equal(s.places[i].key, key) {
			return &s.places[i]
		}
	}
	return nil
}

// Do runs a command of the table and returns its reply. args holds the arguments after the key; for a command that runs
// once per key, such as DEL, only that key's arguments. A command with Across takes all arguments after its name and
// finds its keys there.
func (s *Space) Do(code Code, key []byte, args [][]byte) Reply {
	cmd := s.Rules.command(code)
	switch {
	case code == Watch:
		return s.on(key, true, func(c *Call) { c.watch(ring.InDatabase(s.database, key)) })
	case cmd == nil:
		return Reply{Form: Error, Err: errNotHere}
	case s.refusesWrite(code):
		return failure(ErrImporting)
	case cmd.Flags&Dots != 0:
		return Reply{Form: Error, Err: errAlone}
	case cmd.Across != nil:
		defer func(outer Code) { s.code = outer }(s.code)
		s.code = code
		return cmd.Across(s, args)
	}
	s.call.Code, s.call.Args = code, args
	return s.on(key, inPlace(code, cmd), cmd.Run)
}

// On calls run on a key as if it were a single-key command, and returns its reply. It is for steps that no command
// implements. run must not use the Space.
func (s *Space) On(key []byte, run func(*Call)) Reply {
	s.call.Code, s.call.Args = s.code, nil
	return s.on(key, false, func(c *Call) {
		run(c)
		c.draft.share() // run may have kept the value
	})
}

func (s *Space) on(key []byte, inPlace bool, run func(*Call)) Reply {
	x, errText := s.find(key)
	if x == nil {
		return Reply{Form: Error, Err: errText}
	}
	c := &s.call
	c.Key, c.Rules, c.Snapshot = key, s.Rules, s.snapshot
	if x.written {
		x.row = x.row.ToEditable()
	}
	c.Row = x.row
	s.protect(x)
	c.draft = x.draft
	c.begin(inPlace)
	run(c)
	c.draft.detach(&c.Reply)
	c.eventsBefore(&x.row)
	for _, e := range c.Events {
		s.Events = append(s.Events, KeyEvent{x.key, e})
	}
	s.ReadsState = s.ReadsState || c.ReadsState && !x.replaced
	s.Conditional = s.Conditional || (c.Conditional || c.Swaps) && !x.replaced
	s.Swaps = s.Swaps || c.Swaps && !x.replaced
	x.foundAbsent = x.foundAbsent || !c.Code.Write() && !x.was && !x.written
	if len(c.Dots) > 0 {
		if x.renewal.check != NoHolderCheck {
			storeAsTTLChange(c)
		}
		finishWrite(c)
		s.grown += c.After.Bytes() - x.row.Bytes()
		s.save(x)
		x.renewal.noteWrite(c)
		x.row, x.written, x.replaced = c.After, true, x.replaced || c.Replaces
		s.overlay.noteWrite(x.key)
		s.snapshot.Last, s.snapshot.HLC = c.Dots[len(c.Dots)-1], c.Stamp
	}
	x.draft, c.draft = c.draft, stringDraft{}
	return c.Reply
}

// Has reports whether the rows of all these keys are available. A slow command calls it first, and returns at once if
// one is missing.
func (s *Space) Has(keys ...[]byte) bool {
	all := true
	for _, key := range keys {
		x, _ := s.find(key)
		all = all && x != nil
	}
	return all
}

// ErrCrossSlot is Redis's error, followed by a remedy. Nodes compare the text, so it must not change.
const ErrCrossSlot = "CROSSSLOT Keys in request don't hash to the same slot. In databases 1 to 15 all keys do: " +
	"SELECT 1, or /1 at the end of the URL"

// ErrForeignKey refuses a key of database 0 that is stored as a key of another database would be.
const ErrForeignKey = "ERR keys of database 0 cannot begin with the five-byte prefix of another database: choose " +
	"another name"

func foreign(key []byte) bool {
	db, _ := ring.DatabaseOf(key)
	return db > 0
}

// find returns the entry of a key, or nil and an error text if its row is not available.
func (s *Space) find(key []byte) (x *place, errText string) {
	if s.database > 0 {
		s.name = ring.AppendInDatabase(s.name[:0], s.database, key)
		key = s.name
	}
	x = s.place(key)
	switch {
	case x != nil && !x.missing:
		return x, ""
	case x == nil && s.database == 0 && foreign(key):
		return nil, ErrForeignKey
	case x == nil && s.slot != AnySlot && ring.SlotOf(key) != s.slot:
		return nil, ErrCrossSlot
	case x == nil:
		if s.database > 0 {
			key = bytes.Clone(key)
		}
		if s.Row != nil {
			if row, ok := s.Row(key); ok {
				s.add(place{key: key, row: row, mortal: row.MortalFrom(), was: row.LiveCount(s.snapshot.Now) > 0})
				return &s.places[len(s.places)-1], ""
			}
		}
		s.add(place{key: key, missing: true})
		s.missing = append(s.missing, key)
	}
	return nil, errNotGiven
}

// lack returns the error text for Has having reported false.
func (s *Space) lack() string {
	if len(s.missing) > 0 {
		return errNotGiven
	}
	return ErrCrossSlot
}

// Keys returns the number of keys that were touched or given.
func (s *Space) Keys() int { return len(s.places) }

// Missing returns the keys that were touched but whose rows were not given. If there are any, the run is void.
func (s *Space) Missing() [][]byte { return s.missing }

// Writes reports whether any key was written.
func (s *Space) Writes() bool {
	return slices.ContainsFunc(s.places, func(x place) bool { return x.written })
}

// Removes reports whether all writes were deletions.
func (s *Space) Removes() bool {
	keepsValue := func(x place) bool { return x.written && x.row.LiveCount(s.snapshot.Now) > 0 }
	return !slices.ContainsFunc(s.places, keepsValue)
}

// Creates reports whether none of the written keys existed before.
func (s *Space) Creates() bool {
	return !slices.ContainsFunc(s.places, func(x place) bool { return x.written && x.was })
}

// Stamp returns the newest hybrid logical clock value assigned.
func (s *Space) Stamp() uint64 { return s.snapshot.HLC }

// Changes returns what to store, in dot order. A version that was written and replaced within the Space was never
// visible and needs no dot, so the remaining versions are renumbered without gaps. Each row's vector covers the dots of
// all the rows, so a replica that receives only one of them knows that there are more; see package coord.
// The list is valid until Begin.
func (s *Space) Changes() []Change {
	if s.settled != nil {
		return s.settled
	}
	next, written := s.last, 0
	for i := range s.places {
		if s.places[i].written {
			written++
		}
	}
	list, dots := slices.Grow(s.oneChange[:0], written), s.fewDots[:0]
	for i := range s.places {
		if x := &s.places[i]; x.written {
			c := Change{Key: x.key, After: x.row}
			c.Dots, dots = c.After.Renumber(s.last, &next, dots), nil
			c.After.MarkMortal(x.mortal)
			list = append(list, c)
		}
	}
	for i := range list {
		list[i].After.Vector.Raise(next)
	}
	return list
}
