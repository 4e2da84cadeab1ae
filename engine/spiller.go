package engine

import (
	"bytes"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/engine/wal"
)

// spiller writes checkpoints to Pebble, as sorted tables that Pebble takes in whole, in a goroutine of its own.
// Everything may be done twice: a checkpoint that failed is tried again until it succeeds.
type spiller struct {
	sorted *sorted.Store
	wal    *wal.Log

	in      chan *checkpoint
	done    chan struct{}
	upset   chan struct{} // trouble began
	stop    chan struct{}
	stopped chan struct{}
	failed  atomic.Pointer[error]
	hurry   atomic.Bool // the log fills up: no pauses

	slice time.Time
}

// retryEvery is how long a checkpoint waits after an error before it is tried again.
const retryEvery = time.Second

func (s *journal) newSpiller() *spiller {
	return &spiller{
		sorted: s.sorted, wal: s.wal,
		in: make(chan *checkpoint, 1), done: make(chan struct{}, 1), upset: make(chan struct{}, 1),
		stop: make(chan struct{}), stopped: make(chan struct{}),
	}
}

// trouble is why checkpoints do not end, nil while they do, or when there is no spiller yet.
func (w *spiller) trouble() error {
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
	for {
		select {
		case r := <-w.in:
			if !w.persist(r) {
				return
			}
			if !r.asks {
				w.compact(r)
			}
			w.done <- struct{}{}
		case <-w.stop:
			return
		}
	}
}

func (w *spiller) close() {
	close(w.stop)
	<-w.stopped
}

// persist tries until the checkpoint is in Pebble. false: the store is being closed.
func (w *spiller) persist(r *checkpoint) bool {
	for {
		err := w.spill(r)
		if err == nil {
			w.failed.Store(nil)
			return true
		}
		w.failed.Store(&err)
		select {
		case w.upset <- struct{}{}:
		default:
		}
		select {
		case <-time.After(retryEvery):
		case <-w.stop:
			return false
		}
	}
}

// spill puts the checkpoint into Pebble. When it returns nil everything is on the disk, or the checkpoint asks.
func (w *spiller) spill(r *checkpoint) error {
	w.slice = time.Now()
	// What left a row out of the checkpoint, a later write of it, must not be lost after this step.
	if err := w.wal.Sync(); err != nil {
		return err
	}
	if err := w.spillTold(r); err != nil {
		return err
	}
	for i := range r.segments {
		seg := &r.segments[i]
		if !seg.needed { // it goes as a whole
			continue
		}
		if err := w.spillDots(r, seg); err != nil {
			return err
		}
		r.asks = r.asks || seg.damaged && !seg.told
	}
	if r.asks {
		return nil
	}
	states := append(slices.Clone(r.states), markRow(wal.Mark{Through: r.through, Seq: r.mark, Needs: r.needs}))
	slices.SortFunc(states, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	t := w.sorted.NewTables(w.wal.RoomFor, w.stop)
	for _, st := range states {
		t.Set(st.name, st.value)
	}
	for _, x := range r.erase {
		t.Erase(x.from, x.to)
	}
	n := 0
	r.rows.Show(func(name, value []byte) {
		t.Set(name, value)
		if n++; n%64 == 0 {
			w.pause()
		}
	})
	slices.SortFunc(r.hints, func(a, b spilledHint) int { return bytes.Compare(a.hint.name, b.hint.name) })
	for _, x := range r.hints {
		t.Set(x.hint.name, x.value)
	}
	return t.Ingest()
}

// spillTold keeps the dots that the single caller told. Those of them that can be read after all follow.
func (w *spiller) spillTold(r *checkpoint) error {
	slices.SortFunc(r.told, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	t := w.sorted.NewTables(w.wal.RoomFor, w.stop)
	for i, d := range r.told {
		if i == 0 || !bytes.Equal(d.name, r.told[i-1].name) {
			t.Set(d.name, d.value)
		}
	}
	return t.Ingest()
}

// spillDots keeps the dots of a segment that is about to be recycled, those above the horizons, and notes where it is
// damaged.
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
				if !r.horizons[e.Partition].Covers(d) && rec.Seq >= r.droppedAt[e.Partition] {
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
	if upTo < seg.end && (!seg.damaged || upTo < seg.from) {
		seg.damaged, seg.from, seg.told = true, upTo, false
	}
	slices.SortFunc(dots, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	t := w.sorted.NewTables(w.wal.RoomFor, w.stop)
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

// pause lets others have the processor: it yields, and unless there is hurry it rests as long as it worked.
func (w *spiller) pause() {
	runtime.Gosched()
	worked := time.Since(w.slice)
	if worked < 2*time.Millisecond {
		return
	}
	if !w.hurry.Load() {
		select {
		case <-time.After(min(worked, 20*time.Millisecond)):
		case <-w.stop:
		}
	}
	w.slice = time.Now()
}
