package types

import (
	"slices"

	"shoal/internal/carve"
	"shoal/internal/causal"
	"shoal/internal/tally"
	"shoal/ring"
)

// Snapshot is the state of a key at its coordinator, with everything needed to write to the key. It does not change
// while a command runs.
type Snapshot struct {
	Row   causal.Row    // as returned by Replica.View
	Now   int64         // unix ms; what expires by then has expired. It is Wall, except for the importer
	HLC   uint64        // the newest hybrid logical clock value that the coordinator has issued
	Last  causal.Dot    // the newest dot that it has issued in the partition; new versions continue from it
	Clock *causal.Clock // the dots that its replica has processed
	Lane  Lane          // the stream IDs that it may generate
	Used  Use           // access statistics, for commands that need them; see Code.ReadsUse

	Sealed  causal.Actor // the horizon of Clock: the row reflects every write of the actors below it
	Horizon causal.Actor // a horizon up to Sealed, below which writes may fold what they keep for each actor

	Flushed causal.Vector // what the first write of a key must cover: see causal.Replica.UnstableFlushes

	Ticket func(key []byte) uint64 // Absences.Ticket of the coordinator; only Watch and Group.Unless need it
	// Adoptions counts the times that the replica has learned of dots without their keys; it too is only for those.
	Adoptions uint64

	ExpiryReported int64 // unix ms; the garbage collector has reported the partition's keys that expired by then

	behind int64 // ms from Now to Wall; 0 for every client but the importer
}

// Rules is the configuration shared by all commands of a coordinator.
type Rules struct {
	Siblings int           // VSET is refused when it would leave more live values than this
	Signer   ContextSigner // seals the contexts that clients receive
	Arena    *causal.Arena // allocates the rows that commands build; may be nil. Do not reset it while one is in use
	Bytes    *carve.Bytes  // allocates their short payloads; may be nil
	Events   Events        // the event classes to report
	Level    ring.Level    // of the ring map; commands write no stored form of a higher level
	Strong   bool          // the keys are those of a strong database, and must get no siblings
	// Imports is the databases under import, to which only the importer writes.
	Imports ring.DatabaseSet
	// LargeString is the length from which strings are changed in place; 0: causal.LargeString.
	LargeString int
	// KeyBytes is the most that the values of one key may total; 0: no limit.
	KeyBytes int
	// Lacks reports commands to treat as unknown, to imitate an earlier version. It may be nil.
	Lacks   func(Code) bool
	Scripts Scripts // nil if scripts cannot run here

	randomSource randomSource
}

// command returns the command with this code, or nil if it is unknown here.
func (r *Rules) command(code Code) *Command {
	if r.Lacks != nil && r.Lacks(code) {
		return nil
	}
	return code.Command()
}

// Call is one execution of a command on a snapshot of its key: the inputs, followed by the results. It may be reused.
type Call struct {
	Code  Code
	Key   []byte
	Args  [][]byte // the arguments after the key
	Rules *Rules
	Snapshot

	Streams bool // the reply may be a Listing

	Reply Reply
	After causal.Row   // the row to store, if there are Dots
	Dots  []causal.Dot // dots of the new versions in After, in issue order; empty if there is nothing to write
	Stamp uint64       // HLC of the newest version in After, if there are Dots

	Events []Event // keyspace events of the classes in Rules, in order; valid until the next Run

	ReadsState  bool // the outcome depends on state that other replicas may have: a value, or a context's dot
	Replaces    bool // the write replaces all versions that the coordinator holds
	Renews      bool // elements were written regardless of the previous state; see Renew
	Conditional bool // a conditional write: only one concurrent client may succeed
	Swaps       bool // a compare-and-swap: a conditional write that needs a majority and is stored after its vote
	Mixed       bool // a conditional chain that also overwrites a value, which cannot be undone
	Concurrent  bool // a live value that the write has not seen stays as a sibling

	recreates bool // the key counts as new even if it existed; see recreatingEvents

	tally    tally.Tally    // scratch space for counters
	value    causal.Version // backs the result of current
	elements elements       // the open collection
	draft    stringDraft    // passed on between the commands of one operation on a key
	chain    chainState     // empty unless the command is part of a chain
}

// Run executes the command. An unknown command gets an error reply.
func (c *Call) Run() {
	c.run()
	c.draft = stringDraft{}
}

// run is Run for a command that may be followed by others of the same operation.
func (c *Call) run() {
	cmd, stored := c.Rules.command(c.Code), c.Row
	c.begin(c.Row.Text != nil && inPlace(c.Code, cmd))
	switch {
	case refusesWrite(c):
		c.fail(ErrImporting)
	case cmd != nil:
		cmd.Run(c)
		c.eventsBefore(&stored)
	case c.Code == Watch:
		c.watch(c.Key)
	case c.Code == Evict && len(c.Args) == 1:
		c.evict()
	case c.Code == Reclaim && len(c.Args) == 1:
		reclaim(c, stored)
	case c.Code == ClearEviction && len(c.Args) == 1:
		clearEviction(c, stored)
	case c.Code == EndCounter && len(c.Args) == 1:
		endCounter(c, stored)
	case c.Code == EndCollection && len(c.Args) == 1:
		endCollection(c, stored)
	case c.Code == Drop:
		c.drop()
	case c.Code&^Writes == chainCode:
		c.runChain()
	case c.Code == Fetch:
		c.fetch()
	case c.Code == Peek:
		c.peek()
	case c.Code == Visit:
		c.visit()
	case c.Code == Place && len(c.Args) > 0:
		c.place()
		c.eventsBefore(&stored)
	case c.Code == Leave && len(c.Args) > 0:
		c.leave()
	default:
		c.fail(errNotHere)
	}
	if len(c.Dots) > 0 {
		finishWrite(c)
	}
}

