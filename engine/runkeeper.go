package engine

import (
	"slices"
	"sync"

	"shoal/engine/sorted"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// runState is the run, and the stores for whose sake it has its doubts. Those decide the flags that are written.
type runState struct {
	run
	tailLostIn, stateLostIn storeSet
}

func (r runState) stored() run {
	out := r.run
	out.tailLost, out.stateLost = r.tailLostIn != 0, r.stateLostIn != 0
	return out
}

// runKeeper keeps the run file for all stores. It is safe for concurrent use.
type runKeeper struct {
	fs   vfs.FS
	dir  string
	turn chan struct{} // semaphore that guards the rest

	state runState
	ended bool // another process may have the directory
}

func newRunKeeper(disk vfs.FS, dir string) *runKeeper {
	return &runKeeper{fs: disk, dir: dir, turn: make(chan struct{}, 1)}
}

func (k *runKeeper) get() runState {
	k.turn <- struct{}{}
	defer func() { <-k.turn }()
	return k.state
}

// update applies a change, and writes the file if that differs. After an error nothing has changed.
func (k *runKeeper) update(change func(*runState)) error {
	k.turn <- struct{}{}
	defer func() { <-k.turn }()
	if k.ended {
		return sorted.ErrClosed
	}
	next := k.state
	change(&next)
	if next.stored() != k.state.stored() {
		if err := writeRun(k.fs, k.dir, next.stored()); err != nil {
			return err
		}
	}
	k.state = next
	return nil
}

// end refuses all later updates.
func (k *runKeeper) end() {
	k.turn <- struct{}{}
	defer func() { <-k.turn }()
	k.ended = true
}

// actors issues the actor IDs of a run. It is safe for concurrent use.
type actors struct {
	now    func() int64
	random func() uint32

	mu     sync.Mutex
	issued []causal.Actor
}

// maxIssued bounds the actor IDs that are remembered. An earlier one could return only if the clock were set back, and
// matters only if a replica's clock has it.
const maxIssued = 4096

// issue returns a random actor ID that was not issued lately, is not taken, and is not below a horizon.
func (x *actors) issue(taken func(causal.Actor) bool, horizon causal.Actor) causal.Actor {
	x.mu.Lock()
	defer x.mu.Unlock()
	for {
		a := causal.NewActor(x.now(), x.random()).AtLeast(horizon)
		if !slices.Contains(x.issued, a) && !taken(a) {
			x.issued = append(x.issued[max(0, len(x.issued)+1-maxIssued):], a)
			return a
		}
	}
}
