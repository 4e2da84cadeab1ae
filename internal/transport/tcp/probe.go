package tcp

import "context"

// Probe returns the identity of the node at addr, authenticated by the cluster secret, and disconnects. The errors come
// from the handshake, the network (including a refused connection) or ctx.
func (t *Transport) Probe(ctx context.Context, addr string) (Identity, error) {
	conn, remote, err := t.dialRequest(ctx, addr)
	if err == nil {
		t.drop(conn)
	}
	return remote, err
}
