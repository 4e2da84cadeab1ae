package wire

import (
	"encoding/binary"

	"shoal/internal/causal"
	"shoal/ring"
)

// FsyncRequest asks a node to fsync its log and then to report on some partitions.
type FsyncRequest struct {
	Partitions []ring.Partition
	Behind     []ring.Partition // those in which it lacks writes, and should sync with the other owners
}

// FsyncReport answers an FsyncRequest.
type FsyncReport struct {
	W          int   // the sender's write quorum
	Lost       bool  // the sender booted after a power failure that may have cost it acknowledged writes
	LostAgo    int64 // milliseconds since that boot
	Partitions []PartitionReport
}

// PartitionReport is what a node holds of a partition.
type PartitionReport struct {
	Partition      ring.Partition
	Hints          bool // it holds hints
	Serves         bool // it has a replica that is not in a full sync; otherwise the rest is empty
	InSync         bool
	Clock, Durable causal.Clock
}

// The bits of a PartitionReport's flags.
const (
	reportHints = 1 << iota
	reportServes
	reportInSync
)

// Encode returns the Blob of a MsgFsync: the two lists, each as its length and its partitions.
func (q FsyncRequest) Encode() []byte {
	var b []byte
	for _, list := range [][]ring.Partition{q.Partitions, q.Behind} {
		b = binary.AppendUvarint(b, uint64(len(list)))
		for _, p := range list {
			b = binary.BigEndian.AppendUint16(b, uint16(p))
		}
	}
	return b
}

// DecodeFsyncRequest decodes the Blob of a MsgFsync. It ignores further bytes, which a later release may add.
func DecodeFsyncRequest(blob []byte) (q FsyncRequest, err error) {
	r := reader{b: blob}
	for _, list := range []*[]ring.Partition{&q.Partitions, &q.Behind} {
		for range r.count(2) {
			*list = append(*list, r.partition())
		}
	}
	return q, r.err
}

// Encode returns the Blob of a MsgFsynced: W and Lost as bytes, LostAgo, the number of partitions, and for each of them
// its number, its flags and its two clocks.
func (x FsyncReport) Encode() []byte {
	b := binary.AppendVarint([]byte{byte(x.W), bitIf(x.Lost, 1)}, x.LostAgo)
	b = binary.AppendUvarint(b, uint64(len(x.Partitions)))
	for i := range x.Partitions {
		p := &x.Partitions[i]
		b = binary.BigEndian.AppendUint16(b, uint16(p.Partition))
		b = append(b, bitIf(p.Hints, reportHints)|bitIf(p.Serves, reportServes)|bitIf(p.InSync, reportInSync))
		b = appendSized(appendSized(b, p.Clock.Append), p.Durable.Append)
	}
	return b
}

func bitIf(set bool, bit byte) byte {
	if set {
		return bit
	}
	return 0
}

// DecodeFsyncReport decodes the Blob of a MsgFsynced. It ignores further bytes, which a later release may add.
func DecodeFsyncReport(blob []byte) (FsyncReport, error) {
	r := reader{b: blob}
	x := FsyncReport{W: int(r.byte()), Lost: r.byte() != 0, LostAgo: r.varint()}
	for range r.count(11) {
		p, flags := r.partition(), r.byte()
		x.Partitions = append(x.Partitions, PartitionReport{
			Partition: p, Hints: flags&reportHints != 0, Serves: flags&reportServes != 0,
			InSync: flags&reportInSync != 0, Clock: *r.clock(), Durable: *r.clock(),
		})
	}
	return x, r.err
}
