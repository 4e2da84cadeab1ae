package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/sorted"
	"shoal/internal/loglimit"
)

// reclaimer frees disk space while it is tight, on any spiller's goroutine and between checkpoints: it releases the
// workspace, and rewrites the sorted store when that has enough garbage. It frees erased ranges on any disk. All stores
// of a directory share one.
type reclaimer struct {
	opt       *Options
	sorted    *sorted.Store
	workspace *files.Workspace
	log       *slog.Logger

	// The stores' callers set the first three, and read the others.
	tight, low atomic.Bool
	garbage    atomic.Int64 // estimated bytes that have died in the sorted store since the last pass began
	busy       atomic.Bool  // a pass is due or in progress
	tables     atomic.Int64 // bytes of the sorted store
	wake       chan struct{}

	// The rest belongs to whoever is alone inside the gate, or is inside it and holds mu.
	gate     gate
	mu       sync.Mutex
	erased   resumable
	cutting  bool        // erased has not reached the end of the erased ranges
	waiting  bool        // erased has postponed ranges, each of which may keep a whole table on the disk
	purging  atomic.Bool // erased has work
	rewrite  resumable
	errorLog loglimit.Limit
}

// resumable is a rewrite that returns to its postponed ranges at growing intervals.
type resumable struct {
	*sorted.Rewrite
	resumeAt            time.Time
	backoff, maxBackoff time.Duration
}

func (p *resumable) resetBackoff() { p.resumeAt, p.backoff = time.Time{}, minBackoff }

// resumeIfDue reports whether it has resumed any ranges.
func (p *resumable) resumeIfDue() bool {
	if !p.Postponed() || time.Now().Before(p.resumeAt) {
		return false
	}
	runtime.GC() // only the Go collector can tell that a deleted collection is unreferenced
	p.Resume()
	p.resumeAt, p.backoff = time.Now().Add(p.backoff), min(2*p.backoff, p.maxBackoff)
	return true
}

const (
	maxSublevels = 12 // beyond which a pass is due even without garbage
	minBackoff   = time.Second
	maxBackoff   = 16 * time.Second
	// A purge also runs on an ample disk. Its limit is the interval at which the runtime collects garbage anyway.
	maxPurgeBackoff = 2 * time.Minute
)

func newReclaimer(o *Options, store *sorted.Store, paged []*pages.Store, workspace *files.Workspace) *reclaimer {
	r := &reclaimer{opt: o, sorted: store, workspace: workspace, log: o.Log, wake: make(chan struct{}, 1)}
	r.gate = newGate(len(paged))
	frozen := func() (spans []sorted.Span) {
		for _, one := range paged {
			for _, set := range one.Frozen() {
				prefix := set.AppendPrefix(nil)
				spans = append(spans, sorted.Span{From: prefix, To: format.After(prefix)})
			}
		}
		return spans
	}
	r.rewrite = resumable{Rewrite: store.NewRewrite(frozen), maxBackoff: maxBackoff}
	r.erased = resumable{Rewrite: store.NewRewrite(frozen), maxBackoff: maxPurgeBackoff}
	r.tables.Store(store.DiskBytes())
	r.garbage.Store(r.tables.Load()) // what earlier runs left is unknown
	return r
}

// beside runs f, which writes to the sorted store, while no space is being freed: a checkpoint announces the pages that
// it leaves to old trees only after it has taken their snapshot. While space is tight, f also runs alone, so that the
// room that it finds stays free. Only f may call room and purge.
func (r *reclaimer) beside(f func()) { r.gate.pass(r.tight.Load(), f) }

// available returns the free bytes of the disk, including the workspace. It is safe for concurrent use.
func (r *reclaimer) available() (n int64, known bool) {
	held := r.workspace.Held()
	usage, err := r.opt.FS.GetDiskUsage(r.opt.Dir)
	return int64(min(usage.AvailBytes, 1<<60)) + max(held, r.workspace.Held()), err == nil
}

// owe notes garbage in the sorted store.
func (r *reclaimer) owe(bytes int64) { r.garbage.Add(bytes) }

