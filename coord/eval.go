package coord

import (
	"shoal/causal"
	"shoal/types"
	"shoal/wire"
)

// run runs an operation's command on a row at now, which is by the wall clock. Nothing is written by that: keep does.
// The call is valid until the next one.
func (m *Machine) run(now int64, op *wire.Op, row causal.Container) *types.Call {
	rep, c := m.store.Replica(op.Partition), &m.call
	c.Code, c.Key, c.Args, c.Streams = op.Code, op.Key, op.Args, op.Streams
	c.Picture = types.Picture{
		Row: row, Now: now, HLC: m.hlc, Last: causal.Dot{Actor: rep.Life, Seq: rep.Seq}, Clock: &rep.Clock,
	}
	if m.uses != nil && op.Code.AsksUse() {
		c.Used = m.uses.Of(op.Partition, op.Slot, op.Key)
	}
	c.Run()
	if text := m.tooLarge(c); text != "" {
		c.Reply, c.Dots = types.Reply{Form: types.Error, Err: text}, c.Dots[:0]
	}
	return c
}

// evalRead is the operation's answer on a row at now.
func (m *Machine) evalRead(now int64, op *wire.Op, row causal.Container) wire.Result {
	return wire.Reply(m.run(now, op, row).Reply)
}

// keep issues the dots of what a command wrote and stores it.
func (m *Machine) keep(op *wire.Op, c *types.Call) {
	rep := m.store.Replica(op.Partition)
	for range c.Dots {
		rep.Next()
	}
	m.hlc = c.Stamp
	if c.Beside {
		m.Stats.Conflicts++
	}
	m.writer = op.By
	m.store.Put(op.Partition, op.Slot, op.Key, c.After, c.Dots)
	m.setUse(op)
	m.writer = 0
	for _, e := range c.Events {
		m.out.Events = append(m.out.Events, types.KeyEvent{Key: op.Key, Event: e})
	}
}
