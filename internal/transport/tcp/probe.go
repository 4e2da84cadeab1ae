package tcp

import (
	"context"
	"time"
)

// Probe returns the identity of the node at addr, authenticated by the cluster secret, and disconnects. The errors come
// from the handshake, the network (including a refused connection) or ctx.
func (t *Transport) Probe(ctx context.Context, addr string) (Identity, error) {
	conn, limit, err := t.dial(ctx, addr)
	if err != nil {
		return Identity{}, err
	}
	defer t.drop(conn)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(limit))
	return t.greet(conn, preambleRequest, 0)
}
