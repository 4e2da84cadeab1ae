package types

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Space is keys of one slot on which commands run one after the other, each on the outcome of those before it. Nothing
// is written before the end; then Changes says what is to be stored, all of it or none.
//
// What runs may touch any key of the slot, also one that it computes. If the Space was not given that key's row,
// Missing names the key and what ran is void: Begin again, Give it the row, too, and run the same once more. Whoever
// has the rows at hand sets Row, and is asked for them instead.
//
// Keys are stored under other names than their clients know (see ring.InDatabase). Whoever makes a Space has the stored
// ones. What runs has those of its clients, for the database that it has entered, and so has what it answers.
type Space struct {
	Rules *Rules

	Reply       Reply // see Run
	Looked      bool  // what was done or answered depends on what others may hold
	Conditional bool  // only one client may be told that this was done
	Compares    bool  // it was done because keys were as a client had seen them

	Events []KeyEvent // what was done to keys, in order; see Call.Events

	// Row answers the row of a stored key that is touched and was not given, as Replica.View shows it. The key's bytes
	// stay as they are. false: it is Missing. Nil: all are.
	Row func(key []byte) (causal.Row, bool)

	Searches bool // it will run once more: what takes its time may end when it has touched the keys that it knows of
	Skipped  bool // something did, so that only Missing counts

	scripted bool // a script runs
	database int
	name     []byte // of the key that is looked for, as it is stored

	slot    ring.Slot
	last    causal.Dot // the newest dot issued before it all began
	picture Picture    // for the next command; its Row is not used
	places  []place
	byKey   map[string]int // of places, when they are many
	missing [][]byte
	code    Code // of what runs
	call    Call
}

// place is a key and its row.
type place struct {
	key      []byte
	row      causal.Row // as it is now. Dots behind Space.last are provisional: see Changes
	asked    causal.Row // what Row answered
	missing  bool       // the row was not given
	was      bool       // the key had a value
	written  bool
	replaced bool // nothing of the row that was given is left
}

// KeyEvent is an event of one of several keys.
type KeyEvent struct {
	Key []byte
	Event
}

// manyPlaces is from how many keys on they are looked up by a hash.
const manyPlaces = 16

// Change is a row that is to be stored.
type Change struct {
	Key   []byte
	After causal.Row
	Dots  []causal.Dot // of what is new in After, in the order to be issued
}

// What is answered when a command touches a key that it cannot have.
const (
	errNotGiven = "TRYAGAIN the key was not loaded when the command ran"
	errAlone    = "ERR commands that use dots and causal contexts cannot be combined with other commands"
)

// Begin makes a Space without rows. The picture is that of the whole partition, and its Row is not used.
func (s *Space) Begin(slot ring.Slot, p Picture) {
	clear(s.places)
	clear(s.missing)
	*s = Space{
		Rules: s.Rules, name: s.name[:0], slot: slot, last: p.Last, picture: p, places: s.places[:0],
		missing: s.missing[:0], call: s.call,
	}
}

// Give adds a key with its row as Replica.View shows it. The key's bytes must not change while the Space is used.
func (s *Space) Give(key []byte, row causal.Row) {
	s.add(place{key: key, row: row, was: row.LiveCount(s.picture.Now) > 0})
}

// Slot is that of all its keys.
func (s *Space) Slot() ring.Slot { return s.slot }

// Enter lets what runs from now on name keys as clients of the database do in which a stored key is. It answers that
// key's name there.
func (s *Space) Enter(stored []byte) (key []byte) {
	s.database, key = ring.DatabaseOf(stored)
	return key
}

// Select enters a database until the next operation begins. As its keys are of another slot, they cannot be had.
func (s *Space) Select(db int) { s.database = db }

// Database is the one that was entered.
func (s *Space) Database() int { return s.database }

