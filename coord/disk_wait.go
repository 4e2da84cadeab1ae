package coord

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// The driver loads the rows that a request names before it passes the request on. A group may compute further keys, and
// only its evaluation shows which pages it needs. An evaluation has no effects until it is committed. So one that meets
// something on disk is discarded, and its operation waits in phaseDisk until the driver has loaded that.

// Disk tells what an evaluation needs that is not in memory, and loads it in the background.
type Disk interface {
	// Lacks reports whether a row must be loaded.
	Lacks(ref wire.Ref) bool
	// Guard returns a paged row that panics with a causal.PageFault at a page that must be loaded, until Load.
	Guard(row causal.Row) causal.Row
	// Load ends an evaluation. If that lacked nothing, it returns 0. Otherwise it returns a number that identifies the
	// first thing that was lacking, and the driver calls DiskWaiter.Loaded later. With wholeRows, it may load more
	// pages of a row than were asked for.
	Load(wholeRows bool) (miss uint64)
}

const (
	maxDiskWaits = 32 // of one request; then it reads the disk in its evaluation
	// A request that has waited this often probably reads all of a collection, one page after the other.
	wholeRowsAfter = 8
)

// DiskWaiter handles phaseDisk, which otherwise behaves like phaseHeld.
type DiskWaiter struct {
	heldWait
	host interface{ advance(p *operation, s step) }
	eval *Evaluator
	ops  *opTable
	gate *lockGate
	view *View

	disk    Disk                // nil: evaluations read the disk
	miss    uint64              // of the last evaluation that was discarded
	waiting map[uint64][]uint64 // by miss: operations in order of arrival; some may have ended
}

// Use makes groups wait for a disk.
func (w *DiskWaiter) Use(d Disk) { w.disk, w.waiting = d, map[uint64][]uint64{} }

// evaluate is Evaluator.evaluate for a group that has written nothing. If missed is true, the outcome is void and the
// operation must take stepDisk. A request stops waiting while it still has the time to read the disk itself.
func (w *DiskWaiter) evaluate(now int64, op *wire.Op, g *group, o *origin) (missed bool, err error) {
	if w.disk == nil || g.overlay != nil || o.diskWaits >= maxDiskWaits || w.now >= o.deadline-w.cfg.Timeout/2 {
		return false, w.eval.evaluate(now, op, g)
	}
	known := len(g.keys)
	w.eval.disk = w.disk
	fault := causal.Try(func() { err = w.eval.evaluate(now, op, g) })
	w.eval.disk = nil
	if miss := w.disk.Load(o.diskWaits >= wholeRowsAfter); miss != 0 {
		w.miss, g.keys = miss, g.keys[:known]
		o.diskWaits++
		return true, nil
	}
	if fault != nil {
		panic(causal.PageFault{Err: fault})
	}
	return false, err
}

// rowInMemory is rowAt within DiskWaiter.evaluate. A row on disk appears absent. The evaluation is void then, but goes
// on to show which other rows it needs, so that they are loaded together.
func (e *Evaluator) rowInMemory(ref wire.Ref) (causal.Row, error) {
	if e.disk.Lacks(ref) {
		return causal.Row{}, nil
	}
	row, err := e.store.Look(ref)
	if row.Paged() {
		row = e.disk.Guard(row)
	}
	return row, err
}

func (w *DiskWaiter) start(p *operation) step {
	w.waiting[w.miss] = append(w.waiting[w.miss], p.id)
	p.timer.hedged = true
	return stepWait
}

// ErrSlowDisk explains the TRYAGAIN of a request that has waited too long for its rows.
const ErrSlowDisk = "the node's disk is too slow to read the keys; nothing was written"

func (w *DiskWaiter) expire(p *operation) step {
	return p.finish(wire.Result{Status: wire.TryAgain, Err: ErrSlowDisk})
}

// Loaded continues the operations that wait for a miss. If it failed, they read the disk in their next evaluation,
// which handles any error.
//
// Workers of a job queue all miss the same job, and once the first has taken it, they would all miss the next. So when
// an operation misses again, those behind it follow it without being evaluated.
func (w *DiskWaiter) Loaded(now int64, miss uint64, failed bool) {
	w.view.at(now)
	ids := w.waiting[miss]
	delete(w.waiting, miss)
	for i, id := range ids {
		p := w.ops.find(id)
		if p == nil || p.phase != phaseDisk {
			continue
		}
		if failed {
			p.origin.diskWaits = maxDiskWaits
		}
		next := w.resume(p)
		if p.group.restarts {
			next = stepRestart
		}
		w.miss = 0
		w.host.advance(p, next)
		if w.miss != 0 {
			w.waiting[w.miss] = append(w.waiting[w.miss], ids[i+1:]...)
			break
		}
	}
	w.gate.serve()
}
