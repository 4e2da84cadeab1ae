package resp

import (
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// monitors are the clients that have sent MONITOR. Their lines go through their outboxes, so no command waits for them.
type monitors struct {
	pusher *pusher
	now    func() time.Time

	n    atomic.Int32 // len(list)
	mu   sync.Mutex
	list []*Conn
}

func runMonitor(s *Server, c *Conn, _ [][]byte, w *Writer) {
	if c.tx.state == executing {
		w.Error("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	// Register before the reply, so that no later command is missed. The outbox is written after the reply.
	c.socket.openOutbox()
	s.monitors.set(c, true)
	w.OK()
}

// listens reports whether the client is a subscriber or a monitor.
func (c *Conn) listens() bool { return c.subscribed() || c.monitoring.Load() }

// set adds or removes a client.
func (m *monitors) set(c *Conn, on bool) {
	if m.n.Load() == 0 && !on {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = slices.DeleteFunc(m.list, func(x *Conn) bool { return x == c })
	if on {
		m.list = append(m.list, c)
	}
	m.n.Store(int32(len(m.list)))
	c.monitoring.Store(on)
}

// show sends a call to the monitors. As in Redis, it omits administrative commands and passwords.
func (m *monitors) show(c *Conn, cmd *Command, args [][]byte) {
	if cmd.Has(FlagAdmin) {
		return
	}
	now := m.now()
	b := strconv.AppendInt([]byte{'+'}, now.Unix(), 10)
	b = append(b, '.')
	b = append(b, strconv.Itoa(1_000_000 + now.Nanosecond()/int(time.Microsecond))[1:]...)
	b = append(strconv.AppendInt(append(b, " ["...), int64(c.DB()), 10), ' ')
	b = append(append(b, c.remote...), ']')
	for _, arg := range redacted(cmd, args) {
		b = appendQuoted(append(b, ' '), arg)
	}
	line := sharedMessage(append(b, '\r', '\n'))
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, x := range m.list {
		if x != c || cmd.Name != "reset" { // which ends its monitoring
			m.pusher.pushMessage(x, line)
		}
	}
}

// appendQuoted appends s in quotes, and escapes it as Redis does.
func appendQuoted(b, s []byte) []byte {
	const hex = "0123456789abcdef"
	b = append(b, '"')
	for _, ch := range s {
		switch {
		case ch == '\\' || ch == '"':
			b = append(b, '\\', ch)
		case ch == '\n':
			b = append(b, '\\', 'n')
		case ch == '\r':
			b = append(b, '\\', 'r')
		case ch == '\t':
			b = append(b, '\\', 't')
		case ch == '\a':
			b = append(b, '\\', 'a')
		case ch == '\b':
			b = append(b, '\\', 'b')
		case ch < ' ' || ch > '~':
			b = append(b, '\\', 'x', hex[ch>>4], hex[ch&15])
		default:
			b = append(b, ch)
		}
	}
	return append(b, '"')
}
