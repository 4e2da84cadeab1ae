package strong

import (
	"errors"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// disk is what a node stores of one database. The header, the state and the log entries are plain rows of a partition
// of their own, so the store's write-ahead log orders them with the keys.
type disk struct {
	*env
	db     int
	exists bool // there is a stored replica, which the next fields describe
	header
	state state
	log   entryLog

	damaged bool // a row was found unreadable
	stuck   bool // the next entry changes such a row, and may be applied in part
	filling bool // the spare partition is receiving a snapshot
	scratch []byte
	refs    []wire.Ref // scratch space for Store.Touch
}

var headerKey = []byte("header")

func (d *disk) logPartition() ring.Partition { return logPartition(d.ring.Q, d.db) }

func (d *disk) rows() ring.Partition { return d.logPartition() + 1 + ring.Partition(bit(d.secondRows)) }

func (d *disk) spare() ring.Partition {
	return d.logPartition() + 2 - ring.Partition(bit(d.secondRows))
}

func (d *disk) ref(key []byte) wire.Ref {
	return wire.Ref{Partition: d.rows(), Slot: ring.SlotOf(key), Key: key}
}

// intact reports whether a partition exists and has not lost its rows.
func (d *disk) intact(p ring.Partition) bool {
	r := d.store.Replica(p)
	return r != nil && !r.Syncing
}

var errMissing = errors.New("a record is missing")

func (d *disk) read(key []byte) ([]byte, error) {
	row, err := d.store.Look(wire.Ref{Partition: d.logPartition(), Key: key})
	if err == nil && len(row.Versions) != 1 {
		err = errMissing
	}
	if err != nil {
		return nil, err
	}
	return row.Versions[0].Payload, nil
}

// recordDot is the dot of every row in a log's partition. Those rows are never merged.
var recordDot = causal.Dot{Actor: 1, Seq: 1}

func (d *disk) write(key, value []byte) {
	d.store.Keep(wire.Ref{Partition: d.logPartition(), Key: key}, causal.Row{
		Versions: []causal.Version{{Dot: recordDot, Kind: causal.KindString, Payload: value}},
		Vector:   causal.Vector{recordDot},
	})
}

func (d *disk) save() {
	// decodeHeader rejects any other header, so the replica would be lost at the next start.
	if invariant.Enabled {
		invariant.Check(d.base <= d.state.index && d.state.index <= d.last, "the applied index is in the log")
		invariant.Check(d.commit <= d.last, "committed entries are stored")
	}
	d.scratch = appendHeader(d.scratch[:0], &d.header, &d.state)
	d.write(headerKey, d.scratch)
}

// load reads the stored replica, if there is one. The error says why one that was found is lost or unusable.
func (d *disk) load() error {
	if d.store.Replica(d.logPartition()) == nil {
		return nil
	}
	b, err := d.read(headerKey)
	if err == errMissing && d.intact(d.logPartition()) {
		return nil // its first snapshot was interrupted
	}
	if err == nil {
		d.header, d.state, err = decodeHeader(b)
	}
	if err == nil && !d.intact(d.rows()) {
		err = errors.New("its rows are missing")
	}
	if err != nil {
		d.forget()
		return err
	}
	d.exists = true
	return d.loadLog()
}

// markLost records that the stored replica must not take part in its group again.
func (d *disk) markLost() {
	if d.exists && !d.lost {
		d.lost, d.unnamed = true, false
		d.save()
	}
}

// forget gives up the stored replica. clean deletes it.
func (d *disk) forget() { *d = disk{env: d.env, db: d.db} }

// unused returns the partitions that exist and hold nothing of value.
func (d *disk) unused() (list []ring.Partition) {
	add := func(p ring.Partition, used bool) {
		if !used && d.store.Replica(p) != nil {
			list = append(list, p)
		}
	}
	add(d.logPartition(), d.exists || d.filling)
	add(d.rows(), d.exists)
	add(d.spare(), d.filling)
	return list
}

// clean deletes the unused partitions, and reports whether none is left.
func (d *disk) clean() bool {
	unused := d.unused()
	if len(unused) == 0 {
		return true
	}
	done, err := d.store.Drop(unused...)
	return done && err == nil
}

// prepareSpare makes the spare partition an empty one. If it returns false, try again later.
func (d *disk) prepareSpare() bool {
	d.filling = false
	if d.health.DiskFull || !d.clean() {
		return false
	}
	needed := []ring.Partition{d.spare()}
	if !d.exists {
		needed = append(needed, d.logPartition())
	}
	d.filling = d.store.Create(needed...) == nil
	return d.filling
}

// replace atomically makes the stored replica one with an empty log. Its rows are those of the spare partition if that
// is being filled. h needs only the identity and the hard state.
func (d *disk) replace(h header, s state) {
	h.secondRows, d.damaged, d.stuck = d.secondRows != d.filling, false, false
	h.base, h.baseTerm, h.last, h.commit, h.term = s.index, s.term, s.index, s.index, max(h.term, s.term)
	d.store.Together(func() {
		d.deleteEntries(d.base+1, d.last)
		d.exists, d.filling, d.header, d.state, d.log = true, false, h, s, entryLog{}
		d.save()
	})
}

// dropUnreadable deletes the rows that a snapshot could not send, and passes their keys to dropped. It returns false if
// it must be repeated.
func (d *disk) dropUnreadable(dropped func(key []byte)) (done bool) {
	if d.closeHoles != nil && !d.closeHoles(d.rows()) {
		return false
	}
	const beforeAnyExpiry = 0 // a snapshot also has the expired rows
	for from := ring.Cursor(0); !done; {
		var keys [][]byte
		next, end, err := d.store.List(d.rows(), from, types.MaxPageRows, types.MaxPageBytes, beforeAnyExpiry,
			func(_ ring.Cursor, key []byte, _ causal.Kind) { keys = append(keys, slices.Clone(key)) })
		for _, key := range slices.DeleteFunc(keys, d.isReadable) {
			d.store.Delete(d.ref(key))
			dropped(key)
		}
		if err == nil && !end && next == from {
			return false
		}
		from, done = next, end || err != nil
	}
	return true
}

// isReadable reads a row with all of its pages, and reports whether that finds no corruption.
func (d *disk) isReadable(key []byte) bool {
	row, err := d.store.Look(d.ref(key))
	if err == nil && row.Paged() {
		err = causal.Try(func() { row.Flat() })
	}
	return !errors.Is(err, causal.ErrUnreadable)
}

// startGeneration makes the stored rows, or an empty spare partition, those of a new generation with one voter.
func (d *disk) startGeneration(replaces uint64) {
	id := d.newID()
	d.replace(header{generation: id, replica: id, unnamed: true, replaces: replaces}, state{
		index: d.state.index + 1, term: d.term + 1, // no log begins at 0, so every other replica needs a snapshot
		actor: causal.NewActor(d.wall(), uint32(d.cfg.Random())), seen: slices.Clone(d.state.seen), hlc: d.state.hlc,
		members: []member{{id, d.cfg.Self}}, conf: &pb.ConfState{Voters: []uint64{id}, AutoLeave: new(false)},
	})
}
