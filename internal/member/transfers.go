package member

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

const (
	maxTransfers  = 1024 // further ones keep the deadline of their size
	transferEvery = 250  // ms between two looks at a transfer's connection
)

// transfers follows the large answers that repair awaits. A link between sites may be slower than wire.Travel assumes.
// Repair would then ask again, and each further copy would delay the others, so that none ever came in time. While a
// peer's fragments arrive, its announcements are therefore repeated here, which restarts the deadlines.
type transfers struct {
	travel    wire.Travel
	receiving func(peer ring.NodeID) bool // nil: none is followed
	list      []transfer
	lookAt    int64
}

type transfer struct {
	from         ring.NodeID
	announcement wire.Message
	until        int64 // when it is no longer followed
}

// announced takes a wire.MsgLargeAnswer. Clients' operations are not repeated, and keep their deadlines.
func (x *transfers) announced(now int64, from ring.NodeID, msg *wire.Message) {
	kind, bytes := msg.Announced()
	if x.receiving == nil || kind != wire.MsgSynced && kind != wire.MsgFullSynced && kind != wire.MsgFetched {
		return
	}
	x.arrived(from, kind, msg.ID)
	if len(x.list) < maxTransfers {
		x.list = append(x.list, transfer{from, wire.AnnounceLarge(kind, msg.ID, bytes), now + x.travel.Longest(bytes)})
	}
}

// arrived ends the transfer of an answer, if it was announced.
func (x *transfers) arrived(from ring.NodeID, answer wire.Kind, id uint64) {
	x.list = slices.DeleteFunc(x.list, func(t transfer) bool {
		kind, _ := t.announcement.Announced()
		return t.from == from && kind == answer && t.announcement.ID == id
	})
}

// due returns the transfers whose announcements are to be repeated now.
func (x *transfers) due(now int64) (moving []transfer) {
	if len(x.list) == 0 || now < x.lookAt {
		return nil
	}
	x.lookAt = now + transferEvery
	x.list = slices.DeleteFunc(x.list, func(t transfer) bool { return now >= t.until })
	for _, t := range x.list {
		if x.receiving(t.from) {
			moving = append(moving, t)
		}
	}
	return moving
}

// forget drops the transfers from a peer that disconnected.
func (x *transfers) forget(peer ring.NodeID) {
	x.list = slices.DeleteFunc(x.list, func(t transfer) bool { return t.from == peer })
}
