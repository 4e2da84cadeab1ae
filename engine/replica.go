package engine

import (
	"encoding/binary"
	"errors"
	"iter"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// replicas is indexed by partition, because partitions are few and dense and every operation looks one up. An entry is
// nil if there is no local replica.
type replicas []*replica

func (x replicas) of(p ring.Partition) *replica {
	if int(p) < len(x) {
		return x[p]
	}
	return nil
}

func (x *replicas) set(p ring.Partition, r *replica) {
	if n := int(p) + 1 - len(*x); n > 0 {
		*x = append(*x, make(replicas, n)...)
	}
	(*x)[p] = r
}

// all iterates over the local replicas in partition order.
func (x replicas) all() iter.Seq2[ring.Partition, *replica] {
	return func(yield func(ring.Partition, *replica) bool) {
		for p, r := range x {
			if r != nil && !yield(ring.Partition(p), r) {
				return
			}
		}
	}
}

func newReplica(r causal.Replica) *replica {
	return &replica{Replica: r, dead: deadRows{walkAt: forever}}
}

func decodeReplica(b []byte) (*replica, error) {
	if len(b) < 8 {
		return nil, errors.New("too short")
	}
	r := newReplica(causal.Replica{ActorID: causal.Actor(binary.BigEndian.Uint64(b))})
	for i, c := range []*causal.Clock{&r.Clock, &r.Flushed} {
		var block []byte
		var err error
		if i == 0 {
			b = b[8:]
		}
		if block, b, err = format.TakeBlock(b); err != nil {
			return nil, err
		}
		if *c, err = causal.DecodeClock(block); err != nil {
			return nil, err
		}
	}
	var err error
	if r.Watermark, b, err = causal.DecodeVector(b); err != nil || len(b) == 0 {
		return r, err
	}
	flags := b[0]
	r.Syncing, r.loggedKnown, r.gone = flags&snapshotSyncing != 0, flags&snapshotLogged != 0, flags&snapshotGone != 0
	r.Learner = causal.Learner(flags / learnerUnit)
	b = b[1:]
	if r.loggedKnown {
		r.logged, err = decodeDotSet(b)
	} else if len(b) > 0 {
		err = errors.New("trailing bytes")
	}
	return r, err
}

// replica is the store's state for one partition. Its fields are in the order of how often they are used: a read needs
// only the first cache line, and a write the fields up to counts. See touchReplicas.
type replica struct {
	rows    *rows.Part
	gone    bool // the replica was dropped
	changed bool // since the last snapshot in Pebble
	causal.Replica
	touched uint64 // log record that holds the last change
	durable durableClock
	logged  dotSet // logged dots above the GC watermark, including those in Pebble or compacted
	counts  counts

	dots  dotIndex      // of live segments
	erase causal.Vector // the next checkpoint erases Pebble's log entries up to these dots
	dead  deadRows

	compacted compacted
	coldDead  coldCandidates

	loggedKnown bool   // the snapshot that Open read included the set logged
	lost        bool   // during Open: its clock is unreadable or claims too much
	drops       bool   // its rows in Pebble must still be erased
	droppedAt   uint64 // entries in earlier log records are ignored
}
