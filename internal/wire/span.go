package wire

import "shoal/ring"

// Two nodes have one connection for each span of the one with more executors, so a connection joins exactly two
// executors. An executor therefore has a single connection to a peer, unless the peer has more executors. It is then
// divided: its messages must take the connection of their slot, and state that describes a connection exists once for
// each.

// PeerSpans knows which connected peers are divided, as one executor sees them. The zero value is that of a node with
// one executor, and no peers.
type PeerSpans struct {
	Own     ring.Span
	divided map[ring.NodeID][]ring.Span
}

// Set records how many executors a connected peer has.
func (s *PeerSpans) Set(peer ring.NodeID, executors int) {
	s.Forget(peer)
	parts := s.Own.Parts(executors)
	if parts == nil {
		return
	}
	if s.divided == nil {
		s.divided = map[ring.NodeID][]ring.Span{}
	}
	s.divided[peer] = parts
}

// Forget removes a peer that has disconnected.
func (s *PeerSpans) Forget(peer ring.NodeID) { delete(s.divided, peer) }

// Divided reports whether there are several connections to a peer. s may be nil.
func (s *PeerSpans) Divided(peer ring.NodeID) bool {
	return s != nil && len(s.divided) > 0 && s.divided[peer] != nil
}

var onlyConnection = []ring.Span{{}}

// Of returns the spans of the connections to a peer, in order. The only one has the zero Span. s may be nil.
func (s *PeerSpans) Of(peer ring.NodeID) []ring.Span {
	if !s.Divided(peer) {
		return onlyConnection
	}
	return s.divided[peer]
}

// Position returns the index of a span in the result of Of.
func (s *PeerSpans) Position(peer ring.NodeID, span ring.Span) int {
	return int(span.Index) % len(s.Of(peer))
}

// At returns the span of the connection to a peer that carries a slot. A slot outside Own gets one of them too.
func (s *PeerSpans) At(peer ring.NodeID, slot ring.Slot) ring.Span {
	all := s.Of(peer)
	return all[ring.SpanIndex(slot, all[0].Of())%len(all)]
}

// The ID of a request names a slot of the executor that has issued it, in four bits. The executors of a node then never
// use the same ID, and an answer needs nothing else to find its connection. The two bits above are the issuer's.
const (
	idSpanShift = 58
	idSpanBits  = (ring.MaxSpans - 1) << idSpanShift
)

// FirstID returns the number from which the executor of a span counts its IDs.
func FirstID(s ring.Span) uint64 { return IDAt(0, s.First()) }

// IDAt returns an ID that is changed to name a slot.
func IDAt(id uint64, slot ring.Slot) uint64 {
	return id&^idSpanBits | uint64(ring.SpanIndex(slot, ring.MaxSpans))<<idSpanShift
}

// SlotOfID returns a slot of the executor that has issued an ID.
func SlotOfID(id uint64) ring.Slot {
	return ring.SpanAt(int(id&idSpanBits>>idSpanShift), ring.MaxSpans).First()
}

// Routing says how a message finds its connection to a divided peer, unless its Span names one.
type Routing uint8

// The ways of routing.
const (
	ByPartition Routing = iota + 1
	BySlot
	ByOperation // the partition of its Op
	ByID        // see SlotOfID
	ByContent   // it lists items of several connections, and must be split
	ToAll       // each executor takes what concerns it
	ToFirst     // it concerns the whole node
)

var routings = [itemKinds]Routing{
	MsgOp: ByOperation, MsgStrong: BySlot, MsgEntries: ByContent, MsgStored: ByContent,

	MsgWrite: ByPartition, MsgFlush: ByPartition, MsgRead: ByPartition, MsgClockRead: ByPartition,
	MsgSync: ByPartition, MsgSynced: ByPartition, MsgSums: ByPartition, MsgKeys: ByPartition, MsgHashed: ByPartition,
	MsgFetch: ByPartition, MsgFetched: ByPartition, MsgHint: ByPartition, MsgDurable: ByPartition,
	MsgAdvert: ByPartition, MsgFullSync: ByPartition, MsgFullSynced: ByPartition, MsgActor: ByPartition,
	MsgActorKnown: ByPartition, MsgRetireActor: ByPartition, MsgList: ByPartition, MsgListed: ByPartition,
	MsgReadAll: ByPartition, MsgWriteAll: ByPartition, MsgHintAll: ByPartition, MsgAwait: ByPartition,
	MsgTurn: ByPartition, MsgLeave: ByPartition, MsgLacks: ByPartition, MsgUsed: ByPartition, MsgFollows: ByPartition,
	MsgHorizon: ByPartition, MsgBelowHorizon: ByPartition,

	MsgInvalid: ByID, MsgResult: ByID, MsgAck: ByID, MsgRow: ByID, MsgClock: ByID, MsgWritten: ByID, MsgRowAll: ByID,
	MsgLargeAnswer: ByID, MsgUnsupported: ByID, MsgLock: ByID, MsgLocked: ByID, MsgUnlock: ByID, MsgFsynced: ByID,
	MsgChecked: ByID,

	MsgMap: ToAll, MsgSyncing: ToAll, MsgRetired: ToAll, MsgLease: ToAll, MsgFsync: ToAll, MsgDurables: ToAll,
	MsgUses: ToAll,

	MsgAgree: ToFirst, MsgStream: ToFirst, MsgStreamAck: ToFirst,

	// Their senders always set Span, or never send them to a divided peer.
	MsgLeased: ToFirst, MsgBallot: ToFirst, MsgQuota: ToFirst, MsgSurvey: ToFirst, MsgCheck: ToFirst,
}

// Routing returns how the message finds its connection.
func (msg *Message) Routing() Routing {
	switch {
	case msg.Kind >= itemKinds:
		return ByID
	case msg.Kind == MsgStrong && msg.Slot == EverySlot:
		return ToAll
	}
	return routings[msg.Kind]
}

// EverySlot is the Slot of a MsgStrong that concerns all databases.
const EverySlot ring.Slot = ring.Slots

// RoutedSlot returns the slot that decides the connection of a message, in a cluster with q partitions. The message's
// Routing must be neither ByContent nor ToAll.
func (msg *Message) RoutedSlot(q int) ring.Slot {
	switch msg.Routing() {
	case ByPartition:
		return ring.Slot(int(msg.Partition) * ring.Slots / q)
	case ByOperation:
		return ring.Slot(int(msg.Op.Partition) * ring.Slots / q)
	case BySlot:
		return msg.Slot
	case ByID:
		return SlotOfID(msg.ID)
	}
	return 0
}

// DatabaseSlot returns the slot of a strong database's messages.
func DatabaseSlot(db int) ring.Slot { return ring.SpanAt(db, ring.Databases).First() }
