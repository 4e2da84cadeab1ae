package topkeys

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"shoal/internal/causal"
	"shoal/internal/sleep"
	"shoal/internal/types"
	"shoal/ring"
)

const (
	// MaxSampleTime is the longest that a client may sample.
	MaxSampleTime = 10 * time.Second

	maxWalkTime = 20 * time.Second // for one partition, including the wait for other walks
	rowsPerStep = 1024             // between two pauses of a walk

	// busiestPerNode is more than MaxCount, because a key can be busy in the cluster without being so on any node.
	busiestPerNode = 4 * MaxCount
)

// Request is what a Cluster asks a Responder. Its JSON is a wire format.
type Request struct {
	User     string          `json:"User"`               // only the keys that it may read are wanted
	Walk     *ring.Partition `json:"Walk,omitempty"`     // asks for the largest keys of a partition
	SampleMs int64           `json:"SampleMs,omitempty"` // otherwise, for the busiest keys during this time
	Count    int             `json:"Count"`
}

// Reply answers a Request. Its JSON is a wire format.
type Reply struct {
	Keys       []Key  `json:"Keys,omitempty"`
	Unfinished bool   `json:"Unfinished,omitempty"` // the walk ran out of time
	Err        string `json:"Err,omitempty"`
}

// Node is what a Responder needs of its node.
type Node interface {
	// Freeze takes a snapshot of a replica, and returns it with the wall clock in Unix ms.
	Freeze(ring.Partition) (rows Rows, at int64, err error)
	// Rest returns how long background work should pause after it has run for a time.
	Rest(worked time.Duration) time.Duration
	// ReadableBy returns a test of whether a user may read a key.
	ReadableBy(user string) func(key []byte) bool
}

// Rows is an engine.Snapshot.
type Rows interface {
	Next() (key []byte, row causal.Row, err error)
	Close()
}

// Responder ranks the keys of one node. It is safe for concurrent use.
type Responder struct {
	node    Node
	sampler *Sampler
	walking chan struct{} // holds a token during a walk: one at a time, or their pauses would protect nobody
}

// NewResponder returns the Responder of a node whose commands reach the sampler.
func NewResponder(node Node, sampler *Sampler) *Responder {
	return &Responder{node: node, sampler: sampler, walking: make(chan struct{}, 1)}
}

// Answer handles a request.
func (r *Responder) Answer(ctx context.Context, q Request) (reply Reply) {
	best, readable := &ranking{size: min(q.Count, busiestPerNode)}, r.node.ReadableBy(q.User)
	var err error
	if q.Walk != nil {
		reply.Unfinished, err = r.walk(ctx, *q.Walk, readable, best)
	} else {
		err = r.sample(ctx, min(time.Duration(q.SampleMs)*time.Millisecond, MaxSampleTime), readable, best)
	}
	if err != nil {
		return Reply{Err: err.Error()}
	}
	reply.Keys = best.keys
	return reply
}

// walk ranks the live keys of a replica by size.
func (r *Responder) walk(
	ctx context.Context, p ring.Partition, readable func([]byte) bool, best *ranking,
) (unfinished bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxWalkTime)
	defer cancel()
	select {
	case r.walking <- struct{}{}:
		defer func() { <-r.walking }()
	case <-ctx.Done():
		return false, errors.New("it is busy with other walks")
	}
	rows, at, err := r.node.Freeze(p)
	if err != nil {
		return false, err
	}
	defer rows.Close()
	for more := true; more; {
		began := time.Now()
		if fault := causal.Try(func() { more, err = rankRows(rows, at, readable, best) }); fault != nil {
			return false, fault
		}
		if !sleep.For(ctx, r.node.Rest(time.Since(began))) {
			return more, err
		}
	}
	return false, err
}

// rankRows ranks the next few rows, and reports whether more follow.
func rankRows(rows Rows, now int64, readable func([]byte) bool, best *ranking) (more bool, err error) {
	for range rowsPerStep {
		stored, row, err := rows.Next()
		if err == io.EOF {
			return false, nil
		} else if err != nil {
			return false, err
		}
		db, key := ring.DatabaseOf(stored)
		k := Key{DB: db, Name: key, Amount: int64(types.Usage(stored, row))}
		if !best.admits(k) {
			continue
		}
		if shown := row.Visible(now); shown != nil && readable(key) {
			k.Name, k.Type = bytes.Clone(key), types.NameOf(shown.Kind)
			best.add(k)
		}
	}
	return true, nil
}

// sample ranks keys by their uses during a time.
func (r *Responder) sample(ctx context.Context, d time.Duration, readable func([]byte) bool, best *ranking) error {
	w := r.sampler.open()
	if w == nil {
		return fmt.Errorf("it is sampling for %d other clients", maxWindows)
	}
	sleep.For(ctx, d)
	r.sampler.close(w)
	for n, count := range w.counts {
		if k := (Key{DB: n.db, Name: []byte(n.key), Amount: count}); best.admits(k) && readable(k.Name) {
			best.add(k)
		}
	}
	return ctx.Err()
}
