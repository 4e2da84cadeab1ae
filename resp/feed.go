package resp

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/pubsub"
)

// feed is what a client is sent without having asked for it then: messages. Others put them in, and only the connection
// itself writes them, between two pipelines, so that nobody waits for a client that takes nothing and no reply is torn
// apart. A client whose feed grows beyond client-output-buffer-limit is closed.
type feed struct {
	names [pubsub.Kinds]map[string]struct{} // that the client listens to. For the connection itself
	count [pubsub.Kinds]atomic.Int32        // of them
	all   *atomic.Int64                     // bytes in the feeds of all clients

	mu struct {
		sync.Mutex
		queue [][]byte
		size  int           // bytes
		heavy time.Duration // on the server's stopwatch: since when it is beyond the soft limit; 0: it is not
		woken bool          // the connection knows that there is something
		over  bool          // it takes nothing more
	}
}

// feedPiece is how much of a queue is written at once, bytes. Messages of this size are not copied for each client.
const feedPiece = 8 << 10

// put adds bytes that never change. It reports whether the connection must be woken, and whether the client has to go:
// it took nothing for too long.
func (f *feed) put(b []byte, limit *bufferLimit, now time.Duration) (wake, full bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.mu.over {
		return false, false
	}
	switch last := len(f.mu.queue) - 1; {
	case len(b) >= feedPiece:
		f.mu.queue = append(f.mu.queue, b)
	case last >= 0 && len(f.mu.queue[last]) < feedPiece:
		f.mu.queue[last] = append(f.mu.queue[last], b...)
	default:
		f.mu.queue = append(f.mu.queue, bytes.Clone(b))
	}
	if int64(f.mu.size) <= limit.soft {
		f.mu.heavy = 0
	}
	f.mu.size += len(b)
	f.all.Add(int64(len(b)))
	if int64(f.mu.size) > limit.soft && limit.soft > 0 && f.mu.heavy == 0 {
		f.mu.heavy = now
	}
	wake = !f.mu.woken
	f.mu.woken = true
	return wake, limit.hard > 0 && int64(f.mu.size) > limit.hard || f.mu.heavy > 0 && now-f.mu.heavy > limit.time
}

// take empties the queue. What is in it counts until it is written.
func (f *feed) take() (queue [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	queue, f.mu.queue, f.mu.woken = f.mu.queue, nil, false
	return queue
}

func (f *feed) written(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.mu.over {
		f.mu.size -= n
		f.all.Add(-int64(n))
	}
}

// end drops what waits, for ever, and returns how much that was.
func (f *feed) end() (size int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	size, f.mu.size, f.mu.queue, f.mu.over = f.mu.size, 0, nil, true
	f.all.Add(-int64(size))
	return size
}

func (f *feed) size() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.mu.size
}

// send puts something into a connection's feed.
func (s *Server) send(c *Conn, b []byte) {
	set, f := s.opts.Settings, c.needFeed()
	wake, full := f.put(b, set.PubsubBuffer.Load(), s.stopwatch()+1)
	if full {
		s.cutOff(c, "client closed for overcoming of output buffer limits")
	} else if wake {
		c.guard.wake()
	}
	if most := set.ClientMemory.Load(); most > 0 && s.fed.Load() > most {
		all := s.open()
		size := func(c *Conn) int {
			if f := c.feed.Load(); f != nil {
				return f.size()
			}
			return 0
		}
		s.cutOff(slices.MaxFunc(all, func(a, b *Conn) int { return size(a) - size(b) }),
			"client closed since all feeds together are beyond maxmemory-clients")
	}
}

// cutOff closes a client that does not take what it is sent.
func (s *Server) cutOff(c *Conn, why string) {
	size := c.feed.Load().end()
	s.stats.CutOff.Add(1)
	s.opts.Log.Warn(why, "client", c.remote, "bytes", size)
	c.guard.Close()
}

// sendFeed writes what waits for the client, whatever CLIENT REPLY says.
func (c *Conn) sendFeed() error {
	f := c.feed.Load()
	if f == nil {
		return nil
	}
	for queue := f.take(); queue != nil; queue = f.take() {
		for _, piece := range queue {
			if err := c.guard.sendPatiently(piece); err != nil {
				return err
			}
			f.written(len(piece))
		}
	}
	return nil
}

// wake makes a connection that waits for its client look at its feed. Any goroutine may call it.
func (g *guard) wake() {
	g.woken.Store(true)
	_ = g.Conn.SetReadDeadline(past)
}

var past = time.Unix(1, 0)

// awake reports whether a read ended, or must not begin, since somebody called wake. An error that came for the
// deadline that was set is none of it.
func (g *guard) awake(err error) bool {
	if err == nil {
		return g.woken.Load()
	}
	return errors.Is(err, os.ErrDeadlineExceeded) && !g.draining.Load() &&
		(g.armed.IsZero() || time.Now().Before(g.armed))
}

// sendPatiently is send to a client that need not take what it is sent at any time: its feed is bounded.
func (g *guard) sendPatiently(b []byte) error {
	if err := g.Conn.SetWriteDeadline(time.Time{}); err != nil {
		return err
	}
	g.patient.Store(true)
	defer g.patient.Store(false)
	if g.draining.Load() {
		return errDraining
	}
	g.writeBy = 0
	n, err := g.write(b)
	g.conn.bytesOut.Add(int64(n))
	g.conn.srv.stats.BytesOut.Add(int64(n))
	return err
}
