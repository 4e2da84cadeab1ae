package types

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/tally"
)

// Picture is what a coordinator holds of a key at one moment, and what it needs to write to it. Nothing in it changes
// while a command runs.
type Picture struct {
	Row   causal.Row    // as Replica.View shows it
	Now   int64         // unix ms, by the coordinator's wall clock
	HLC   uint64        // the newest hybrid logical clock value that the coordinator has given
	Last  causal.Dot    // the newest dot that it has issued in the partition: new versions get those after it
	Clock *causal.Clock // what its replica has processed
	Used  Use           // for commands that ask for it: see Code.AsksUse
}

// Rules hold for all commands of a coordinator.
type Rules struct {
	Siblings int           // VSET is refused when it would leave more live values than this
	Seal     Seal          // of contexts
	Arena    *causal.Arena // of rows that commands make, nil: none. It must not be reset while anybody has one
	Events   Events        // that anybody wants to know of
	// commands that are taken for unknown, as an earlier version of the program would; nil: none
	Lacks   func(Code) bool
	Scripts Scripts // nil: none run here

	chance chance
}

// command is the command of a code, nil when there is none here.
func (r *Rules) command(code Code) *Command {
	if r.Lacks != nil && r.Lacks(code) {
		return nil
	}
	return code.Command()
}

// Call is one command with its arguments on a picture of its key, and what came of it. It may be used again.
type Call struct {
	Code  Code
	Key   []byte
	Args  [][]byte // what the client sent behind the key
	Rules *Rules
	Picture
	Trial   bool // a write that looks will run once more, on what a quorum has, and need not be done now: see Broken
	Streams bool // the reply may be a Listing

	Reply Reply
	After causal.Row   // the row as it is to be stored, if there are Dots
	Dots  []causal.Dot // of what is new in After, in the order to be issued. None: there is nothing to write
	Stamp uint64       // of the newest version in After, if there are Dots

	Events []Event // what was done to the key, in order, of the classes that Rules name; valid until the next Run

	Looked      bool // the outcome depends on state that other replicas may have: a value, or a context's dot
	Replaces    bool // what is written replaces all that the coordinator holds
	Renews      bool // elements were written, whatever was there: see Renew
	Conditional bool // a conditional write: only one concurrent client may succeed
	Mixed       bool // a conditional chain that also overwrites a value, which cannot be undone
	Concurrent  bool // a live value that the write has not seen stays as a sibling
	// the trial ended before the command took anything from a large collection, and nothing else came of it
	Broken bool

	tally    tally.Tally    // memory of counts
	value    causal.Version // of current
	elements elements       // of the collection that is open
}

// Run runs the command. One that this program does not know answers an error.
func (c *Call) Run() {
	c.begin()
	switch cmd := c.Rules.command(c.Code); {
	case cmd != nil:
		cmd.Run(c)
		c.eventsBefore()
	case c.Code == Watch:
		c.watch()
	case c.Code == Evict && len(c.Args) == 1:
		c.evict()
	case c.Code == Drop:
		c.drop()
	case c.Code&^Writes == several:
		c.runSeveral()
	case c.Code == Fetch:
		c.fetch()
	case c.Code == Peek:
		c.peek()
	case c.Code == Visit:
		c.visit()
	case c.Code == Place && len(c.Args) > 0:
		c.place()
	case c.Code == Leave && len(c.Args) > 0:
		c.leave()
	default:
		c.fail(errNotHere)
	}
	if len(c.Dots) > 0 {
		c.keepEnding()
	}
}

// begin forgets what came of the last command.
func (c *Call) begin() {
	c.Reply, c.After, c.Dots, c.Stamp = Reply{}, causal.Row{}, c.Dots[:0], c.HLC
	c.Looked, c.Replaces, c.Renews, c.Conditional, c.Concurrent, c.Broken = false, false, false, false, false, false
	c.Events = c.Events[:0]
	c.Row, c.Mixed = c.Row.Steady(c.Now), false
}

// shown is the value that a plain read answers, nil when there is none.
func (c *Call) shown() *causal.Version {
	c.Looked = true
	return c.current()
}

// text is shown for commands on strings: what is of another type is answered, and ok is false.
func (c *Call) text() (v *causal.Version, ok bool) {
	if v = c.shown(); v != nil && v.Kind != causal.KindString {
		c.fail(errWrongType)
		return nil, false
	}
	return v, true
}

// put writes a string that replaces all that the coordinator holds. expiry is unix ms, 0: none.
func (c *Call) put(value []byte, expiry int64) {
	v := c.version(causal.KindString)
	v.Payload, v.Expiry = value, expiry
	c.replace(v)
}

// remove writes that nothing of what the coordinator holds is there any more.
func (c *Call) remove() { c.replace(c.version(causal.KindTombstone)) }

// Removes reports whether what was written is that nothing is there any more.
func (c *Call) Removes() bool {
	dead := func(v causal.Version) bool { return v.Kind != causal.KindTombstone }
	return !c.After.Large() && len(c.After.Versions) > 0 && !slices.ContainsFunc(c.After.Versions, dead)
}

// Bury writes a tombstone beside all that the row holds, for a version that was taken out of it before.
func (c *Call) Bury() {
	c.Dots = c.Dots[:0]
	c.After = c.Row.Add(c.version(causal.KindTombstone))
}

func (c *Call) replace(v causal.Version) {
	c.over(&v, c.Row.Versions)
	c.Row.ReplacedBy(&v, c.Row.Versions)
	c.After, c.Replaces = c.Rules.Arena.Overwrite(c.Row, v), true
}

// dot is the next dot to be issued.
func (c *Call) dot() causal.Dot {
	d := causal.Dot{Actor: c.Last.Actor, Seq: c.Last.Seq + uint64(len(c.Dots)) + 1}
	c.Dots = append(c.Dots, d)
	return d
}

// version begins a new version.
func (c *Call) version(k causal.Kind) causal.Version {
	d := c.dot()
	c.Stamp = max(uint64(c.Now)<<16, c.Stamp+1)
	if len(c.Dots) == 1 { // the first is later than all that there is
		for i := range c.Row.Versions {
			c.Stamp = max(c.Stamp, c.Row.Versions[i].HLC+1)
		}
		if c.Row.Elements != nil {
			c.Stamp = max(c.Stamp, c.Row.Elements.Newest()+1)
		}
	}
	return causal.Version{Dot: d, Kind: k, HLC: c.Stamp}
}

// flat lets the command see all versions of the key in one list, which costs what the key holds.
func (c *Call) flat() { c.Row = c.Row.Flat() }

func (c *Call) int(n int64)      { c.Reply = Reply{Form: Int, Int: n} }
func (c *Call) bulk(b []byte)    { c.Reply = Reply{Form: Bulk, Value: b} }
func (c *Call) fail(text string) { c.Reply = Reply{Form: Error, Err: text} }
