package wire

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Job is work on a heavy collection (causal.HeavyFrom) that would stall the node if a state machine did it in a tick.
type Job struct {
	Peer ring.NodeID // the job is dropped when this peer disconnects
	Name string      // if not empty, see Jobs.Has

	// Begin, which may be nil, takes from the state machines what Run needs.
	Begin func()
	// Run is called outside the node's lock. It may use only immutable data and what belongs to the job.
	Run func()
	// Done hands over the result in a tick. err is that of a page that Begin or Run could not load, which ended it.
	// If Done returns true, the job begins again before any other. A page that fails in Done ends the job.
	Done func(now int64, err error) (again bool)
}

// Jobs is a queue of jobs. They run one at a time, which bounds the processor time and memory that they take. The
// driver calls Start at the end of each tick.
type Jobs struct {
	queue   []Job // the first may be running
	running bool
	dropped bool  // the running job's result is not wanted
	err     error // of the running job
}

// maxJobs is the length from which the queue is Full.
const maxJobs = 64

// Full reports whether new work should be done in the tick instead, which slows down whatever causes it.
func (q *Jobs) Full() bool { return len(q.queue) >= maxJobs }

// Add queues a job.
func (q *Jobs) Add(j Job) { q.queue = append(q.queue, j) }

// Has reports whether a job with that peer and name is waiting or running.
func (q *Jobs) Has(peer ring.NodeID, name string) bool {
	return slices.ContainsFunc(q.queue, func(j Job) bool { return j.Peer == peer && j.Name == name })
}

// Drop discards the jobs for a peer.
func (q *Jobs) Drop(peer ring.NodeID) {
	first := 0
	if q.running {
		first = 1
		if q.queue[0].Peer == peer {
			q.dropped, q.queue[0].Name = true, ""
		}
	}
	q.queue = append(q.queue[:first], slices.DeleteFunc(q.queue[first:], func(j Job) bool { return j.Peer == peer })...)
}

// Start begins the next job, and returns nil if there is none or one is running. The driver calls run, normally on
// another goroutine, and then Finish in a tick.
func (q *Jobs) Start() (run func()) {
	if q.running || len(q.queue) == 0 {
		return nil
	}
	q.running = true
	if begin := q.queue[0].Begin; begin != nil {
		if q.err = causal.Try(begin); q.err != nil {
			return func() {}
		}
	}
	job := q.queue[0].Run
	return func() { q.err = causal.Try(job) }
}

// Finish reports that the function from Start has returned.
func (q *Jobs) Finish(now int64) {
	again := false
	if !q.dropped {
		_ = causal.Try(func() { again = q.queue[0].Done(now, q.err) }) // the waiting node times out
	}
	if !again {
		q.queue = slices.Delete(q.queue, 0, 1)
	}
	q.running, q.dropped = false, false
}
