package loop

import (
	"slices"
	"testing"
	"time"
)

func TestAnEndedConnectionLeavesNoAlarm(t *testing.T) {
	l := begin(t)
	alarms := make(chan int, 1)
	count := func() int {
		l.post(func() { alarms <- len(l.times) })
		return <-alarms
	}
	var conns []*Conn
	var ends []chan error
	for _, hours := range []time.Duration{3, 1, 4, 2} {
		c, _ := pair(t, l)
		c.SetReadDeadline(time.Now().Add(hours * time.Hour))
		conns = append(conns, c)
		ends = append(ends, echo(c, make([]byte, 1)))
	}
	for i, c := range conns {
		c.Close()
		<-ends[i]
	}
	if n := count(); n != 0 {
		t.Errorf("%d alarms are left", n)
	}
}

func TestAConnectionHasOneAlarmAndTheEarliestComesFirst(t *testing.T) {
	var l Loop
	conns := []*Conn{{}, {}, {}, {}}
	for i, c := range conns {
		l.times.remind(c, int64(10*(i+1)))
	}
	l.times.remind(conns[3], 5)
	l.times.remind(conns[0], 50)
	if len(l.times) != len(conns) {
		t.Errorf("%d alarms for %d connections", len(l.times), len(conns))
	}
	var times []int64
	for len(l.times) > 0 {
		l.seen = l.times.first()
		times = append(times, l.seen)
		l.expire()
	}
	if want := []int64{5, 10, 20, 30}; !slices.Equal(times, want) {
		t.Errorf("alarms at %v, want %v", times, want)
	}
}
