package tcp

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"shoal/ring"
)

// The first byte of a connection.
const (
	preamblePeer    = 'P'
	preambleRequest = 'S'
	preambleGossip  = 'G'
)

const (
	nonceSize    = 32
	helloHead    = 4 + 2
	helloSize    = helloHead + 2 + 2 + 8 + 16 + 8 + 8 + nonceSize
	recordedSize = 8 + 8 // follows the nonce, with CapProgress
	maxHello     = 1024
	proofSize    = sha256.Size
)

// magic also identifies the layout of the handshake.
var magic = [4]byte{'s', 'h', 'l', '1'}

// hello is the first handshake message of each end.
type hello struct {
	Identity
	nonce [nonceSize]byte
}

// encode returns, big-endian: magic, remaining length u16, oldest and newest supported version u16, capabilities u64,
// cluster, node u64, incarnation u64, nonce, and with CapProgress the recorded boot u64 and position u64. A later
// version may append fields.
func (h hello) encode() []byte {
	b := append(make([]byte, 0, helloSize), magic[:]...)
	b = binary.BigEndian.AppendUint16(b, 0)
	b = binary.BigEndian.AppendUint16(b, h.Oldest)
	b = binary.BigEndian.AppendUint16(b, h.Version)
	b = binary.BigEndian.AppendUint64(b, h.Capabilities)
	b = append(b, h.Cluster[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(h.Node))
	b = binary.BigEndian.AppendUint64(b, h.Incarnation)
	b = append(b, h.nonce[:]...)
	if h.Capabilities&CapProgress != 0 {
		b = binary.BigEndian.AppendUint64(b, h.Recorded.Boot)
		b = binary.BigEndian.AppendUint64(b, h.Recorded.Position)
	}
	binary.BigEndian.PutUint16(b[4:], uint16(len(b)-helloHead))
	return b
}

// helloLeft returns how many bytes follow the head of a hello. The error wraps ErrProtocol.
func helloLeft(head [helloHead]byte) (int, error) {
	n := int(binary.BigEndian.Uint16(head[4:]))
	if [4]byte(head[:4]) != magic || n < helloSize-helloHead || n > maxHello {
		return 0, fmt.Errorf("%w: the other end is not shoal, or runs shoal 0.1.0; "+
			"to upgrade from 0.1.0, stop all nodes first", ErrProtocol)
	}
	return n, nil
}

// decodeHello decodes arbitrary bytes, of which there must be at least helloSize. The error wraps ErrProtocol.
func decodeHello(b []byte) (hello, error) {
	var h hello
	h.Oldest = binary.BigEndian.Uint16(b[6:])
	h.Version = binary.BigEndian.Uint16(b[8:])
	h.Capabilities = binary.BigEndian.Uint64(b[10:])
	h.Cluster = ring.ClusterID(b[18:34])
	h.Node = ring.NodeID(binary.BigEndian.Uint64(b[34:]))
	h.Incarnation = binary.BigEndian.Uint64(b[42:])
	h.nonce = [nonceSize]byte(b[50:])
	if h.Capabilities&CapProgress != 0 {
		if len(b) < helloSize+recordedSize {
			return hello{}, fmt.Errorf("%w: the handshake lacks the recorded log position", ErrProtocol)
		}
		h.Recorded.Boot = binary.BigEndian.Uint64(b[helloSize:])
		h.Recorded.Position = binary.BigEndian.Uint64(b[helloSize+8:])
	}
	if h.Node == 0 {
		return hello{}, fmt.Errorf("%w: no node id", ErrProtocol)
	}
	return h, nil
}

// The role is part of a proof, so that one end's proof cannot be replayed as the other's.
const (
	roleDialler  = 'd'
	roleAcceptor = 'a'
)

// proof returns an HMAC-SHA256 of the role, the connection kind, both hellos and the TLS binding. It covers the other
// end's nonce, so it was made for this connection by a holder of the key.
func proof(key []byte, role, kind byte, dialler, acceptor, bound []byte) [proofSize]byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte{role, kind})
	mac.Write(dialler)
	mac.Write(acceptor)
	mac.Write(bound)
	var out [proofSize]byte
	mac.Sum(out[:0])
	return out
}

// The acceptor's verdict on a dialler, sent as one byte before its own proof.
const (
	verdictOK = iota
	verdictSecret
	verdictUnknown
	verdictIdentity
	verdictDirection
	verdictStale
	verdictBusy
)

// verdicts maps verdict bytes to errors.
var verdicts = [...]error{
	verdictOK: nil, verdictSecret: ErrSecret, verdictUnknown: ErrUnknownPeer, verdictIdentity: ErrIdentity,
	verdictDirection: ErrDirection, verdictStale: ErrStale, verdictBusy: ErrBusy,
}

// compatible returns an error if two nodes cannot communicate. A one-shot request may come from another cluster, or
// from a node without one.
func compatible(a, b Identity, kind byte) error {
	if a.Version < b.Oldest || b.Version < a.Oldest {
		return fmt.Errorf("%w: one node supports versions %d to %d and the other %d to %d",
			ErrVersion, a.Oldest, a.Version, b.Oldest, b.Version)
	}
	if kind == preamblePeer && a.Incarnation == b.Incarnation && a.Node != b.Node {
		return ErrSameIncarnation
	}
	if kind != preambleRequest && (a.Cluster != b.Cluster || a.Cluster == ring.ClusterID{}) {
		return ErrCluster
	}
	return nil
}
