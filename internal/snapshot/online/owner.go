package online

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"shoal/internal/causal"
	"shoal/internal/sleep"
	"shoal/internal/snapshot"
	"shoal/ring"
)

// Request is what a Cluster asks an Owner. Exactly one field is set. Its JSON is a wire format.
type Request struct {
	Open  *Opening `json:"Open,omitempty"`
	Read  string   `json:"Read,omitempty"` // the ID of a snapshot
	Close string   `json:"Close,omitempty"`
}

// Opening asks for a new snapshot. Its JSON is a wire format.
type Opening struct {
	Partition ring.Partition `json:"Partition"`
	Partial   bool           `json:"Partial,omitempty"` // accept one that may lack acknowledged writes
}

// Reply answers a Request. The Owner has released the snapshot if End or Err is set. Its JSON is a wire format.
type Reply struct {
	ID     string           `json:"ID,omitempty"`
	Header *snapshot.Header `json:"Header,omitempty"`
	Data   []byte           `json:"Data,omitempty"` // the next bytes of the stream of entries; there may be none yet
	End    bool             `json:"End,omitempty"`
	Err    string           `json:"Err,omitempty"`
}

// Node is what an Owner needs of its node.
type Node interface {
	// Now returns the monotonic time in ms.
	Now() int64
	// WithReplica calls f under the node's lock. It fails if the node does not serve the partition.
	WithReplica(p ring.Partition, f func(Replica)) error
	// AwaitStrong waits until the node's replicas of some strong databases have every write that was acknowledged
	// before the call.
	AwaitStrong(ctx context.Context, dbs ring.DatabaseSet) error
	// Rest returns how long background work should pause after it has run for a time.
	Rest(worked time.Duration) time.Duration
}

// Replica is a replica during Node.WithReplica.
type Replica interface {
	// CatchUp is antientropy.Syncer.CatchUpSince.
	CatchUp(since int64) CatchUp
	Clock() *causal.Clock
	Map() *ring.Map
	// Freeze takes a snapshot, and returns it with the wall clock in Unix ms.
	Freeze() (rows Rows, at int64, err error)
	// FreezeStrong takes a snapshot of the node's replica of a strong database. With partial, that may be one that is
	// no longer part of its group.
	FreezeStrong(db int, partial bool) (Rows, error)
}

// CatchUp is antientropy.CatchUp.
type CatchUp struct{ Quorum, Done, BehindSite, Crossing bool }

const (
	maxOpen     = 8                // snapshots of one node
	idleTimeout = 2 * time.Minute  // releases a snapshot whose reader has gone
	slowOwner   = time.Second      // after which a quorum of owners in each connected site suffices
	syncTimeout = 10 * time.Second // for catching up
	syncPoll    = time.Millisecond
)

var (
	errBusy     = fmt.Errorf("it is serving %d other snapshots", maxOpen)
	errUnknown  = errors.New("it has restarted, or the snapshot was not read for two minutes")
	errNoQuorum = errors.New("it cannot sync from enough other owners to have every acknowledged write")
	errSwitched = errors.New("a database has changed its mode or has been recovered meanwhile")
	errTorn     = errors.New("its snapshot may hold only a part of a transaction")
)

// Owner serves snapshots of one node's replicas. It is safe for concurrent use.
type Owner struct {
	node Node
	name string
	boot uint64

	slots chan struct{} // one for each open snapshot

	mu     sync.Mutex
	open   map[string]*openSnapshot // those that no request is using
	lastID uint64
}

type openSnapshot struct {
	partition ring.Partition
	chunks    *chunker
	idle      *time.Timer
}

// NewOwner returns the Owner of a node. boot differs between the node's runs.
func NewOwner(node Node, name string, boot uint64) *Owner {
	return &Owner{
		node: node, name: name, boot: boot, slots: make(chan struct{}, maxOpen), open: map[string]*openSnapshot{},
	}
}

// Answer handles a request.
func (o *Owner) Answer(ctx context.Context, q Request) (r Reply) {
	var err error
	switch {
	case q.Open != nil:
		r, err = o.take(ctx, *q.Open)
	case q.Read != "":
		r, err = o.read(ctx, q.Read)
	default:
		o.discard(q.Close)
	}
	if err != nil {
		return Reply{Err: err.Error()}
	}
	return r
}

