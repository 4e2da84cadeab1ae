package loop

import (
	"container/heap"
	"time"
)

// deadlines is a heap of the times at which waiting tasks must be checked. Only one entry per connection is current,
// its alarm. Extending a deadline leaves the alarm in place, so the task is checked once too early.
type deadlines []alarm

type alarm struct {
	at int64 // on the loop's clock
	c  *Conn
}

func (d deadlines) Len() int           { return len(d) }
func (d deadlines) Less(i, j int) bool { return d[i].at < d[j].at }
func (d deadlines) Swap(i, j int)      { d[i], d[j] = d[j], d[i] }
func (d *deadlines) Push(x any)        { *d = append(*d, x.(alarm)) }
func (d *deadlines) Pop() any {
	last := (*d)[len(*d)-1]
	(*d)[len(*d)-1] = alarm{}
	*d = (*d)[:len(*d)-1]
	return last
}

// first returns the earliest time, or 0 if there is none.
func (d deadlines) first() int64 {
	if len(d) == 0 {
		return 0
	}
	return d[0].at
}

// settleFor is how close, in nanoseconds, an alarm must be for settle to update it. A peer's deadline is a second after
// its last message, and heartbeats arrive every quarter of a second.
const settleFor = int64(300 * time.Millisecond)

// settle postpones imminent alarms whose deadlines have been extended, so that the loop does not wake just to find that
// a peer has sent a heartbeat.
func (d *deadlines) settle(now int64) {
	for len(*d) > 0 && d.first() < now+settleFor {
		first := &(*d)[0]
		c, by := first.c, first.at
		if c.alarm == by && (c.waits == forRead || c.waits == forWrite) {
			by = c.deadline(c.waits).Load()
		}
		if by <= first.at {
			return
		}
		first.at, c.alarm = by, by
		heap.Fix(d, 0)
	}
}

// remind schedules a check of the connection at the given time.
func (d *deadlines) remind(c *Conn, at int64) {
	if c.alarm != 0 && c.alarm <= at {
		return
	}
	c.alarm = at
	heap.Push(d, alarm{at, c})
}

// expire ends the waits whose deadlines had passed at the last poll. It ignores the time since then, because no socket
// is read while a task blocks the loop, so silence in that time means nothing.
func (l *Loop) expire() {
	if len(l.times) == 0 {
		return
	}
	for len(l.times) > 0 && l.times[0].at <= l.seen {
		a := heap.Pop(&l.times).(alarm)
		if a.c.alarm != a.at {
			continue // superseded by an earlier alarm
		}
		a.c.alarm = 0
		a.c.check()
	}
}
