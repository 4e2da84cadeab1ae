package expiries

import (
	"cmp"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Config is what a Timeline needs from its owner. Only the Timeline's caller calls the functions, except for Prepare.
type Config struct {
	FS  vfs.FS
	Dir string // must exist

	HeapChanges int                    // changes in the heap at which it is written to a run; 0: 32,768
	Accounts    func() map[uint64]bool // the accounts in use, shifted by SubaccountBits; merges drop the others
	Room        func(int64) error      // fails if the disk should not take that many more bytes
	Prepare     func() error           // makes what a note refers to durable, before the note is saved
	Failed      func(error)            // a file could not be written; nothing is lost
	Lost        func(error)            // a run could not be read, so some changes will never be applied
}

// SubaccountBits is how many low bits of an account its owner may use to divide it.
const SubaccountBits = 4

const (
	heapChanges = 32 << 10 // 1 MiB
	maxHeaps    = 4        // with that many heaps of changes in memory, Add waits for the run that is being written
	maxRuns     = 128      // with that many runs, Add waits for the merge
)

// Timeline holds changes until they are due.
type Timeline struct {
	cfg Config
	dir directory

	next    int64      // no change is earlier
	last    Change     // the newest, which the next often cancels: a write replaces a row under the same TTL
	recent  changeHeap // since the last run was begun
	writing changeHeap // those that the job write has a copy of
	tendAt  int        // size of recent at which Add calls Tend
	runs    []*cursor

	write, merge *job   // nil: none is running
	numbered     uint64 // the highest number of a run

	retired []*cursor // runs that the saved file may still name
	saver   saver
}

// New returns an empty Timeline. Either Load or Forget must be called first.
func New(cfg Config) *Timeline {
	cfg.HeapChanges = cmp.Or(cfg.HeapChanges, heapChanges)
	t := &Timeline{cfg: cfg, dir: directory{cfg.FS, cfg.Dir}, next: Never, tendAt: cfg.HeapChanges}
	t.saver.dir, t.saver.prepare, t.saver.turn = t.dir, cfg.Prepare, make(chan struct{}, 1)
	return t
}

// Add records a change.
func (t *Timeline) Add(c Change) {
	t.next = min(t.next, c.At)
	if t.last.absorb(c) {
		return
	}
	t.pushLast()
	t.last = c
	if len(t.recent) >= t.tendAt {
		t.makeRoom()
	}
}

func (t *Timeline) pushLast() {
	if !t.last.empty() {
		t.recent.push(t.last)
	}
	t.last = Change{}
}

// makeRoom has the heap written to a run. It waits only if the background work has fallen far behind.
func (t *Timeline) makeRoom() {
	if t.write != nil && len(t.recent) >= maxHeaps*t.cfg.HeapChanges {
		<-t.write.done
	}
	if t.merge != nil && len(t.runs) >= maxRuns {
		<-t.merge.done
	}
	t.Tend()
	if len(t.recent) >= t.tendAt {
		t.tendAt = len(t.recent) + t.cfg.HeapChanges/8
	}
}

// Next returns a time before which no change is due.
func (t *Timeline) Next() int64 { return t.next }

// Advance removes the changes that are due at now and passes them to apply, in no particular order. now may be earlier
// than in the previous call.
func (t *Timeline) Advance(now int64, apply func(Change)) {
	if now = min(now, Never-1); now < t.next {
		return
	}
	t.write.pass(now)
	t.merge.pass(now)
	t.pushLast()
	t.recent.drain(now, apply)
	t.writing.drain(now, apply)
	t.next = min(t.recent.first(), t.writing.first())
	for _, c := range t.runs {
		for ; c.head.At <= now; c.step() {
			apply(c.head)
		}
		t.next = min(t.next, c.head.At)
	}
	t.retireEnded()
}

// retireEnded gives up the runs that have been read to their end or to an error, unless a merge is reading them.
func (t *Timeline) retireEnded() {
	t.runs = slices.DeleteFunc(t.runs, func(c *cursor) bool {
		if err := c.block.err; err != nil {
			c.block.err, c.index = nil, c.run.blocks()
			t.cfg.Lost(err)
		}
		if !c.ended() || t.merge != nil && slices.Contains(t.merge.inputs, c) {
			return false
		}
		t.retire(c)
		return true
	})
}

// retire deletes a run in the background. If the saved file may name it, that waits for the next image.
func (t *Timeline) retire(c *cursor) {
	if c.run.named {
		t.retired = append(t.retired, c)
		return
	}
	t.saver.background.Go(func() { t.dir.delete(c) })
}

// Tend takes the results of the background work, and starts more. It must be called periodically.
func (t *Timeline) Tend() {
	written, merged := t.write.finished(), t.merge.finished()
	if written {
		t.endWrite()
	}
	if merged {
		merged = t.endMerge()
	}
	if t.write == nil && len(t.recent) >= t.tendAt {
		t.beginWrite()
	}
	if t.merge == nil && (written || merged) {
		t.beginMerge()
	}
}

// Busy reports whether a run is being written.
func (t *Timeline) Busy() bool { return t.write != nil || t.merge != nil }

// Clear discards all changes.
func (t *Timeline) Clear() {
	t.stopJobs()
	for _, c := range t.runs {
		t.retire(c)
	}
	t.runs, t.recent, t.writing, t.last = nil, nil, nil, Change{}
	t.next, t.tendAt = Never, t.cfg.HeapChanges
}

// DiskBytes returns the size of the runs.
func (t *Timeline) DiskBytes() (n int64) {
	for _, c := range t.runs {
		n += c.run.bytes
	}
	return n
}

// Close ends the background work and closes the files. What was staged but not written is not saved.
func (t *Timeline) Close() {
	t.Clear()
	for _, c := range append(t.retired, t.saver.close()...) {
		c.close()
	}
	t.retired = nil
}
