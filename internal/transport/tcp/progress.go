package tcp

import (
	"encoding/binary"

	"shoal/internal/wire"
	"shoal/ring"
)

// CapProgress is the capability bit of a node that reports its log position to its peers and remembers theirs. The
// transport sets it when Config.Progress is given.
const CapProgress uint64 = 1 << 63

const positionSize = 8 // payload of a typePosition unit

// ProgressKeeper helps to detect a data directory that was rolled back. Its methods must be safe for concurrent use,
// and only Admit may block.
type ProgressKeeper interface {
	// Position returns this node's log position. Peers learn of a change within one heartbeat.
	Position() uint64
	// Record notes what a peer has reported, and Recorded returns it for the next handshake with that peer.
	Record(peer ring.NodeID, p wire.Progress)
	Recorded(peer ring.NodeID) wire.Progress
	// Admit is given what a peer has recorded about this node, before any frame is exchanged with it. An error closes
	// the connection.
	Admit(peer ring.NodeID, recorded wire.Progress) error
}

// tracksProgress reports whether both ends of a link exchange positions.
func (t *Transport) tracksProgress(l *link) bool {
	return t.cfg.Progress != nil && l.remote.Capabilities&CapProgress != 0
}

// reportPosition sends this node's position to a peer, unless the peer already has it.
func (t *Transport) reportPosition(l *link) error {
	if !t.tracksProgress(l) {
		return nil
	}
	position := t.cfg.Progress.Position()
	if l.reported.Swap(position+1) == position+1 {
		return nil
	}
	unit := appendUnit(nil, typePosition, 0, false, binary.BigEndian.AppendUint64(nil, position))
	return l.channels[0].box.control(unit)
}
