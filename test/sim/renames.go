package sim

import (
	"slices"

	"shoal/internal/wire"
)

// renames is the workload of RENAME and COPY on a heavy collection. Clients add fields to a hash under whichever of
// two names it has, rename it, and copy it. Others write to other slots, which uses up dots meanwhile. Besides the
// usual convergence, it checks that without faults the hash always has exactly one name, and ends with every field.
type renames struct {
	w     *World
	added []*operation // the last argument is the field
}

const (
	leftName, rightName, copyName = "{h}left", "{h}right", "{h}copy"

	currentName = `local k, other = KEYS[1], KEYS[2] if redis.call('exists', other) == 1 then k, other = other, k end `
	addField    = currentName + `return redis.call('hset', k, ARGV[1], 'v')`
	swapNames   = currentName + `return redis.call('exists', k) == 1 and redis.call('rename', k, other)`
	countNames  = `return redis.call('exists', KEYS[1]) + redis.call('exists', KEYS[2])`
)

func shapeRenames(c *Config, r *random) bool {
	c.grown, c.heavy = true, r.between(1, 4)
	return shapeLongScripts(c, r)
}

func startRenames(w *World) workload {
	w.keys = []string{"other0", "other1", "other2", copyName, leftName, rightName}
	return &renames{w: w}
}

func (l *renames) draw(*client) []*operation {
	w := l.w
	var op *operation
	switch x := w.rand.below(12); {
	case x < 3:
		op = w.newCommand("eval", addField, "2", leftName, rightName, w.nextValue())
		l.added = append(l.added, op)
	case x < 4:
		op = w.newCommand("eval", swapNames, "2", leftName, rightName)
	case x < 5:
		op = w.newCommand("rename", leftName, rightName)
	case x < 6:
		op = w.newCommand("renamenx", rightName, leftName)
	case x < 7:
		op = w.newCommand("copy", leftName, copyName, "replace")
	case x < 9:
		op = w.newCommand("eval_ro", countNames, "2", leftName, rightName)
	default:
		op = w.newCommand("sadd", w.keys[w.rand.below(3)], w.nextValue())
	}
	return []*operation{op}
}

func (l *renames) calm() bool {
	c := &l.w.cfg
	return !c.faults && !c.wild && !c.fulls && c.moves == 0
}

func (l *renames) ended(op *operation) {
	switch w := l.w; {
	case op.client == nil:
	case l.calm() && op.status != wire.OK && op.result.Err != "ERR no such key":
		w.fail("error without a fault: op %d ended with status %d %s", op.id, op.status, op.result.Err)
	case l.calm() && op.code.Spans() && string(op.args[0]) == countNames && op.result.Int > 1:
		w.fail("half of a write: op %d sees the hash under both names", op.id)
	case op.status == wire.OK && op.code.Spans():
		w.stats.scripts++
	}
}

func (l *renames) settled() {
	w := l.w
	if !l.calm() {
		return
	}
	var fields []string
	for _, name := range []string{leftName, rightName} {
		fields = append(fields, linesOf(&w.askAny(w.newCommand("hkeys", name)).result)...)
	}
	for _, op := range l.added {
		if field := string(op.args[len(op.args)-1]); !slices.Contains(fields, field) {
			w.fail("not applied once: the hash lacks %s of op %d", field, op.id)
		}
	}
	if len(fields) != len(l.added) {
		w.fail("not applied once: the hash has %d fields after %d writes", len(fields), len(l.added))
	}
}
