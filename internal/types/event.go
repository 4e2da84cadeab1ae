package types

import (
	"slices"
	"strings"

	"shoal/internal/causal"
)

// Event is a keyspace notification (notify-keyspace-events), such as "set", "del" or "expire".
//
// A command emits events where it writes, with Redis's names and in Redis's order: c.event(HashEvents, "hset"). If it
// removes the last element of a collection, it also calls c.event(GenericEvents, "del"). Run emits the event for a new
// key.
type Event struct {
	Class Events
	Name  string
}

// Events is a set of event classes and of the channels on which they are published.
type Events uint16

// The classes. Their letters are Redis's: see eventLetters.
const (
	GenericEvents Events = 1 << iota // for all types: del, expire, rename_from
	StringEvents
	ListEvents
	SetEvents
	HashEvents
	SortedSetEvents
	ExpiredEvents
	EvictedEvents
	StreamEvents
	ModuleEvents
	NewEvents // a key was created; not part of AllEvents, as in Redis

	ByKey   // published on __keyspace@<database>__:<key>; the message is the event
	ByEvent // published on __keyevent@<database>__:<event>; the message is the key

	// not a key event but a message that a script published: the name is the channel, and the key holds the message
	Published
	PublishedToShard // the same for SPUBLISH

	AllEvents = NewEvents - 1
)

// eventLetters are in the order in which CONFIG GET shows them.
const eventLetters = "g$lshzxetdnKE"

// ParseEvents parses the letters of notify-keyspace-events. Redis's m, for key misses, is not supported.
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

// String returns the letters of the set.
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

// recreatingEvents are those of the commands that, in Redis, delete their target and then create it.
var recreatingEvents = []string{"rename_to", "copy_to", "restore"}

// event emits an event for the key, if its class is enabled.
func (c *Call) event(class Events, name string) {
	c.recreates = c.recreates || class == GenericEvents && slices.Contains(recreatingEvents, name)
	if c.Rules.Events&class != 0 {
		c.Events = append(c.Events, Event{class, name})
	}
}

// eventsBefore prepends "expired", if the write replaces an expired value that the garbage collector has not reported,
// and "new", if the write created the key. A hash whose fields have all expired is reported as Reclaim would.
func (c *Call) eventsBefore(stored *causal.Row) {
	if c.Rules.Events&(NewEvents|ExpiredEvents|HashEvents) == 0 || len(c.Dots) == 0 {
		return
	}
	if c.Row.Visible(c.Now) != nil {
		if c.recreates && c.Rules.Events&NewEvents != 0 {
			c.Events = slices.Insert(c.Events, 0, Event{NewEvents, "new"})
		}
		return
	}
	own := len(c.Events)
	if (*stored).Deadlines().AllBy(c.Now) {
		c.event(HashEvents, "hexpired")
		c.event(GenericEvents, "del")
	}
	before := slices.Clone(c.Events[own:])
	c.Events = c.Events[:own]
	at := c.Row.ExpiresAt()
	if c.Rules.Events&ExpiredEvents != 0 && at > c.ExpiryReported && c.After.ExpiresAt() != at {
		before = append(before, Event{ExpiredEvents, "expired"})
	}
	if c.Rules.Events&NewEvents != 0 && c.After.Visible(c.Now) != nil {
		before = append(before, Event{NewEvents, "new"})
	}
	c.Events = slices.Insert(c.Events, 0, before...)
}
