//go:build !linux

package loop

import (
	"net"
	"time"
)

// Loop is not available on this system.
type Loop struct{}

// New returns nil: there is no loop.
func New(func() (rest time.Duration)) *Loop { return nil }

// Running reports false.
func (l *Loop) Running() bool { return false }

// Close does nothing.
func (l *Loop) Close() {}

// Kick does nothing.
func (l *Loop) Kick() {}

// Adopt returns nil: every socket stays as it is.
func (l *Loop) Adopt(net.Conn) *Conn { return nil }

// Conn is never created on this system.
type Conn struct{ net.Conn }

// Wrapped is never notified on this system.
type Wrapped interface {
	Socket() net.Conn
	Adopted(by *Conn)
}

func (c *Conn) Go(func())                    { panic("loop: none") }
func (c *Conn) Within() bool                 { return false }
func (c *Conn) Loop() *Loop                  { return nil }
func (c *Conn) Closed() bool                 { return false }
func (c *Conn) Park()                        {}
func (c *Conn) Resume()                      {}
func (c *Conn) Yield()                       {}
func (c *Conn) Outside(f func())             { f() }
func (c *Conn) Watch(Watcher)                {}
func (c *Conn) RemindWatcher()               {}
func (c *Conn) ReadNow([]byte) (int, error)  { panic("loop: none") }
func (c *Conn) Ended() bool                  { return false }
func (c *Conn) Abandoned(time.Duration) bool { return false }
func (c *Conn) LimitUnsent(int) error        { return nil }
func (c *Conn) MayRead() bool                { return true }
func (c *Conn) WaitRead() error              { return nil }
func (c *Conn) TryRead([]byte) (int, error)  { panic("loop: none") }
func (c *Conn) TryWrite([]byte) (int, error) { panic("loop: none") }
func (c *Conn) Send([]byte) (int, error)     { panic("loop: none") }