// set passes on a measurement of the disk.
func (r *reclaimer) set(tight, low bool) {
	r.low.Store(low)
	if was := r.tight.Swap(tight); was || tight {
		r.wakeUp()
	}
}

func (r *reclaimer) wakeUp() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// noteCheckpoint counts a share of what a checkpoint has added as garbage, because it may have overwritten rows.
func (r *reclaimer) noteCheckpoint() {
	now := r.sorted.DiskBytes()
	r.owe(max(0, now-r.tables.Swap(now)) / 4)
}

// purge has the next steps free the space of erased ranges. Pebble would do that only for whole tables, and not while
// its compactions are paused.
func (r *reclaimer) purge(erased sorted.Spans) {
	if len(erased) > 0 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.erased.Add(erased)
		r.erased.resetBackoff()
		r.cutting = true
		r.purging.Store(true)
		r.wakeUp()
	}
}

// purgeSome does one step of a purge. If the files that it has cut are mostly unused, it ends with a pass over the
// whole store, which then copies less than it frees. It checks that again after the last of the postponed ranges.
func (r *reclaimer) purgeSome() {
	r.step(r.erased.Rewrite)
	if r.erased.Busy() {
		r.purging.Store(true)
		return
	}
	finished := r.cutting || r.waiting && !r.erased.Postponed()
	r.cutting, r.waiting = false, r.erased.Postponed()
	switch {
	case finished && r.sorted.MostlyCutOut():
		r.erased.Begin()
	case r.waiting:
		time.AfterFunc(time.Until(r.erased.resumeAt), r.wakeUp)
	}
	r.purging.Store(r.erased.Busy())
}

// work does one step, and reports whether more are due.
func (r *reclaimer) work() (more bool) {
	r.gate.pass(true, func() { more = r.workAlone() })
	return more
}

func (r *reclaimer) workAlone() (more bool) {
	if r.erased.Busy() || r.erased.resumeIfDue() {
		r.purgeSome()
		return true
	}
	more = r.due()
	r.workspace.Hold(!more && !r.low.Load())
	if more {
		r.step(r.rewrite.Rewrite)
	}
	if r.tight.Load() {
		r.tables.Store(r.sorted.DiskBytes())
	}
	return more
}

// due reports whether a step is due, and begins a pass if one is.
func (r *reclaimer) due() (due bool) {
	defer func() { r.busy.Store(due) }()
	switch {
	case !r.tight.Load():
		return false
	case r.rewrite.Busy():
		return true
	case worthFreeing(r.garbage.Load(), r.tables.Load(), r.low.Load()),
		r.garbage.Load() > 0 && r.sorted.Sublevels() > maxSublevels:
		r.garbage.Store(0)
		r.rewrite.Begin()
		r.rewrite.resetBackoff()
		return true
	}
	return r.rewrite.resumeIfDue()
}

// leastFree is never taken by tables, so that Pebble can record that it has added or removed one.
const leastFree = 256 << 10

func (r *reclaimer) step(pass *sorted.Rewrite) {
	avail, _ := r.available()
	err := pass.Step(avail-leastFree, reserveOf(r.opt, r.tables.Load())/8)
	if err == nil || errors.Is(err, ErrFull) || files.IsDiskFull(err) {
		return
	}
	if _, due := r.errorLog.Due(time.Minute); due {
		r.log.Error("cannot rewrite a part of the sorted store to free disk space", "error", err)
	}
}

// room fails unless a checkpoint may write that many bytes. While a pass can free space, it has a quarter of the
// reserve to itself.
func (r *reclaimer) room(bytes int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	avail, known := r.available()
	keep := int64(leastFree)
	if r.due() {
		keep = reserveOf(r.opt, r.tables.Load()) / 4
	}
	if known && avail-r.workspace.Held() < bytes+keep {
		r.workspace.Hold(false)
	}
	if known && avail < bytes+keep {
		return fmt.Errorf("%w: the disk has %d bytes free, and a checkpoint needs %d", ErrFull, avail, bytes+keep)
	}
	return nil
}
