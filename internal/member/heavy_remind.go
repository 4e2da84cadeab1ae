package member

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

const (
	remindersPerDeadline = 4
	// maxReminding is the time (ms) after which a job is considered stuck, and those who wait for it may time out.
	maxReminding = 60_000
)

// reminders repeats the announcements of the messages that are waiting for their jobs, which restarts the deadlines of
// those who expect them. Jobs run one at a time, so a message may wait much longer than its size suggests.
type reminders struct{ list []*reminder }

type reminder struct {
	peer        ring.NodeID
	send        func(now int64)
	first, last int64 // when tick first saw it, and when it last called send
}

// during returns a job that has send called regularly until it is done. send may be nil.
func (x *reminders) during(job wire.Job, send func(now int64)) wire.Job {
	if send == nil {
		return job
	}
	r, done := &reminder{peer: job.Peer, send: send}, job.Done
	x.list = append(x.list, r)
	job.Done = func(now int64, err error) bool {
		again := done(now, err)
		if !again {
			x.list = slices.DeleteFunc(x.list, func(other *reminder) bool { return other == r })
		}
		return again
	}
	return job
}

// tick sends the reminders that are due, given the deadline of an operation (ms).
func (x *reminders) tick(now, deadline int64) {
	for _, r := range x.list {
		if r.first == 0 {
			r.first, r.last = now, now
		}
		if now-r.last >= deadline/remindersPerDeadline {
			r.last = now
			r.send(now)
		}
	}
	x.list = slices.DeleteFunc(x.list, func(r *reminder) bool { return r.first != 0 && now-r.first >= maxReminding })
}

func (x *reminders) busy() bool { return len(x.list) > 0 }

// forget drops the reminders of a peer that disconnected, whose jobs are dropped too.
func (x *reminders) forget(peer ring.NodeID) {
	x.list = slices.DeleteFunc(x.list, func(r *reminder) bool { return r.peer == peer })
}