func (o *Owner) take(ctx context.Context, q Opening) (Reply, error) {
	select {
	case o.slots <- struct{}{}:
	default:
		return Reply{}, errBusy
	}
	keys, header, err := o.freeze(ctx, q)
	if err != nil {
		<-o.slots
		return Reply{}, err
	}
	o.mu.Lock()
	o.lastID++
	id := fmt.Sprintf("%x-%d", o.boot, o.lastID)
	o.mu.Unlock()
	o.put(id, &openSnapshot{partition: q.Partition, chunks: &chunker{rows: keys, at: header.TakenAt}})
	return Reply{ID: id, Header: &header}, nil
}

// freeze takes a snapshot once the node has every acknowledged write. The modes must stay the same meanwhile, because
// they decide which copy of a database is awaited and read.
func (o *Owner) freeze(ctx context.Context, q Opening) (keys *Keys, h snapshot.Header, err error) {
	var m *ring.Map
	if err := o.node.WithReplica(q.Partition, func(r Replica) { m = r.Map() }); err != nil {
		return nil, h, err
	}
	behind := o.node.AwaitStrong(ctx, strongIn(m, q.Partition))
	if behind != nil && !q.Partial {
		return nil, h, behind
	}
	h = snapshot.Header{Partition: int(q.Partition), Node: o.name}
	err = o.catchUp(ctx, q.Partition, func(r Replica, c CatchUp) (err error) {
		h.BehindSite = c.BehindSite
		switch h.Partial = !c.Quorum || behind != nil; {
		case h.Partial && !q.Partial:
			return errNoQuorum
		case r.Map().Modes() != m.Modes():
			return errSwitched
		}
		keys, h.TakenAt, err = FreezeKeys(r, q.Partition, h.Partial)
		return err
	})
	return keys, h, err
}

// catchUp syncs a replica from the other owners, and calls then under the lock once there is nothing more to wait for.
func (o *Owner) catchUp(ctx context.Context, p ring.Partition, then func(Replica, CatchUp) error) (result error) {
	since := o.node.Now()
	for ended := false; !ended; {
		if !sleep.For(ctx, syncPoll) { // first, so that the syncs begin after since
			return ctx.Err()
		}
		waited := time.Duration(o.node.Now()-since) * time.Millisecond
		if err := o.node.WithReplica(p, func(r Replica) {
			c := r.CatchUp(since)
			if ended = c.Done || c.Quorum && !c.Crossing && waited >= slowOwner || waited >= syncTimeout; ended {
				result = then(r, c)
			}
		}); err != nil {
			return err
		}
	}
	return result
}

func (o *Owner) read(ctx context.Context, id string) (Reply, error) {
	s := o.remove(id)
	if s == nil {
		return Reply{}, errUnknown
	}
	began := time.Now()
	data, end, err := s.chunks.next()
	if err == nil {
		sleep.For(ctx, o.node.Rest(time.Since(began)))
		err = ctx.Err()
	}
	if err == nil && end {
		err = o.checkGaps(ctx, s)
	}
	if err != nil || end {
		o.release(s)
	} else {
		o.put(id, s)
	}
	return Reply{Data: data, End: end}, err
}

// checkGaps fails if the rows reflect writes that the replica had not processed, and that it can get now. The other
// rows of those writes are missing from the snapshot. A write that no reachable owner has is no reason to fail: it
// stays missing until its coordinator returns, and usually belongs to other keys.
func (o *Owner) checkGaps(ctx context.Context, s *openSnapshot) error {
	gaps := s.chunks.gaps()
	if gaps.IsZero() {
		return nil
	}
	return o.catchUp(ctx, s.partition, func(r Replica, _ CatchUp) error {
		if r.Clock().Meets(&gaps) {
			return errTorn
		}
		return nil
	})
}

// put keeps a snapshot for its next request.
func (o *Owner) put(id string, s *openSnapshot) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open[id], s.idle = s, time.AfterFunc(idleTimeout, func() { o.discard(id) })
}

// remove gives a snapshot to the caller, or returns nil.
func (o *Owner) remove(id string) *openSnapshot {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.open[id]
	if s != nil {
		s.idle.Stop()
		delete(o.open, id)
	}
	return s
}

func (o *Owner) discard(id string) {
	if s := o.remove(id); s != nil {
		o.release(s)
	}
}

func (o *Owner) release(s *openSnapshot) {
	s.chunks.rows.Close()
	<-o.slots
}
