package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/rdb"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// In some worlds clients send random single-key commands, alone or in chains, to keys of any type. The arguments only
// roughly follow the command table, so many calls fail; the commands workload is the one that builds valid arguments.
// Without faults, each reply must equal that of the same command on a single row: see reference.

func (c *Config) shapeAnything(*random) { c.anything = c.expiry && !c.contexts && !c.sequence }

func (w *World) drawAny(key string) *operation {
	op := w.newOp(0, key)
	op.any = true
	if w.rand.percent(60) {
		cmd := w.anyCommand()
		op.code, op.args = cmd.Code, w.anyArgs(op, cmd.Help.Args[1:])
		return op
	}
	var b types.Chain
	for range w.rand.between(2, 5) {
		cmd := w.anyCommand()
		b.Add(cmd.Code, w.anyArgs(op, cmd.Help.Args[1:]))
	}
	op.code, op.args = b.Code, b.Args
	return op
}

func (w *World) anyCommand() *types.Command {
	for {
		cmd := types.Commands[w.rand.below(len(types.Commands))]
		stale := w.cfg.fulls && w.model != nil && counting(cmd.Code) // see model.counts
		// several keys; OBJECT and MEMORY: some answer errors by design
		odd := cmd.Run == nil || strings.Contains(cmd.Name, "|")
		if cmd.Flags&(types.Dots|types.Random) == 0 && cmd.Join == types.Single && !stale && !odd {
			return cmd
		}
	}
}

// anyArgs generates arguments. TTLs are so long that nothing expires while the world runs.
func (w *World) anyArgs(op *operation, list []types.Argument) (args [][]byte) {
	number := func(n int) { args = append(args, strconv.AppendInt(nil, int64(n), 10)) }
	for _, a := range list {
		if slices.Contains(a.Flags, "optional") && w.rand.percent(60) {
			continue
		}
		if a.Token != "" {
			args = append(args, []byte(a.Token))
		}
		switch {
		case a.Kind == "oneof":
			args = append(args, w.anyArgs(op, a.Args[w.rand.below(len(a.Args)):][:1])...)
		case a.Kind == "pure-token":
		case a.Kind == "string":
			args = append(args, []byte(op.value))
		case a.Name == "seconds":
			number(w.rand.between(1000, 9000))
		case a.Name == "milliseconds":
			number(w.rand.between(1_000_000, 9_000_000))
		case a.Name == "unix-time-seconds":
			number(epochMs/1000 + w.rand.between(1000, 9000))
		case a.Name == "unix-time-milliseconds":
			number(epochMs + w.rand.between(1_000_000, 9_000_000))
		default:
			number(w.rand.between(-3, 12))
		}
	}
	return args
}

// reference runs the commands of a world without faults on a single row for each key.
type reference struct {
	rows    map[string]causal.Row
	replica causal.Replica
	call    types.Call
}

func newReference(level ring.Level) *reference {
	return &reference{
		rows: map[string]causal.Row{}, replica: causal.Replica{ActorID: 1},
		call: types.Call{Rules: &types.Rules{Level: level}},
	}
}

func (m *model) refer(op *operation) {
	if cmd := op.code.Command(); cmd != nil && cmd.Flags&types.Dots != 0 {
		return // dots are the coordinators' own
	}
	r := m.reference
	ask := op.wire(m.w.now+epochMs, false)
	c := &r.call
	c.Code, c.Key, c.Args = ask.Code, ask.Key, ask.Args
	c.Snapshot = types.Snapshot{
		Row: r.rows[op.key], Now: m.w.now + epochMs, HLC: c.Stamp, Last: causal.Dot{Actor: 1, Seq: r.replica.Seq},
		Clock: &r.replica.Clock,
	}
	c.Run()
	if len(c.Dots) > 0 {
		r.replica.Seq += uint64(len(c.Dots))
		r.rows[op.key] = c.After
	}
	got := types.Reply{Form: op.result.Form, Int: op.result.Int, Value: op.result.Value, Err: op.result.Err}
	if op.status == wire.Failed {
		got.Form = types.Error
	}
	if !alike(got, c.Reply, op.code.Command() == nil) {
		m.w.fail("not Redis: %s op %d of %s answers %+v instead of %+v", codeName(op.code), op.id, op.key, got, c.Reply)
	}
}

// alike compares the replies of two operations, which may be chains.
func alike(a, b types.Reply, chain bool) bool {
	if !chain || a.Form != types.Raw || b.Form != types.Raw {
		return same(a, b)
	}
	for len(a.Value) > 0 && len(b.Value) > 0 {
		x, restA, okA := types.DecodeReply(a.Value)
		y, restB, okB := types.DecodeReply(b.Value)
		if !okA || !okB || !same(x, y) {
			return false
		}
		a.Value, b.Value = restA, restB
	}
	return len(a.Value) == len(b.Value)
}

// same compares replies. A remaining TTL may differ by clock skew and latency, and the order of elements depends on
// which node wrote them.
func same(a, b types.Reply) bool {
	if a.Form == types.Tree && b.Form == types.Tree {
		x, y := integersIn(a.Value), integersIn(b.Value)
		return unordered(a.Value) == unordered(b.Value) || len(x) > 0 && slices.EqualFunc(x, y, nearTTL)
	}
	return a.Form == b.Form && nearTTL(a.Int, b.Int) &&
		(string(a.Value) == string(b.Value) || sameDump(a.Value, b.Value)) && a.Err == b.Err
}

// nearTTL reports whether two integers are equal, or may be the same TTL at slightly different times.
func nearTTL(a, b int64) bool { return a == b || min(a, b) > 900 && max(a, b)-min(a, b) < 10_000 }

// integersIn returns the elements of an array of integers, such as the reply of HTTL, and nil for any other reply.
func integersIn(tree []byte) (list []int64) {
	_, elements, _ := strings.Cut(string(tree), "\r\n")
	for line := range strings.FieldsSeq(elements) {
		n, err := strconv.ParseInt(line[1:], 10, 64)
		if line[0] != ':' || err != nil {
			return nil
		}
		list = append(list, n)
	}
	return list
}

// sameDump reports whether two answers of DUMP have the same hash, set or sorted set.
func sameDump(a, b []byte) bool {
	elements := func(dump []byte) (list []string) {
		v, err := rdb.Decode(dump)
		for i := 0; err == nil && i < len(v.Items); i++ {
			switch v.Kind {
			case rdb.Set:
				list = append(list, fmt.Sprintf("%q", v.Items[i]))
			case rdb.Hash:
				list = append(list, fmt.Sprintf("%q", v.Items[i:i+2]))
				i++
			case rdb.SortedSet:
				list = append(list, fmt.Sprintf("%q %v", v.Items[i], v.Scores[i]))
			}
		}
		slices.Sort(list)
		return list
	}
	list := elements(a)
	return len(list) > 0 && slices.Equal(list, elements(b))
}

// unordered formats a reply so that the order of its elements does not matter.
func unordered(tree []byte) string {
	words := strings.Split(string(types.AppendTree(nil, tree, 2)), "\r\n")
	slices.Sort(words)
	return strings.Join(words, " ")
}
