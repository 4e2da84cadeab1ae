package sim

import (
	"slices"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// commands is the workload that runs every command of package types, with valid arguments, on keys of one slot. Under
// faults the oracle checks every version that the commands write. Without faults there is one client, and each reply
// must also equal the reply of the same command on a single, unreplicated copy of the keys.
type commands struct {
	w         *World
	focus     []*types.Command // the commands of one data type
	fill      *types.Command   // adds data of that type
	dump      []byte           // the last reply of DUMP
	entry     string           // the ID of the stream entry that XREADGROUP returned last
	reference *singleCopy      // nil unless there is exactly one correct reply to each command
	stale     string           // a key that the reference cannot predict, and that is deleted next
}

// dataType lists the keys that the commands of one group use, and the command that adds data to them.
type dataType struct {
	group, fill string
	keys        []string
}

// dataTypes has an entry for each group of the command table.
var dataTypes = []dataType{
	{"string", "set", []string{"{c}text", "{c}number"}},
	{"bitmap", "setbit", []string{"{c}bits1", "{c}bits2"}},
	{"hyperloglog", "pfadd", []string{"{c}hll1", "{c}hll2"}},
	{"hash", "hset", []string{"{c}hash"}},
	{"set", "sadd", []string{"{c}set1", "{c}set2"}},
	{"sorted-set", "zadd", []string{"{c}zset1", "{c}zset2"}},
	{"geo", "geoadd", []string{"{c}geo1", "{c}geo2"}},
	{"list", "rpush", []string{"{c}list1", "{c}list2"}},
	{"stream", "xadd", []string{"{c}stream"}},
	{"scripting", "set", []string{"{c}text"}},
	{"siblings", "set", []string{"{c}text"}},
	{"generic", "rpush", []string{"{c}any1", "{c}any2"}},
}

// resolvedByServer lists the commands that never reach a coordinator: the RESP server turns them into EVAL.
var resolvedByServer = []string{"evalsha", "evalsha_ro"}

func shapeCommands(c *Config, r *random) bool {
	c.jumps, c.load = 0, min(c.load, 2500)
	if !c.faults {
		c.clients, c.latency = 1, min(c.latency, 4)
	}
	return !c.force && (!c.faults || r.percent(25))
}

func startCommands(w *World) workload {
	t := dataTypes[w.seed%uint64(len(dataTypes))]
	w.keys, w.cfg.contexts = t.keys, t.group == "siblings"
	s := &commands{w: w, fill: types.Named(t.fill).Command()}
	for _, cmd := range types.Commands {
		if cmd.Help.Group == t.group && !slices.Contains(resolvedByServer, cmd.Name) {
			s.focus = append(s.focus, cmd)
		}
	}
	if !w.cfg.faults && !w.cfg.fulls && !w.cfg.contexts { // dots and contexts are the coordinators' own
		s.reference = &singleCopy{
			rows: map[string]causal.Row{}, replica: causal.Replica{ActorID: 1},
			space: types.Space{Rules: &types.Rules{Scripts: w.newScripts(nil), Level: w.cfg.firstLevel(0)}},
		}
	}
	return s
}

func (s *commands) draw(c *client) []*operation {
	w := s.w
	if s.stale != "" {
		return []*operation{w.newCommand("del", s.stale)}
	}
	cmd := s.focus[w.rand.below(len(s.focus))]
	switch x := w.rand.below(100); {
	case x < 20:
		cmd = s.fill
	case x < 23:
		cmd = types.Named("del").Command()
	}
	if cmd.Code == opVGet || cmd.Code == opVSet || cmd.Code == opVDel { // the oracle tracks what contexts have seen
		op := w.newOp(cmd.Code, w.keys[0])
		if h := w.pick(c, op.key); h != nil && cmd.Code != opVGet {
			op.context, op.seen = h.bytes, slices.Clone(h.seen)
		}
		return []*operation{op}
	}
	words := (&arguments{cmd: cmd, r: w.rand, keys: w.keys, id: len(w.ops), dump: s.dump, entry: s.entry}).build()
	return []*operation{w.newCommand(cmd.Name, words...)}
}

func (s *commands) ended(op *operation) {
	cmd := op.code.Command()
	if op.client == nil {
		return
	}
	if op.status == wire.OK && (!op.code.Write() || len(op.facts) > 0) {
		s.w.succeeded = append(s.w.succeeded, cmd)
	}
	if cmd.Name == "dump" && op.result.Found() {
		s.dump = slices.Clone(op.result.Value)
	}
	if cmd.Name == "xreadgroup" && op.status == wire.OK {
		if lines := linesOf(&op.result); len(lines) > 1 {
			s.entry = lines[1] // after the key
		}
	}
	if s.reference == nil {
		return
	}
	if op.status != wire.OK && op.status != wire.Failed {
		s.w.fail("error without a fault: op %d %s was answered with status %d", op.id, cmd.Name, op.status)
		return
	}
	if cmd.Flags&types.Dots != 0 || op.code.ReadsUse() { // only a coordinator can run these
		s.stale = op.key
		return
	}
	got, want := reply(&op.result), s.reference.run(op, s.w.now+epochMs)
	if op.status == wire.Failed {
		got.Form = types.Error
	}
	if s.stale != "" { // this is the DEL
		s.stale = ""
		return
	}
	if cmd.Flags&types.Random != 0 && op.code.Write() {
		s.stale = op.key
	}
	varies := cmd.Flags&types.Random != 0 || slices.Contains(variableReplies, cmd.Name)
	if varies && got.Form == want.Form && got.Err == want.Err {
		return
	}
	if !same(got, want) && !sameInAnyOrder(cmd, got, want) {
		s.w.fail("not Redis: op %d %s %q answers %d %d %q %s instead of %d %d %q %s", op.id, cmd.Name, op.args,
			got.Form, got.Int, got.Value, got.Err, want.Form, want.Int, want.Value, want.Err)
	}
}

// variableReplies lists the commands whose replies contain idle times or the size of a row.
var variableReplies = []string{"xpending", "xinfo|consumers", "xinfo|stream", "memory|usage"}

// sameInAnyOrder compares the replies of a command that does not define the order of its elements.
func sameInAnyOrder(cmd *types.Command, a, b types.Reply) bool {
	sorted := func(r types.Reply) []string {
		return slices.Sorted(strings.SplitSeq(string(r.Value), "\r\n"))
	}
	unordered := slices.Contains(cmd.Help.Tips, "nondeterministic_output_order")
	return unordered && a.Form == b.Form && slices.Equal(sorted(a), sorted(b))
}

func (s *commands) settled() {}

// singleCopy runs commands on one copy of the keys, without replication.
type singleCopy struct {
	rows    map[string]causal.Row
	replica causal.Replica
	space   types.Space
}

func (c *singleCopy) run(op *operation, now int64) types.Reply {
	x, s := op.wire(now, false), &c.space
	s.Begin(ring.SlotOf(x.Key), types.Snapshot{
		Now: now, HLC: s.Stamp(), Last: causal.Dot{Actor: 1, Seq: c.replica.Seq}, Clock: &c.replica.Clock,
	})
	s.Row = func(key []byte) (causal.Row, bool) { return c.rows[string(key)], true }
	s.Run(x.Code, x.Key, x.Args)
	for _, change := range s.Changes() {
		c.replica.Seq += uint64(len(change.Dots))
		c.replica.Mark(change.Dots)
		c.rows[string(change.Key)] = change.After.Flat()
	}
	return s.Reply
}

// accessCounts is the runner.Uses of a node. It has a frequency for the keys for which RESTORE has set one.
type accessCounts map[string]types.Use

func (a accessCounts) Of(ref wire.Ref) types.Use     { return a[string(ref.Key)] }
func (a accessCounts) Set(ref wire.Ref, u types.Use) { a[string(ref.Key)] = u }
func (a accessCounts) Overlook(bool)                 {}
