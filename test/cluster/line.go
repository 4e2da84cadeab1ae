package cluster

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"shoal/test/resptest"
)

// Line is one connection, which is never replaced.
type Line struct {
	*resptest.Client
	T *testing.T
}

func (m *Machine) Dial(from, port string) Line {
	m.W.T.Helper()
	conn, err := m.W.Net.Host(from).Dial(Background, m.IP+":"+port)
	if err != nil {
		m.W.T.Fatal(err)
	}
	c := resptest.NewClient(conn)
	c.KeepOrder = true
	m.W.AtEnd(c.Close)
	return Line{c, m.W.T}
}

func (m *Machine) Line() Line { return m.Dial(Inside, "6379") }

func (l Line) Ask(command string) resptest.Reply {
	l.T.Helper()
	reply, err := l.Client.Ask(strings.Fields(command)...)
	if err != nil {
		l.T.Fatalf("%s: %v", command, err)
	}
	return reply
}

// Want checks the beginning of a reply.
func (l Line) Want(command, prefix string) {
	l.T.Helper()
	if got := l.Ask(command).String(); !strings.HasPrefix(got, prefix) {
		l.T.Fatalf("%s answers %s, want %s", command, got, prefix)
	}
}

// Send does not wait for the reply.
func (l Line) Send(command string) {
	l.T.Helper()
	if err := l.Client.Send([][]string{strings.Fields(command)}); err != nil {
		l.T.Fatalf("%s: %v", command, err)
	}
}

// Next returns what arrives within a time, or "closed" or "nothing".
func (l Line) Next(within time.Duration) string {
	l.Timeout = within
	defer func() { l.Timeout = resptest.Patience }()
	switch reply, err := l.Receive(); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "nothing"
	case err != nil:
		return "closed"
	default:
		return reply.String()
	}
}

func (l Line) Expect(within time.Duration, want string) {
	l.T.Helper()
	if got := l.Next(within); got != want {
		l.T.Fatalf("within %v: %s, want %s", within, got, want)
	}
}
