package loop

import (
	"container/heap"
	"time"
)

// deadlines is a heap of the connections that have an alarm: a time at which a waiting task must be checked. Extending
// a deadline leaves the alarm in place, so the task is checked once too early.
type deadlines []*Conn

func (d deadlines) Len() int           { return len(d) }
func (d deadlines) Less(i, j int) bool { return d[i].alarm < d[j].alarm }

func (d deadlines) Swap(i, j int) {
	d[i], d[j] = d[j], d[i]
	d[i].index, d[j].index = i, j
}

func (d *deadlines) Push(x any) {
	c := x.(*Conn)
	c.index = len(*d)
	*d = append(*d, c)
}

func (d *deadlines) Pop() any {
	last := (*d)[len(*d)-1]
	(*d)[len(*d)-1] = nil
	*d = (*d)[:len(*d)-1]
	return last
}

// first returns the earliest time, or 0 if there is none.
func (d deadlines) first() int64 {
	if len(d) == 0 {
		return 0
	}
	return d[0].alarm
}

// settleFor is how close, in nanoseconds, an alarm must be for settle to update it. A peer's deadline is a second after
// its last message, and heartbeats arrive every quarter of a second.
const settleFor = int64(300 * time.Millisecond)

// settle postpones imminent alarms whose deadlines have been extended, so that the loop does not wake just to find that
// a peer has sent a heartbeat.
func (d *deadlines) settle(now int64) {
	for len(*d) > 0 && d.first() < now+settleFor {
		c := (*d)[0]
		if c.waits != forRead && c.waits != forWrite {
			return
		}
		by := c.deadline(c.waits).Load()
		if by <= c.alarm {
			return
		}
		c.alarm = by
		heap.Fix(d, 0)
	}
}

// remind schedules a check of the connection at the given time.
func (d *deadlines) remind(c *Conn, at int64) {
	switch {
	case c.alarm == 0:
		c.alarm = at
		heap.Push(d, c)
	case at < c.alarm:
		c.alarm = at
		heap.Fix(d, c.index)
	}
}

// cancel removes the connection's alarm, if it has one.
func (d *deadlines) cancel(c *Conn) {
	if c.alarm != 0 {
		heap.Remove(d, c.index)
		c.alarm = 0
	}
}

// expire ends the waits whose deadlines had passed at the last poll. It ignores the time since then, because no socket
// is read while a task blocks the loop, so silence in that time means nothing.
func (l *Loop) expire() {
	for len(l.times) > 0 && l.times.first() <= l.seen {
		c := l.times[0]
		l.times.cancel(c)
		c.check()
	}
}
