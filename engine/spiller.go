package engine

import (
	"bytes"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/internal/loglimit"
)

// spiller writes checkpoints in its own goroutine, as sorted tables that Pebble ingests atomically. Every step is
// idempotent, and a failed checkpoint is retried until it succeeds. Between checkpoints it repairs the sorted
// store and frees disk space, in turns with the spillers of the other stores.
type spiller struct {
	id     storeID
	sorted *sorted.Store
	pages  *pages.Store
	wal    *wal.Log
	space  *reclaimer
	disk   *disk
	log    *slog.Logger

	saveCounts func() error // writes the counts that were staged with the checkpoint

	in      chan *checkpoint
	done    chan struct{}
	failing chan struct{} // signalled when an attempt fails
	stale   chan struct{} // signalled when the sorted store is to be measured
	stop    chan struct{}
	stopped chan struct{}
	failed  atomic.Pointer[error]
	hurry   atomic.Bool // the log is filling up: do not pause

	slice     time.Time
	repairLog loglimit.Limit
}

// retryEvery is how long a checkpoint waits after an error before it is tried again.
const retryEvery = time.Second

func (s *journal) newSpiller() *spiller {
	return &spiller{
		id: s.id, sorted: s.sorted, pages: s.rows.Pages, wal: s.wal, space: s.reclaimer, disk: s.disk, log: s.log,
		saveCounts: s.stats.timeline.WriteStaged,
		in:         make(chan *checkpoint, 1), done: make(chan struct{}, 1), failing: make(chan struct{}, 1),
		stale: make(chan struct{}, 1), stop: make(chan struct{}), stopped: make(chan struct{}),
	}
}

