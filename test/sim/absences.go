package sim

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// absences is the workload of WATCH on a key that is missing most of the time. Client 0 creates it now and then with a
// short TTL, and the others watch it for long enough that its row is collected. A transaction must not commit if such a
// write began after its WATCH was answered, and was acknowledged before its EXEC began.
type absences struct {
	w        *World
	watches  []absenceWatch // by client
	writes   []span         // the acknowledged ones
	writesAt int64          // when the next one is due
}

type span struct{ from, to int64 }

// absenceWatch is the WATCH of one client.
type absenceWatch struct {
	mark       []byte // nil: it watches nothing
	at, execAt int64
}

const absentKey, absenceResult = "{absent}key", "{absent}result"

// shapeAbsences requires overlapping strict quorums, and disks that keep what they have acknowledged.
func shapeAbsences(c *Config, r *random) bool {
	c.clients, c.cuts, c.load, c.expiry = r.between(3, 5), c.faults, 9000, true
	c.compares, c.corruptions, c.disks, c.backups, c.losses, c.jumps = 0, 0, false, false, false, 0
	c.gcEvery = min(c.gcEvery, 300)
	c.focusOnRivals(r)
	return c.strict && c.r+c.w > c.n && 2*c.w > c.n && !c.force && !c.judges
}

func startAbsences(w *World) workload {
	w.keys = []string{absenceResult, absentKey}
	return &absences{w: w, watches: make([]absenceWatch, w.cfg.clients)}
}

func (x *absences) draw(c *client) []*operation {
	w, watch := x.w, &x.watches[c.index]
	switch {
	case c.index == 0 && w.now >= x.writesAt:
		x.writesAt = w.now + int64(w.rand.between(1000, 5000))
		const create = `return redis.call('set', KEYS[1], ARGV[1], 'px', 20)`
		return []*operation{w.newCommand("eval", create, "1", absentKey, w.nextValue())}
	case c.index == 0, watch.mark != nil && w.now < watch.execAt:
		return nil
	}
	var g types.Group
	op := w.newOp(0, absentKey)
	op.any, op.watches = true, watch.mark == nil
	if op.watches {
		g.Add(types.Watch, []byte(absentKey), nil)
	} else {
		g.Unless([]byte(absentKey), watch.mark)
		g.Add(opGet, []byte(absenceResult), nil)
		watch.mark = nil
	}
	op.code, op.args = g.Code, g.Args
	return []*operation{op}
}

func (x *absences) ended(op *operation) {
	if op.client == nil || op.status != wire.OK {
		return
	}
	w, watch := x.w, &x.watches[op.client.index]
	switch {
	case op.client.index == 0:
		x.writes = append(x.writes, span{op.begun, w.now})
	case op.result.Form != types.Raw: // the key has changed
	case op.watches:
		rest := op.result
		mark := slices.Clone(rest.CutReply().Value)
		*watch = absenceWatch{mark: mark, at: w.now, execAt: w.now + int64(w.rand.between(0, 4000))}
	case slices.ContainsFunc(x.writes, func(s span) bool { return watch.at < s.from && s.to < op.begun }):
		w.fail("missed write: the transaction op %d commits, and the key was written since its WATCH", op.id)
	default:
		w.stats.commits++
	}
}

func (x *absences) settled() {}
