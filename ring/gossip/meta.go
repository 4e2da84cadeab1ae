package gossip

import (
	"encoding/binary"
	"fmt"

	"shoal/ring"
)

// MetaMax is the maximum size of a member's announcement in bytes.
const MetaMax = 512

// metaVersion is the first byte. A later version may only append fields, which older nodes skip.
const metaVersion = 1

// Meta is what a member announces in addition to its ID and cluster.
type Meta struct {
	Name   string // human name
	Client string // host:port that clients connect to
	Peer   string // host:port of the peer port
	Boot   uint64 // increases with each start, and so supersedes earlier announcements
	TLS    uint16 // port for TLS clients; 0: none
}

// announcement is Meta with what ties it to a node.
type announcement struct {
	cluster ring.ClusterID
	node    ring.NodeID
	meta    Meta
}

// encode returns version, cluster, node, boot, then each string with its length before it, and the port. The error is
// ErrMeta when that is more than MetaMax bytes.
func (a announcement) encode() ([]byte, error) {
	b := make([]byte, 0, 128)
	b = append(b, metaVersion)
	b = append(b, a.cluster[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(a.node))
	b = binary.BigEndian.AppendUint64(b, a.meta.Boot)
	for _, s := range []string{a.meta.Name, a.meta.Client, a.meta.Peer} {
		b = binary.AppendUvarint(b, uint64(len(s)))
		b = append(b, s...)
	}
	b = binary.BigEndian.AppendUint16(b, a.meta.TLS)
	if len(b) > MetaMax {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrMeta, len(b), MetaMax)
	}
	return b, nil
}

// decodeAnnouncement decodes a member's announcement from arbitrary bytes. The error is ErrMeta.
func decodeAnnouncement(b []byte) (announcement, error) {
	var a announcement
	const fixed = 1 + len(a.cluster) + 8 + 8
	if len(b) > MetaMax || len(b) < fixed || b[0] < metaVersion {
		return announcement{}, ErrMeta
	}
	copy(a.cluster[:], b[1:])
	a.node = ring.NodeID(binary.BigEndian.Uint64(b[1+len(a.cluster):]))
	a.meta.Boot = binary.BigEndian.Uint64(b[fixed-8:])
	if a.node == 0 {
		return announcement{}, ErrMeta
	}
	rest := b[fixed:]
	for _, s := range []*string{&a.meta.Name, &a.meta.Client, &a.meta.Peer} {
		n, used := binary.Uvarint(rest)
		if used <= 0 || n > uint64(len(rest)-used) {
			return announcement{}, ErrMeta
		}
		*s = string(rest[used : used+int(n)])
		rest = rest[used+int(n):]
	}
	if len(rest) < 2 {
		return announcement{}, ErrMeta
	}
	a.meta.TLS = binary.BigEndian.Uint16(rest)
	return a, nil
}
