package resp

import (
	"errors"
	"maps"
	"slices"
	"sync"
)

// clientRegistry is the set of a server's connections. After beginDrain it only shrinks.
type clientRegistry struct {
	stop  chan struct{} // closed when draining begins
	empty chan struct{} // closed when draining has begun and no connection is left

	mu       sync.Mutex
	conns    map[int64]*Conn
	draining bool
}

func newClientRegistry() *clientRegistry {
	return &clientRegistry{stop: make(chan struct{}), empty: make(chan struct{}), conns: map[int64]*Conn{}}
}

var errMaxClients = errors.New("resp: max number of clients reached")

// add registers a connection. It fails with errDraining, or with errMaxClients if there are already limit connections.
func (r *clientRegistry) add(c *Conn, limit int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.draining:
		return errDraining
	case int64(len(r.conns)) >= limit:
		return errMaxClients
	}
	r.conns[c.id] = c
	return nil
}

func (r *clientRegistry) remove(c *Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, had := r.conns[c.id]; !had {
		return
	}
	delete(r.conns, c.id)
	close(c.ended)
	if r.draining && len(r.conns) == 0 {
		close(r.empty)
	}
}

func (r *clientRegistry) has(c *Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.conns[c.id] == c
}

// beginDrain rejects further connections. It returns false if it was called before.
func (r *clientRegistry) beginDrain() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.draining {
		return false
	}
	r.draining = true
	close(r.stop)
	if len(r.conns) == 0 {
		close(r.empty)
	}
	return true
}

func (r *clientRegistry) isDraining() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.draining
}

func (r *clientRegistry) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.conns)
}

// all returns the connections in no particular order.
func (r *clientRegistry) all() []*Conn {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.AppendSeq(make([]*Conn, 0, len(r.conns)), maps.Values(r.conns))
}

// open is like all, but omits connections that are killed or closed, and not yet removed.
func (r *clientRegistry) open() []*Conn {
	return slices.DeleteFunc(r.all(), func(c *Conn) bool { return c.socket.stopped.Load() })
}

// find returns the connection with an ID, or nil if there is none or it is closing.
func (r *clientRegistry) find(id int64) *Conn {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := r.conns[id]; c != nil && !c.quitting.Load() && !c.socket.stopped.Load() {
		return c
	}
	return nil
}
