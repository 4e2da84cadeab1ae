package types

import (
	"slices"
	"strings"

	"shoal/internal/causal"
)

// Event is something that a command did to its key, as subscribers are told it (notify-keyspace-events): "set", "del",
// "expire".
//
// A command says so where it writes, in Redis's words and order: c.event(HashEvents, "hset"). Of a collection whose
// last element it removed it also says c.event(GenericEvents, "del"). New keys are noticed by Run.
type Event struct {
	Class Events
	Name  string
}

// Events is a set of classes of events, and of the ways to tell them.
type Events uint16

// The classes. Their letters are Redis's: see eventLetters.
const (
	GenericEvents Events = 1 << iota // of all types: del, expire, rename_from
	StringEvents
	ListEvents
	SetEvents
	HashEvents
	SortedSetEvents
	ExpiredEvents
	EvictedEvents
	StreamEvents
	ModuleEvents
	NewEvents // a key was made. It is not among AllEvents, as in Redis

	ByKey   // told on the channel __keyspace@<database>__:<key>, the message is the event
	ByEvent // told on the channel __keyevent@<database>__:<event>, the message is the key

	// no event of a key, but what a script published: the name is the channel, and the message stands for the key
	Published

	AllEvents = NewEvents - 1
)

// eventLetters are in the order in which CONFIG GET shows them.
const eventLetters = "g$lshzxetdnKE"

// ParseEvents reads the letters of notify-keyspace-events. Redis's m, for reads that find nothing, is not known.
func ParseEvents(letters string) (e Events, ok bool) {
	for _, ch := range []byte(letters) {
		i := strings.IndexByte(eventLetters, ch)
		switch {
		case ch == 'A':
			e |= AllEvents
		case i < 0:
			return 0, false
		default:
			e |= 1 << i
		}
	}
	return e, true
}

// String is the letters of the set.
func (e Events) String() string {
	var b []byte
	if e&AllEvents == AllEvents {
		b = append(b, 'A')
		e &= ByKey | ByEvent
	}
	for i := range len(eventLetters) {
		if e&(1<<i) != 0 {
			b = append(b, eventLetters[i])
		}
	}
	return string(b)
}

// event tells what is being done to the key, if anybody wants to know.
func (c *Call) event(class Events, name string) {
	if c.Rules.Events&class != 0 {
		c.Events = append(c.Events, Event{class, name})
	}
}

// expiryTold is how long after its end a key is told to have expired by whoever reaps it, ms. It is the margin that
// repair has for clocks.
const expiryTold = 1000

// eventsBefore puts before the events that the key had expired, which nobody can tell later, and that it was made.
func (c *Call) eventsBefore() {
	if c.Rules.Events&(NewEvents|ExpiredEvents) == 0 || len(c.Dots) == 0 {
		return
	}
	if c.Row.Shown(c.Now) != nil || c.After.Shown(c.Now) == nil {
		return
	}
	var before []Event
	ended := func(v causal.Version) bool {
		return v.Expiry > c.Now-expiryTold && !(v.Mortal && v.Kind == causal.KindTombstone)
	}
	if c.Rules.Events&ExpiredEvents != 0 && slices.ContainsFunc(c.Row.Outline().Versions, ended) {
		before = append(before, Event{ExpiredEvents, "expired"})
	}
	if c.Rules.Events&NewEvents != 0 {
		before = append(before, Event{NewEvents, "new"})
	}
	c.Events = slices.Insert(c.Events, 0, before...)
}