// lastError returns why checkpoints are failing. It returns nil if they succeed, or if there is no spiller yet.
func (w *spiller) lastError() error {
	if w == nil {
		return nil
	}
	if err := w.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// run is the goroutine.
func (w *spiller) run() {
	defer close(w.stopped)
	suspected := w.sorted.Suspected()
	var rested <-chan time.Time
	for {
		select {
		case <-w.space.wake:
			w.reclaim()
		case <-w.stale:
			w.disk.tables.Store(w.sorted.DiskBytes())
		case <-suspected:
			w.repair()
			suspected, rested = nil, time.After(retryEvery)
		case <-rested:
			suspected = w.sorted.Suspected()
		case r := <-w.in:
			if !w.persist(r) {
				return
			}
			if !r.needsSalvage && !r.lacksSpace {
				w.space.beside(func() { w.compact(r) })
				w.space.noteCheckpoint()
				w.disk.tables.Store(w.space.tables.Load())
			}
			w.done <- struct{}{}
		case <-w.stop:
			return
		}
	}
}

// measureSoon has the goroutine measure the sorted store, which may wait for an fsync.
func (w *spiller) measureSoon() {
	select {
	case w.stale <- struct{}{}:
	default:
	}
}

// reclaim does one step of freeing disk space, and has run return to it unless a checkpoint comes first.
func (w *spiller) reclaim() {
	if w.space.work() {
		w.space.wakeUp()
	}
}

// repair removes the corrupt blocks that were met in the sorted store.
func (w *spiller) repair() {
	var err error
	w.space.beside(func() { err = w.sorted.Repair(w.space.room, w.stop) })
	if err == nil {
		return
	}
	if _, due := w.repairLog.Due(time.Minute); due {
		w.log.Warn("cannot remove a corrupt block yet; will retry", "error", err)
	}
}

func (w *spiller) close() {
	close(w.stop)
	<-w.stopped
}

// persist retries until the checkpoint is in Pebble, or must be made smaller. It returns false if the store is
// closing.
func (w *spiller) persist(r *checkpoint) bool {
	for {
		err := w.attempt(r)
		if err == nil {
			w.failed.Store(nil)
			return true
		}
		w.failed.Store(&err)
		select {
		case w.failing <- struct{}{}:
		default:
		}
		if !w.awaitRetry() {
			return false
		}
		if r.lacksSpace = errors.Is(err, ErrFull) || files.IsDiskFull(err); r.lacksSpace {
			r.needsSalvage = false // the next attempt finds that again
			return true
		}
	}
}

// attempt is spill, with a page fault as an error.
func (w *spiller) attempt(r *checkpoint) (err error) {
	w.space.beside(func() {
		if fault := causal.Try(func() { err = w.spill(r) }); fault != nil {
			err = fault
		}
	})
	return err
}

// awaitRetry frees disk space until that is finished or the next attempt is due. It returns false if the store is
// closing.
func (w *spiller) awaitRetry() bool {
	due := time.After(retryEvery)
	for {
		select {
		case <-w.space.wake:
			freeing := w.space.busy.Load()
			w.reclaim()
			if freeing && !w.space.busy.Load() {
				return true
			}
		case <-due:
			return true
		case <-w.stop:
			return false
		}
	}
}

// spill writes the checkpoint to Pebble. If it returns nil, either everything is on disk or needsSalvage is set.
func (w *spiller) spill(r *checkpoint) error {
	w.slice = time.Now()
	// A row is omitted from the checkpoint because of a later write, which must therefore be durable first.
	if err := w.wal.Sync(); err != nil {
		return err
	}
	_ = w.saveCounts() // without them, Open refuses the older ones
	erased, err := r.erasure.run(w.sorted, w.pages, w.id)
	w.space.purge(erased)
	if err != nil || r.onlyErases {
		return err
	}
	if err := w.spillSalvaged(r); err != nil {
		return err
	}
	for i := range r.segments {
		seg := &r.segments[i]
		if !seg.needed || seg.preserved { // recycled without being read
			continue
		}
		if err := w.spillDots(r, seg); err != nil {
			return err
		}
		seg.preserved = !seg.corrupt
		r.needsSalvage = r.needsSalvage || seg.corrupt && !seg.salvaged
	}
	if r.needsSalvage {
		return nil
	}
	states := append(slices.Clone(r.states), markRow(w.id, wal.Mark{Through: r.through, Seq: r.mark, Needs: r.needs}))
	t := w.sorted.NewTables(w.space.room, w.stop)
	counter, err := w.spillPages(r, t)
	if err != nil {
		return t.Abandon(err)
	}
	if counter.name != nil {
		states = append(states, counter)
	}
	states = append(states, raisedBounds(w.sorted, &r.rows)...)
	slices.SortFunc(states, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	for _, st := range states {
		t.Set(st.name, st.value)
	}
	for _, x := range r.erase {
		t.Erase(x.from, x.to)
	}
	// Each segment's dots add a layer of tables. If a table with rows reached across them, Pebble would count those
	// layers for the rows too, and rewrite all rows after every checkpoint.
	t.End()
	n := 0
	r.rows.Each(func(name, value []byte) {
		t.Set(name, value)
		n++
		if n%64 == 0 {
			w.pause()
		}
	})
	slices.SortFunc(r.hints, func(a, b spilledHint) int { return bytes.Compare(a.hint.name, b.hint.name) })
	for _, x := range r.hints {
		t.Set(x.hint.name, x.value)
	}
	return t.Ingest()
}

// spillPages adds the new pages of the checkpoint's rows to the tables, and deletes those that are no longer used. It
// returns what pages.Update.Write does.
func (w *spiller) spillPages(r *checkpoint, t pages.Tables) (counter pair, err error) {
	index, err := w.sorted.NewFinder(format.SpacePaged)
	if err != nil {
		return pair{}, err
	}
	update := w.pages.NewUpdate(index.Read)
	err = r.rows.AddPages(w.pages, update)
	index.Close()
	if err == nil {
		counter.name, counter.value, err = update.Write(t, w.pause)
	}
	return counter, err
}

// spillSalvaged writes the dots that salvage recovered. spillDots then overwrites those that it can read after all.
func (w *spiller) spillSalvaged(r *checkpoint) error {
	slices.SortFunc(r.salvaged, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	t := w.sorted.NewTables(w.space.room, w.stop)
	for i, d := range r.salvaged {
		if i == 0 || !bytes.Equal(d.name, r.salvaged[i-1].name) {
			t.Set(d.name, d.value)
		}
	}
	return t.Ingest()
}

// spillDots preserves the dots above the GC watermarks of a segment that is about to be recycled, and records where the
// segment is corrupt.
func (w *spiller) spillDots(r *checkpoint, seg *fullSegment) error {
	var dots []pair
	var e format.Entry
	upTo, err := w.wal.Read(seg.num, seg.end, func(rec *wal.Record) error {
		for body := rec.Body; len(body) > 0; {
			var err error
			if body, err = e.Decode(body, true); err != nil {
				return err
			}
			for _, d := range e.Dots {
				if !r.watermarks[e.Partition].Covers(d) && rec.Seq >= r.droppedAt[e.Partition] {
					name := format.AppendDot(nil, e.Partition, d)
					dots = append(dots, pair{name, format.AppendDotRow(nil, name, &e)})
				}
			}
		}
		w.pause()
		return nil
	})
	if err != nil {
		return err
	}
	if upTo < seg.end && (!seg.corrupt || upTo < seg.from) {
		seg.corrupt, seg.from, seg.salvaged = true, upTo, false
	}
	slices.SortFunc(dots, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	t := w.sorted.NewTables(w.space.room, w.stop)
	for i, d := range dots {
		if i+1 < len(dots) && bytes.Equal(d.name, dots[i+1].name) { // logged again
			continue
		}
		t.Set(d.name, d.value)
		r.dots, r.dotBytes = r.dots+1, r.dotBytes+int64(len(d.name)+len(d.value))
		r.dotsOf[format.PartitionOf(d.name)]++
		if i%64 == 63 {
			w.pause()
		}
	}
	return t.Ingest()
}

// pause yields the processor and, unless it is in a hurry or holds others up, sleeps for as long as it has worked.
func (w *spiller) pause() {
	runtime.Gosched()
	worked := time.Since(w.slice)
	if worked < 2*time.Millisecond {
		return
	}
	if !w.hurry.Load() && !w.space.gate.contended() {
		select {
		case <-time.After(min(worked, 20*time.Millisecond)):
		case <-w.stop:
		}
	}
	w.slice = time.Now()
}
