package runner

import (
	"shoal/internal/carve"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Config holds the settings that are the same in both modes.
type Config struct {
	MaxRow    int // bytes that a key's siblings may total; 0: no limit. See Runner.TooLarge
	HeavyFrom causal.HeavyFrom
	PatchFrom int           // bytes from which a string is changed in place; 0: causal.LargeString
	Scripts   types.Scripts // nil: scripts do not run
	// Miscounts, if set, reports whether corruption has made a partition's counts of keys wrong.
	Miscounts func(p ring.Partition) bool
	// Fits, if set, reports whether this node's disk has room for that many more bytes.
	Fits func(bytes int) bool
	// Claim, if set, reports whether this node and enough other owners have room for a write. It keeps this node's.
	Claim func(Claim) bool
	// Panicked is called on the panicking stack when a command panics; the command then returns an error. If it is
	// nil, the panic propagates.
	Panicked func(code types.Code, cause any)
}

// Miscounted reports whether a partition's keys must not be counted.
func (c *Config) Miscounted(p ring.Partition) bool { return c.Miscounts != nil && c.Miscounts(p) }

// HasRoomFor reports whether this node's disk can take that many more bytes.
func (c *Config) HasRoomFor(bytes int) bool { return c.Fits == nil || c.Fits(bytes) }

// Runner evaluates one operation at a time, and reuses its memory for the next. It is not safe for concurrent use.
type Runner struct {
	Rules *types.Rules
	Uses  Uses        // nil: usage is not tracked
	Space types.Space // the outcome of RunGroup, or of an adopted LongRun

	cfg    *Config
	owners int // of a partition
	call   types.Call
}

// New returns a Runner without a ring map. rules has what is particular to the mode.
func New(cfg *Config, rules types.Rules) Runner {
	// The arena is never reset, because a store may keep rows.
	rules.Arena, rules.Scripts, rules.LargeString = new(causal.Arena), cfg.Scripts, cfg.PatchFrom
	rules.Bytes, rules.KeyBytes = new(carve.Bytes), cfg.MaxRow
	r := Runner{Rules: &rules, cfg: cfg, owners: 1}
	r.DropRows()
	return r
}

// Install takes what commands need from a ring map.
func (r *Runner) Install(m *ring.Map) {
	r.Rules.Signer = types.ContextSigner{OriginID: m.OriginID[:], Secret: m.ContextKey[:]}
	r.Rules.Level, r.Rules.Imports = m.Level(), m.Imports()
	r.owners = max(1, m.N)
	r.Rules.KeyBytes = r.cfg.MaxRow / r.owners
}

// Run evaluates an operation on one key, whose row is in the snapshot and is stored at ref. The call is valid until the
// next Run. If the reply is an error of the Runner's own, the call has no dots.
func (r *Runner) Run(op *wire.Op, ref wire.Ref, snapshot *types.Snapshot) *types.Call {
	c := &r.call
	c.Code, c.Key, c.Args, c.Streams = op.Code, op.Key, op.Args, op.Streams
	c.Snapshot = *snapshot
	if r.Uses != nil && op.Code.ReadsUse() {
		c.Used = r.Uses.Of(ref)
	}
	contain(r.cfg.Panicked, op.Code, c.Run, func(errText string) {
		*c = types.Call{Rules: c.Rules, Snapshot: c.Snapshot, Reply: types.Reply{Form: types.Error, Err: errText}}
	})
	if len(c.Dots) == 0 {
		return c
	}
	change := types.Change{Key: op.Key, After: c.After, Dots: c.Dots}
	if text := r.keyTooLarge(&change, func([]byte) causal.Row { return snapshot.Row }); text != "" {
		c.Reply, c.Dots = types.Reply{Form: types.Error, Err: text}, c.Dots[:0]
	}
	return c
}

// BeginGroup prepares Space for an operation on several keys of a slot. The caller gives it its rows and its keyspace,
// and then calls RunGroup.
func (r *Runner) BeginGroup(slot ring.Slot, snapshot types.Snapshot) *types.Space {
	r.Space.Begin(slot, snapshot)
	r.Space.HeavyFrom = r.cfg.HeavyFrom
	return &r.Space
}

// RunGroup evaluates an operation on Space. The caller checks its changes with TooLarge before it stores them.
func (r *Runner) RunGroup(op *wire.Op) {
	contain(r.cfg.Panicked, op.Code, func() { r.Space.Run(op.Code, op.Key, op.Args) }, r.Space.Abandon)
}

// DropRows forgets the rows of the last commands. A large one would keep its disk space after its deletion, and the
// arena's current chunk would keep the buffers of their requests.
func (r *Runner) DropRows() {
	*r.Rules.Arena = causal.Arena{}
	r.call, r.Space = types.Call{Rules: r.Rules}, types.Space{Rules: r.Rules}
}
