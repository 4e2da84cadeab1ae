package tcp

import (
	"crypto/hmac"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"slices"

	"shoal/ring"
)

// The handshake, after the preamble byte:
//
//	dialler  -> hello
//	acceptor -> hello            both now know version, cluster and ID, and disconnect on a mismatch
//	dialler  -> proof
//	acceptor -> verdict, proof
//
// The dialler proves first, so that an unauthenticated client receives nothing derived from the secret.

// newHello returns this node's hello, with a fresh nonce, for a connection of the given kind.
func (t *Transport) newHello(kind byte, to ring.NodeID) hello {
	h := hello{Identity: t.cfg.Self()}
	if kind == preamblePeer {
		h.Capabilities |= uint64(t.executors-1) << executorsShift
	}
	if kind == preamblePeer && t.cfg.Progress != nil {
		h.Capabilities |= CapProgress
		h.Recorded = t.cfg.Progress.Recorded(to)
	}
	_, _ = rand.Read(h.nonce[:]) // never fails
	return h
}

// greet performs the dialler's side of the handshake. want is the node that must answer, or 0 for any.
func (t *Transport) greet(conn net.Conn, kind byte, want ring.NodeID, at place) (Identity, error) {
	bound, err := binding(conn)
	if err != nil {
		return Identity{}, err
	}
	self := t.newHello(kind, want)
	self.Capabilities |= at.capabilities()
	mine := self.encode()
	if _, err := conn.Write(append([]byte{kind}, mine...)); err != nil {
		return Identity{}, err
	}
	other, theirs, err := readHello(conn)
	if err != nil {
		return Identity{}, err
	}
	if err := compatible(self.Identity, other.Identity, kind); err != nil {
		return Identity{}, err
	}
	if err := t.checkLevel(other.Identity, kind); err != nil {
		return Identity{}, err
	}
	// A request may go to another process with this node's ID: that is how a copy finds the original.
	if other.Node == self.Node && (other.Incarnation == self.Incarnation || kind != preambleRequest) {
		return Identity{}, ErrSelf
	}
	if want != 0 && other.Node != want {
		return Identity{}, fmt.Errorf("%w: %s", ErrIdentity, other.Node.Hex())
	}
	p := proof(t.keys[0], roleDialler, kind, mine, theirs, bound)
	if _, err := conn.Write(p[:]); err != nil {
		return Identity{}, err
	}
	return other.Identity, t.readVerdict(conn, proof(t.keys[0], roleAcceptor, kind, mine, theirs, bound))
}

// readVerdict reads the acceptor's verdict and proof.
func (t *Transport) readVerdict(conn net.Conn, want [proofSize]byte) error {
	var b [1 + proofSize]byte
	if _, err := io.ReadFull(conn, b[:]); err != nil {
		return silent(err)
	}
	if int(b[0]) >= len(verdicts) {
		return fmt.Errorf("%w: verdict %d", ErrProtocol, b[0])
	}
	if err := verdicts[b[0]]; err != nil {
		return fmt.Errorf("rejected by the peer: %w", err)
	}
	if !hmac.Equal(b[1:], want[:]) {
		return ErrSecret
	}
	return nil
}

// answer performs the acceptor's side of the handshake. judge decides whether to accept the authenticated identity.
func (t *Transport) answer(conn net.Conn, kind byte, judge func(Identity) byte) (Identity, error) {
	bound, err := binding(conn)
	if err != nil {
		return Identity{}, err
	}
	other, theirs, err := readHello(conn)
	if err != nil {
		return Identity{}, err
	}
	self := t.newHello(kind, other.Node)
	mine := self.encode()
	if _, err := conn.Write(mine); err != nil {
		return Identity{}, err
	}
	if err := compatible(self.Identity, other.Identity, kind); err != nil {
		return other.Identity, err
	}
	if err := t.checkLevel(other.Identity, kind); err != nil {
		return other.Identity, err
	}
	var shown [proofSize]byte
	if _, err := io.ReadFull(conn, shown[:]); err != nil {
		return other.Identity, silent(err)
	}
	verdict := byte(verdictSecret)
	used := slices.IndexFunc(t.keys, func(key []byte) bool {
		want := proof(key, roleDialler, kind, theirs, mine, bound)
		return hmac.Equal(shown[:], want[:])
	})
	if used >= 0 {
		verdict = judge(other.Identity)
	}
	last := make([]byte, 1, 1+proofSize)
	last[0] = verdict
	if verdict == verdictOK {
		p := proof(t.keys[used], roleAcceptor, kind, theirs, mine, bound)
		last = append(last, p[:]...)
	}
	if _, err := conn.Write(last[:cap(last)]); err != nil {
		return other.Identity, err
	}
	return other.Identity, verdicts[verdict]
}

// readHello returns the peer's hello and its raw bytes. The proofs cover all those bytes, including unknown fields.
func readHello(conn net.Conn) (hello, []byte, error) {
	var head [helloHead]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return hello{}, nil, silent(err)
	}
	n, err := helloLeft(head)
	if err != nil {
		return hello{}, nil, err
	}
	b := append(make([]byte, 0, helloHead+n), head[:]...)[:helloHead+n]
	if _, err := io.ReadFull(conn, b[helloHead:]); err != nil {
		return hello{}, nil, silent(err)
	}
	h, err := decodeHello(b)
	return h, b, err
}
