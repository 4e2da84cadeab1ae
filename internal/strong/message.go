package strong

import (
	"shoal/internal/binread"
	"shoal/internal/wire"
	"shoal/ring"
)

// A message is the Blob of a wire.MsgStrong: its kind, the database, the generation and the body of its kind. All
// numbers are varints. The values are part of the peer protocol, and a receiver ignores a kind that it does not know.
type kind uint64

const (
	msgRaft     kind = iota + 1 // a raftpb.Message
	msgAdverts                  // for all databases; see appendAdverts
	msgRequest                  // ID, the leader's term, ms until the deadline, operations
	msgResults                  // ID, results; the operations that have none were not applied, and may be sent again
	msgWait                     // ID, ms until the request's new deadline
	msgChunk                    // of a snapshot; see chunk
	msgChunked                  // its answer: the transfer's ID, the next chunk that the receiver wants
	msgDismiss                  // the receiver may delete its replica: the applied index, perhaps the replica
	msgApplied                  // ID, the leader's applied index; precedes msgResults if the receiver is caching
	msgNewTerm                  // asks the leader of a term to hand over: the term, whether it was relayed
	msgWantRows                 // asks for a refresh, from level 4 on: the sender's replica, its applied index
	msgTolerate                 // from level 4 on: ms for which the leader may be silent; see tolerance.go
)

func newMessage(k kind, db int, generation uint64, bodyBytes int) []byte {
	const headerBytes = 48 // with a few numbers of the body
	return appendNumbers(make([]byte, 0, headerBytes+bodyBytes), uint64(k), uint64(db), generation)
}

// slotOf returns the slot by which a message finds its connection. Its kind and its database take one byte each.
func slotOf(message []byte) ring.Slot {
	if kind(message[0]) == msgAdverts {
		return wire.EverySlot
	}
	return wire.DatabaseSlot(int(message[1]))
}

// peer is a connected node.
type peer struct {
	id      ring.NodeID
	since   int64
	adverts [ring.Databases]advert

	blockingUntil [ring.Databases]int64 // its clients count as blocked on the database
}

// advert is what a node tells all others about a database, so that they find its leader and the leader finds replicas.
type advert struct {
	generation uint64      // in the node's ring map
	replica    uint64      // the Raft ID of its live replica; 0: none
	term       uint64      // of the leader
	leader     ring.NodeID // the node itself, or one that it hears; 0: none
	fit        bool        // to lead
	stores     bool        // it has rows of the database, possibly without a live replica
	caching    bool        // its clients cache keys
	full       bool        // its disk has no room for entries
	bytes      uint64      // of its rows; only if it is full
}

func appendAdverts(b []byte, adverts *[ring.Databases]advert) []byte {
	for db := range adverts {
		if a := &adverts[db]; a.generation != 0 {
			fields := appendNumbers(nil, a.generation, a.replica, a.term, uint64(a.leader), bit(a.fit), bit(a.stores))
			if a.caching || a.full {
				fields = appendNumbers(fields, bit(a.caching))
			}
			if a.full {
				fields = appendNumbers(fields, a.bytes)
			}
			b = appendBytes(appendNumbers(b, uint64(db)), fields)
		}
	}
	return b
}

func readAdverts(r *binread.Reader) (adverts [ring.Databases]advert) {
	for r.More() {
		db, x := r.Uvarint(), binread.New(r.Bytes())
		a := advert{
			x.Uvarint(), x.Uvarint(), x.Uvarint(), ring.NodeID(x.Uvarint()), x.Bool(), x.Bool(), false, false, 0,
		}
		a.caching = x.More() && x.Bool()
		if a.full = x.More(); a.full {
			a.bytes = x.Uvarint()
		}
		if db >= ring.Databases || x.Failed() {
			r.Fail()
			break
		}
		adverts[db] = a
	}
	return adverts
}
