package resp

import (
	"errors"
	"os"
	"time"
)

// While a command waits nobody reads, and nobody would notice that its client is gone: so somebody watches the socket.

const (
	aheadPiece = 512 // read at once, bytes
	// of what a client sends behind a command that waits; then the end of its connection is not seen
	aheadMost = 64 << 10
)

// watch has ended called once if the client closes its side or the connection breaks, until stop is called.
func (g *guard) watch(ended func()) (stop func()) {
	if g.task != nil {
		g.task.OnEnd(ended)
		return func() { g.task.OnEnd(nil) }
	}
	_ = g.Conn.SetReadDeadline(time.Time{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		for len(g.ahead) < aheadMost {
			var piece [aheadPiece]byte
			n, err := g.Conn.Read(piece[:])
			g.ahead = append(g.ahead, piece[:n]...)
			if err != nil {
				if !errors.Is(err, os.ErrDeadlineExceeded) {
					ended()
				}
				return
			}
		}
	}()
	return func() {
		_ = g.Conn.SetReadDeadline(time.Unix(1, 0))
		<-done
		_ = g.Conn.SetReadDeadline(g.armed)
	}
}

// receiveAhead takes what was read meanwhile.
func (g *guard) receiveAhead() int {
	g.acquire()
	buf := g.parser.buf
	n := copy(buf[len(buf):cap(buf)], g.ahead)
	if g.ahead = g.ahead[n:]; len(g.ahead) == 0 {
		g.ahead = nil
	}
	return n
}
