package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"shoal/internal/strong"
	"shoal/ring"
)

// A copy of a data directory has the identity of the original. Started by accident, it must not take the place of a
// member that answers: it stops when it finds the original at the member's last address, or when peers report that
// they are connected with it (see member.Duplicates). Started with Options.Isolated, it becomes a cluster of its own.

// ErrDuplicate is why a node stops whose identity another running process has.
var ErrDuplicate = errors.New("another process is running as this node")

func (o *Options) duplicateOf(addr string) error {
	return fmt.Errorf("%w (%s at %s), on a copy of %s or on its original: stop one of the two, or start the "+
		"copy with --isolated", ErrDuplicate, o.Name, addr, o.Dir)
}

// origin is what a starting member knows about where its data directory comes from.
type origin struct {
	opts        *Options
	self        ring.NodeID
	ring        *ring.Map
	lastAddress string // the peer address at which the node ran before this boot
}

// mayBeCopy reports whether the data directory was recognised as a copy, or is started at another address.
func (o origin) mayBeCopy() bool { return o.opts.Restored || o.lastAddress != o.opts.AnnouncePeer }

// refuseCopy fails if the original still answers at its address. It runs before the node contacts any other member.
func (o origin) refuseCopy(ctx context.Context, a requester) error {
	if o.ring == nil || len(o.ring.Members) == 1 || !o.mayBeCopy() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for _, addr := range a.addresses(ctx, o.lastAddress) {
		if id, err := a.transport.Probe(ctx, addr); err == nil && id.Node == o.self && id.Cluster == o.ring.Cluster {
			return o.opts.duplicateOf(addr)
		}
	}
	return nil
}

// isolate makes a copy the only member of a new cluster, for good, and returns that cluster's map. Its ID has nothing
// in common with the old one, so neither cluster ever takes the other for its successor.
// again says that --isolated was given for what may be a copy of an isolated copy.
func (o origin) isolate(store metaStore, id *identity, again bool, random func() uint64) (*ring.Map, error) {
	if o.ring == nil {
		return nil, fmt.Errorf("--isolated opens a copy of a data directory, but %s holds no member of a cluster: "+
			"give --dir the copy", o.opts.Dir)
	}
	if done, _ := store.Meta(metaIsolated); done != nil && !(again && len(o.ring.Members) == 1) {
		id.Seeds = nil
		return o.ring, nil
	}
	if !o.mayBeCopy() {
		return nil, fmt.Errorf("%s looks like the data directory of the member %s itself, which --isolated would take "+
			"out of its cluster for good: if it is a copy, add --restored", o.opts.Dir, o.opts.Name)
	}
	var others []ring.NodeID
	for _, x := range o.ring.Members {
		if x.ID != o.self {
			others = append(others, x.ID)
		}
	}
	alone, err := o.ring.Forced(others)
	if err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint64(alone.Cluster[:8], random())
	binary.BigEndian.PutUint64(alone.Cluster[8:], random())
	id.Seeds = nil
	if err := writeJSON(store, metaIdentity, id); err != nil {
		return nil, err
	}
	if err := store.SetMeta(metaMap, alone.Append(nil)); err != nil {
		return nil, err
	}
	record := copyRecord{Generations: generationsOf(alone), Isolated: true}
	if err := writeJSON(store, metaCopy, &record); err != nil {
		return nil, err
	}
	missing, _ := o.ring.Losses(others, 1)
	o.opts.Log.Warn("the copy is now a cluster of its own, and never contacts the members of the original",
		"partitions", o.ring.Q, "missing", missing)
	return alone, store.SetMeta(metaIsolated, []byte("yes"))
}

// copyRecord describes the ring map with which a copy was opened, if that had one member. It lasts until the map has
// others. Its JSON is a disk format.
type copyRecord struct {
	Epoch       uint64                 `json:"Epoch"` // 0 for an isolated copy, whose cluster is new
	Generations [ring.Databases]uint64 `json:"Generations"`
	Isolated    bool                   `json:"Isolated"`
}

func generationsOf(m *ring.Map) (generations [ring.Databases]uint64) {
	for db, x := range m.Modes() {
		generations[db] = x.Generation
	}
	return generations
}

func (r copyRecord) forStrong() strong.Copy {
	return strong.Copy{Generations: r.Generations, Isolated: r.Isolated}
}

// loadCopyRecord returns the record for a ring map, which may be nil, or the zero record. restored says that this boot
// has found the directory to be a copy. A record that cannot be read counts as that too.
func loadCopyRecord(store metaStore, m *ring.Map, restored bool) (r copyRecord, err error) {
	if m == nil || len(m.Members) > 1 {
		return r, dropCopyRecord(store)
	}
	if readJSON(store, metaCopy, &r) == nil && !restored {
		return r, nil
	}
	r = copyRecord{Epoch: m.Epoch, Generations: generationsOf(m)}
	return r, writeJSON(store, metaCopy, &r)
}

func dropCopyRecord(store metaStore) error {
	if raw, err := store.Meta(metaCopy); err == nil && len(raw) == 0 {
		return nil
	}
	return store.SetMeta(metaCopy, nil)
}
