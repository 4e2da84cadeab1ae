package sim

import (
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// patchFrom is the length from which strings are changed by patches; 0 is the default, which no value here reaches.
func (c *Config) patchFrom() int {
	if c.grown {
		return 1
	}
	return 0
}

// withText returns a row as the engine holds it after a patch. Half of the rows stay flat, as after a restart.
func withText(row causal.Row) causal.Row {
	text, ok := row.EditText(1)
	if !ok || row.Versions[0].Dot.Seq%2 == 0 {
		return row
	}
	v := row.Versions[0]
	v.Payload = v.CountsPrefix()
	out := causal.Row{Versions: []causal.Version{v}, Vector: row.Vector}
	out.SetText(text, row)
	return out.Settled()
}

// rebasePatch plants PatchOnWrongBase: a patch is applied to whatever string the replica holds.
func (n *node) rebasePatch(msg *wire.Message) {
	r := n.disk.live[msg.Partition]
	if r == nil || msg.Kind != wire.MsgWrite {
		return
	}
	if own := r.rows[string(msg.Key)].Versions; len(own) == 1 {
		d := *msg.Row.Delta
		d.From, msg.Row.Delta = causal.Vector{own[0].Dot}, &d
	}
}

// patching is the workload of strings that change in place. The oracle checks that every replica rebuilds the value
// that the coordinator wrote. Clients only append to the key "log" and change its TTL, so it must never hold an entry
// twice, and without faults it must hold every acknowledged one. The other key also meets writes that replace a base.
type patching struct {
	w       *World
	entries map[string]*operation // appended to the log
}

func shapePatching(c *Config, r *random) bool {
	c.grown, c.clients, c.load = true, r.between(2, 4), min(c.load, 2500)
	c.focusOnRivals(r)
	return !c.force && c.level != levelOff
}

func startPatching(w *World) workload {
	w.keys = append(w.keys, "log", "mixed")
	return &patching{w: w, entries: map[string]*operation{}}
}

// draw makes one operation: a single command, or the chain that a pipeline becomes.
func (b *patching) draw(*client) []*operation {
	w := b.w
	op := w.newOp(opGet, w.keys[w.rand.below(len(w.keys))])
	var chain types.Chain
	n := 1 + w.rand.below(10)/7
	for i := range n {
		words := b.command(op, "<"+strconv.Itoa(op.id)+"."+strconv.Itoa(i)+">")
		op.code, op.args = types.Named(words[0]), nil
		chain.Add(op.code, op.with(words[1:]).args)
	}
	op.any = true
	if n > 1 {
		op.code, op.args = chain.Code, chain.Args
	}
	return []*operation{op}
}

// command draws the name and the arguments of a command for op. entry is unique.
func (b *patching) command(op *operation, entry string) []string {
	r := b.w.rand
	list := [][]string{
		{"append", entry}, {"append", entry}, {"expire", "100000"}, {"persist"}, {"strlen"}, {"getrange", "3", "20"},
	}
	if op.key != "log" {
		offset := strconv.Itoa(r.below(1500)) // beyond the first chunk
		list = append(list, [][]string{
			{"setrange", offset, entry}, {"setbit", offset, "1"}, {"bitfield", "incrby", "u13", offset, "5"},
			{"getex", "ex", "100000"}, {"set", entry}, {"del"}, {"incr"},
		}...)
	}
	words := list[r.below(len(list))]
	if op.key == "log" && words[0] == "append" {
		b.entries[entry] = op
	}
	return words
}

func (b *patching) ended(*operation) {}

func (b *patching) settled() {
	w := b.w
	log := string(w.askAny(w.newCommand("get", "log")).result.Value)
	seen := map[string]bool{}
	for entry := range strings.SplitAfterSeq(log, ">") {
		if entry != "" && (b.entries[entry] == nil || seen[entry]) {
			w.fail("wrong string: the log has %q twice, or nobody appended it", entry)
		}
		seen[entry] = true
	}
	for entry, op := range b.entries { // order-free: any lost entry fails the run
		if !w.cfg.faults && !w.cfg.fulls && w.cfg.moves == 0 && op.status == wire.OK && !seen[entry] {
			w.fail("lost append: without faults, the log lacks an acknowledged entry")
		}
	}
}