func (s *Space) add(x place) {
	s.places = append(s.places, x)
	switch n := len(s.places); {
	case n > manyPlaces:
		s.byKey[string(x.key)] = n - 1
	case n == manyPlaces:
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

// Do runs a command of the table and answers its reply. args are what stands behind the key; of a command that runs
// once for each of its keys, such as DEL, that is one key's part. One whose row has Across takes all that stands behind
// its name, and finds its keys there.
func (s *Space) Do(code Code, key []byte, args [][]byte) Reply {
	cmd := s.Rules.command(code)
	switch {
	case code == Watch:
		return s.on(key, (*Call).watch)
	case cmd == nil:
		return Reply{Form: Error, Err: errNotHere}
	case cmd.Flags&Dots != 0:
		return Reply{Form: Error, Err: errAlone}
	case cmd.Across != nil:
		defer func(outer Code) { s.code = outer }(s.code)
		s.code = code
		return cmd.Across(s, args)
	}
	s.call.Code, s.call.Args = code, args
	return s.on(key, cmd.Run)
}

// On lets run do to a key what a command of one key may do to it, and answers the reply that run made. It is for what
// no command does; run must not use the Space.
func (s *Space) On(key []byte, run func(*Call)) Reply {
	s.call.Code, s.call.Args = s.code, nil
	return s.on(key, run)
}

func (s *Space) on(key []byte, run func(*Call)) Reply {
	x, errText := s.find(key)
	if x == nil {
		return Reply{Form: Error, Err: errText}
	}
	c := &s.call
	c.Key, c.Rules, c.Picture = key, s.Rules, s.picture
	c.Row = x.row
	c.begin()
	run(c)
	c.eventsBefore()
	for _, e := range c.Events {
		s.Events = append(s.Events, KeyEvent{x.key, e})
	}
	s.Looked = s.Looked || c.Looked && !x.replaced
	s.Conditional = s.Conditional || c.Conditional && !x.replaced
	if len(c.Dots) > 0 {
		c.keepEnding()
		x.row, x.written, x.replaced = c.After, true, x.replaced || c.Replaces
		s.picture.Last, s.picture.HLC = c.Dots[len(c.Dots)-1], c.Stamp
	}
	return c.Reply
}

// Has reports whether the rows of all these keys were given. What takes its time asks before it begins, and ends at
// once if one is missing.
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

// find is the place of a key, nil and why when its row is not there.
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
	case x == nil && s.slot != anySlot && ring.SlotOf(key) != s.slot:
		return nil, ErrCrossSlot
	case x == nil:
		if s.database > 0 {
			key = bytes.Clone(key)
		}
		if s.Row != nil {
			if row, ok := s.Row(key); ok {
				s.add(place{key: key, row: row, asked: row, was: row.LiveCount(s.picture.Now) > 0})
				return &s.places[len(s.places)-1], ""
			}
		}
		s.add(place{key: key, missing: true})
		s.missing = append(s.missing, key)
	}
	return nil, errNotGiven
}

// lack says why Has reported false.
func (s *Space) lack() string {
	if len(s.missing) > 0 {
		return errNotGiven
	}
	return ErrCrossSlot
}

// Keys is how many have been touched or given.
func (s *Space) Keys() int { return len(s.places) }

// Missing is the keys that were touched and whose rows were not given. Unless there are none, nothing that ran counts.
func (s *Space) Missing() [][]byte { return s.missing }

// Removes reports whether all that was written is that keys are not there any more.
func (s *Space) Removes() bool {
	return !slices.ContainsFunc(s.places, func(x place) bool { return x.written && x.row.LiveCount(s.picture.Now) > 0 })
}

// Creates reports whether nothing was there where something was written.
func (s *Space) Creates() bool {
	return !slices.ContainsFunc(s.places, func(x place) bool { return x.written && x.was })
}

// Stamp is the newest hybrid logical clock value given.
func (s *Space) Stamp() uint64 { return s.picture.HLC }

// Changes is what is to be stored, in the order of dots. What was written and replaced within the Space nobody has
// seen, so that it needs no dot: the versions that are left get the next ones without a gap. The vector of each row
// names the dots of all of them, so that whoever is told one row alone knows that there is more: see coord/parts.go.
func (s *Space) Changes() (list []Change) {
	next := s.last
	for i := range s.places {
		if x := &s.places[i]; x.written {
			c := Change{Key: x.key, After: x.row}
			c.Dots = c.After.Renumber(s.last, &next, nil)
			list = append(list, c)
		}
	}
	for i := range list {
		list[i].After.Vector.Raise(next)
	}
	return list
}