// finishWrite runs after every write. It adds to After what does not depend on the command.
func finishWrite(c *Call) {
	// An eviction and EndCollection need nothing of the earlier generation, and ClearEviction leaves the rest of the
	// row as it is.
	if c.Code == Evict && c.After.HasEviction() || c.Code == EndCollection || c.Code == ClearEviction {
		return
	}
	flagReplacements(c)
	c.keepTTLVersion()
	keepEvictions(c)
	if c.Flushed != nil && c.Row.Empty() {
		c.After.Vector = c.After.Vector.Join(c.Flushed)
	}
}

// inPlace reports whether an operation has the InPlace property. cmd is its command, or nil if it is not in the table.
func inPlace(code Code, cmd *Command) bool {
	if cmd != nil {
		return cmd.Flags&InPlace != 0
	}
	return code == Watch || code == Evict || code == Drop || code&^Writes == chainCode
}

// begin clears the results of the previous command. Unless inPlace is set, it flattens a large string.
func (c *Call) begin(inPlace bool) {
	if c.Row.Text != nil && !inPlace {
		c.flat()
	}
	c.Reply, c.After, c.Dots, c.Stamp = Reply{}, causal.Row{}, c.Dots[:0], c.HLC
	c.ReadsState, c.Replaces, c.Renews, c.Conditional, c.Concurrent = false, false, false, false, false
	c.Events, c.recreates = c.Events[:0], false
	c.Row, c.Mixed, c.Swaps = c.Row.ReadableAt(c.Now), false, false
}

// shown returns the value that a plain read sees, or nil if there is none. It sets ReadsState.
func (c *Call) shown() *causal.Version {
	c.ReadsState = true
	return c.current()
}

// shownString is shown for string commands. If the key has another type, it replies WRONGTYPE and ok is false.
func shownString(c *Call) (v *causal.Version, ok bool) {
	if v = c.shown(); v != nil && v.Kind != causal.KindString {
		c.fail(errWrongType)
		return nil, false
	}
	return v, true
}

// text is shownString for a command that reads the whole string from the version's payload.
func (c *Call) text() (v *causal.Version, ok bool) {
	if v, ok = shownString(c); v != nil && c.Row.Text != nil {
		c.value = *v
		c.value.Payload = c.Row.Text.Slice(0, c.Row.Text.Len())
		return &c.value, true
	}
	return v, ok
}

// put writes a string that replaces all versions that the coordinator holds. expiry is in unix ms; 0 means no TTL.
func (c *Call) put(value []byte, expiry int64) {
	v := c.version(causal.KindString)
	v.Payload, v.Expiry = value, expiry
	c.replace(v)
}

// remove writes a tombstone that replaces all versions that the coordinator holds.
func (c *Call) remove() { c.replace(c.version(causal.KindTombstone)) }

// Removes reports whether the write leaves only tombstones.
func (c *Call) Removes() bool {
	dead := func(v causal.Version) bool { return v.Kind != causal.KindTombstone }
	return !c.After.Large() && len(c.After.Versions) > 0 && !slices.ContainsFunc(c.After.Versions, dead)
}

// AddTombstone adds a tombstone as a sibling of the row's versions, for a version that was removed from the row
// earlier.
func (c *Call) AddTombstone() {
	c.Dots = c.Dots[:0]
	c.After = c.Row.Add(c.version(causal.KindTombstone))
}

func (c *Call) replace(v causal.Version) {
	c.over(&v, c.Row.Versions)
	c.Row.ReplacedBy(&v, c.Row.Versions)
	c.After, c.Replaces = c.Rules.Arena.Overwrite(c.Row, v), true
}

// dot allocates the next dot and appends it to Dots.
func (c *Call) dot() causal.Dot {
	d := causal.Dot{Actor: c.Last.Actor, Seq: c.Last.Seq + uint64(len(c.Dots)) + 1}
	c.Dots = append(c.Dots, d)
	return d
}

// version returns a new version of a kind, with the next dot and timestamp.
func (c *Call) version(k causal.Kind) causal.Version {
	d := c.dot()
	c.Stamp = max(uint64(c.Wall())<<16, c.Stamp+1)
	if len(c.Dots) == 1 { // the first must be newer than every existing version
		for i := range c.Row.Versions {
			c.Stamp = max(c.Stamp, c.Row.Versions[i].HLC+1)
		}
		if c.Row.Elements != nil {
			c.Stamp = max(c.Stamp, c.Row.Elements.Newest()+1)
		}
	}
	return causal.Version{Dot: d, Kind: k, HLC: c.Stamp}
}

// flat converts the row to a single list of versions. The cost is proportional to the size of the key's value.
func (c *Call) flat() { c.Row = c.Row.Flat() }

func (c *Call) int(n int64)      { c.Reply = Reply{Form: Int, Int: n} }
func (c *Call) bulk(b []byte)    { c.Reply = Reply{Form: Bulk, Value: b} }
func (c *Call) fail(text string) { c.Reply = Reply{Form: Error, Err: text} }
