package sim

import (
	"slices"
	"strconv"

	"shoal/internal/wire"
)

// longScripts is the workload of long-running scripts beside other writers. Scripts and plain commands append unique
// values to one list, and a script also records in a hash how long the list was when it began. Other clients write to
// other slots, which uses up the dots that a running script began with. It checks that:
//   - an acknowledged write is in the list once, and a refused one is not, whatever the faults are;
//   - without faults no operation fails, no write lands between a script's read and its write, and a script that only
//     reads sees the list and the hash at one moment.
type longScripts struct {
	w    *World
	sent []*operation // writes to the list; the last argument is the value
}

const (
	logKey, logIndexKey = "{log}list", "{log}index"

	spin      = `for i = 1, 1500 do end ` // exceeds the steps of a short run
	logLength = `local n = redis.call('llen', KEYS[1]) `
	logAppend = `redis.call('rpush', KEYS[1], ARGV[1]) redis.call('hset', KEYS[2], ARGV[1], n) return n`
	// logAudit returns 1 if the last element is unknown to the hash or at the recorded index.
	logAudit = logLength + spin + `local last = redis.call('lindex', KEYS[1], -1) ` +
		`return (tonumber(last and redis.call('hget', KEYS[2], last)) or n - 1) == n - 1 and 1 or 0`
)

func shapeLongScripts(c *Config, r *random) bool {
	c.clients, c.load, c.waits = r.between(3, 5), min(c.load, 2500), true
	c.focusOnRivals(r)
	return !c.force
}

func startLongScripts(w *World) workload {
	w.keys = []string{"other0", "other1", "other2", logIndexKey, logKey}
	return &longScripts{w: w}
}

func (l *longScripts) draw(*client) []*operation {
	w := l.w
	var op *operation
	switch x := w.rand.below(10); {
	case x < 3:
		op = w.newCommand("eval", logLength+spin+logAppend, "2", logKey, logIndexKey, w.nextValue())
	case x < 4:
		op = w.newCommand("eval", logLength+logAppend, "2", logKey, logIndexKey, w.nextValue())
	case x < 6:
		op = w.newCommand("rpush", logKey, w.nextValue())
	case x < 7:
		return []*operation{w.newCommand("eval_ro", logAudit, "2", logKey, logIndexKey)}
	default:
		return []*operation{w.newCommand("sadd", w.keys[w.rand.below(3)], w.nextValue())}
	}
	l.sent = append(l.sent, op)
	return []*operation{op}
}

func (l *longScripts) calm() bool {
	c := &l.w.cfg
	return !c.faults && !c.wild && !c.fulls && c.moves == 0
}

func (l *longScripts) ended(op *operation) {
	switch w := l.w; {
	case op.client == nil:
	case op.status != wire.OK && l.calm():
		w.fail("error without a fault: op %d ended with status %d %s", op.id, op.status, op.result.Err)
	case op.status != wire.OK || !op.code.Spans():
	case string(op.args[0]) == logAudit && op.result.Int != 1 && l.calm():
		w.fail("not isolated: op %d sees the list change while it runs", op.id)
	default:
		w.stats.scripts++
	}
}

func (l *longScripts) settled() {
	w := l.w
	list := linesOf(&w.askAny(w.newCommand("lrange", logKey, "0", "-1")).result)
	for _, op := range l.sent {
		value := string(op.args[len(op.args)-1])
		at := slices.Index(list, value)
		switch {
		case at >= 0 && slices.Contains(list[at+1:], value):
			w.fail("not applied once: the list has %s of op %d twice", value, op.id)
		case op.status != wire.Uncertain && (op.status == wire.OK) != (at >= 0):
			w.fail("not applied once: op %d ended with status %d, and %s is at index %d", op.id, op.status, value, at)
		case l.calm() && op.code.Spans() && int64(at) != op.result.Int:
			w.fail("not isolated: op %d saw %d elements, but its own is at index %d", op.id, op.result.Int, at)
		}
	}
	if !l.calm() {
		return
	}
	index := linesOf(&w.askAny(w.newCommand("hgetall", logIndexKey)).result)
	for pair := range slices.Chunk(index, 2) {
		if at := strconv.Itoa(slices.Index(list, pair[0])); at != pair[1] {
			w.fail("half of a write: the hash has %s at index %s, and the list at %s", pair[0], pair[1], at)
		}
	}
}
