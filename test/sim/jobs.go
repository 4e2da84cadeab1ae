package sim

import (
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// jobs is the workload of scripts whose keys change with every write, as those of a job queue do. It checks that:
//   - no update is lost: a script finds the counter at least as high as any reply before it has shown, including the
//     replies of scripts that wrote nothing;
//   - without faults, every script succeeds, no two jobs get the same ID, and the newest job is never missing.
type jobs struct {
	w     *World
	polls int // percent of the operations
	seen  floors
	floor map[*operation]floors // when the operation began
	ids   map[int64]bool        // of the jobs that were acknowledged
}

// floors is the highest counter in any reply, and in the reply to a write.
type floors struct{ shown, added int64 }

// least is the value below which the counter must not fall. The adversary spares the copies of acknowledged writes, but
// a write that only a read has shown is lost if the R owners that held it lose power.
func (j *jobs) least(f floors) int64 {
	if j.w.stats.losses >= min(j.w.cfg.r, j.w.cfg.members) {
		return f.added
	}
	return f.shown
}

const (
	jobCounter = "{jobs}id"
	jobKeys    = 32 // the scripts reuse keys after this many jobs, because a world must list its keys

	addJob = `local id = redis.call('incr', KEYS[1]) redis.call('set', KEYS[1] .. id % 32, ARGV[1]) return id`
	// pollJob returns the counter, negated if its job is missing.
	pollJob = `local id = tonumber(redis.call('get', KEYS[1]) or 0) ` +
		`return redis.call('exists', KEYS[1] .. id % 32) == 1 and id or -id`
)

// shapeJobs allows only worlds in which quorums overlap and no acknowledged write can be lost.
func shapeJobs(c *Config, r *random) bool {
	c.clients, c.load, c.entries, c.ranges = r.between(3, 8), min(c.load, 1000), 1000, 10
	c.compares, c.corruptions, c.disks, c.backups, c.caps = 0, 0, false, false, false
	c.focusOnRivals(r)
	return c.quorumReads() && c.w > 1 && !c.force && !c.fulls
}

func startJobs(w *World) workload {
	for i := range jobKeys {
		w.keys = append(w.keys, jobCounter+strconv.Itoa(i))
	}
	w.keys = append(w.keys, jobCounter)
	return &jobs{w: w, polls: w.rand.between(10, 70), floor: map[*operation]floors{}, ids: map[int64]bool{}}
}

func (j *jobs) draw(*client) []*operation {
	name, text := "eval", addJob
	if j.w.rand.percent(j.polls) {
		name, text = []string{"eval", "eval_ro"}[j.w.rand.below(2)], pollJob
	}
	op := j.w.newCommand(name, text, "1", jobCounter, j.w.nextValue())
	j.floor[op] = j.seen
	return []*operation{op}
}

func (j *jobs) ended(op *operation) {
	w, calm := j.w, !j.w.cfg.faults && j.w.cfg.moves == 0
	before, drawn := j.floor[op]
	if !drawn {
		return
	}
	if op.status != wire.OK {
		if calm || op.status == wire.Failed {
			w.fail("script failed: op %d ended with status %d %s", op.id, op.status, op.result.Err)
		}
		return
	}
	w.stats.scripts++
	id, adds := max(op.result.Int, -op.result.Int), string(op.args[0]) == addJob
	switch floor := j.least(before); {
	case id < floor || adds && id == floor:
		w.fail("lost update: op %d is answered %d, after an earlier reply showed %d", op.id, id, floor)
	case calm && (op.result.Int < 0 || adds && j.ids[id]):
		w.fail("not isolated: op %d is answered %d", op.id, op.result.Int)
	}
	j.ids[id] = j.ids[id] || adds
	if adds || 2*w.cfg.r > w.cfg.n { // otherwise two reads need not share an owner
		j.seen.shown = max(j.seen.shown, id)
	}
	if adds {
		j.seen.added = max(j.seen.added, id)
	}
}

func (j *jobs) settled() {
	w := j.w
	last, _ := strconv.ParseInt(string(w.askAny(w.newCommand("get", jobCounter)).result.Value), 10, 64)
	if floor := j.least(j.seen); last < floor {
		w.fail("lost update: the counter ends at %d, after a reply showed %d", last, floor)
	}
}

// falsifyClock changes an owner's answer to the read barrier, for the planted bugs.
func (n *node) falsifyClock(msg *wire.Message) {
	if bug(BarrierSkipsClocks) {
		msg.Clock = &causal.Clock{}
	} else if r := n.disk.live[n.w.partition(jobCounter)]; r != nil {
		msg.Clock.Union(&r.Clock)
	}
}
