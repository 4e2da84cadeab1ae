package expiries

import (
	"cmp"
	"errors"
	"slices"
	"sync/atomic"
)

// job writes a run in a goroutine. Its changes stay where they were until it has ended, and Advance goes on taking them
// from there. The run then replaces them from the first change that Advance has not passed.
type job struct {
	inputs []*cursor // of a merge; the goroutine has its own
	passed atomic.Int64
	stop   atomic.Bool
	done   chan struct{}

	// The goroutine sets these before it closes done.
	out        *cursor // nil: no change remains, or err is set
	err        error
	unreadable *run // the input that caused err, if one did
}

var errStopped = errors.New("stopped")

// start runs a job that passes the changes of a new run to a writer.
func (t *Timeline) start(j *job, produce func(*runWriter) error) *job {
	t.numbered++
	w := &runWriter{dir: t.dir, run: run{number: t.numbered}}
	j.done = make(chan struct{})
	go func() {
		defer close(j.done)
		var written *run
		if written, j.err = w.finish(produce(w)); written != nil {
			j.out = position{run: written}.open()
			j.out.skip(j.passed.Load()) // so that little of it is left to the caller
		}
	}()
	return j
}

// pass records that the job's changes up to a time have been applied. The job may be nil.
func (j *job) pass(now int64) {
	if j != nil && now > j.passed.Load() {
		j.passed.Store(now)
	}
}

func (j *job) finished() bool {
	if j == nil {
		return false
	}
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// adopt puts the run of a successful job to use.
func (t *Timeline) adopt(j *job) {
	if c := j.out; c != nil {
		c.skip(j.passed.Load())
		c.readAhead()
		t.runs = append(t.runs, c)
	}
	t.retireEnded()
}

func (t *Timeline) stopJobs() {
	for _, j := range []*job{t.write, t.merge} {
		if j == nil {
			continue
		}
		j.stop.Store(true)
		<-j.done
		if j.out != nil {
			t.retire(j.out)
		}
	}
	t.write, t.merge = nil, nil
}

func (t *Timeline) beginWrite() {
	t.recent, t.writing, t.tendAt = t.writing[:0], t.recent, t.cfg.HeapChanges
	changes := slices.Clone(t.writing)
	t.write = t.start(&job{}, func(w *runWriter) error {
		for _, c := range condense(changes) {
			w.add(c)
		}
		return nil
	})
}

// endWrite replaces the changes with their run. If that could not be written, the next attempt follows once another
// heap of changes has arrived. A disk that takes no run takes no checkpoint either, so the size of the log limits them.
func (t *Timeline) endWrite() {
	j := t.write
	t.write = nil
	if j.err != nil {
		t.recent, t.writing = t.writing, t.recent
		for _, c := range t.writing {
			t.recent.push(c)
		}
		t.tendAt = len(t.recent) + t.cfg.HeapChanges
		t.cfg.Failed(j.err)
	}
	if t.writing = t.writing[:0]; cap(t.writing) > 2*t.cfg.HeapChanges {
		t.writing = nil
	}
	t.adopt(j)
}

const (
	leastInputs = 4
	smallMerge  = 4 << 20 // bytes that a merge may take even from a nearly full disk, as a checkpoint does
)

// mergeable returns the largest set of the smallest runs in which no run has more than a third of the bytes. A merge
// therefore triples the size of a change's run, and the number of runs is logarithmic.
func (t *Timeline) mergeable() []*cursor {
	size := func(c *cursor) int64 { return max(c.remaining(), blockBytes) }
	runs := slices.SortedFunc(slices.Values(t.runs), func(a, b *cursor) int { return cmp.Compare(size(a), size(b)) })
	total := int64(0)
	for _, c := range runs {
		total += size(c)
	}
	for n := len(runs); n >= leastInputs; n-- {
		largest := size(runs[n-1])
		if 3*largest <= total && (total <= smallMerge || t.cfg.Room(total) == nil) {
			return runs[:n]
		}
		total -= largest
	}
	return nil
}

func (t *Timeline) beginMerge() {
	j := &job{inputs: t.mergeable()}
	if j.inputs == nil {
		return
	}
	var from []position
	for _, c := range j.inputs {
		from = append(from, c.position())
	}
	accounts := t.cfg.Accounts()
	t.merge = t.start(j, func(w *runWriter) error { return j.merge(from, accounts, w) })
}

// merge writes the sum of some runs, without the accounts that are out of use.
func (j *job) merge(from []position, accounts map[uint64]bool, w *runWriter) error {
	var inputs []*cursor
	for _, p := range from {
		inputs = append(inputs, p.open())
	}
	for w.err == nil {
		if j.stop.Load() {
			return errStopped
		}
		sum := Change{At: Never}
		for _, c := range inputs {
			if c.block.err != nil {
				j.unreadable = c.run
				return c.block.err
			}
			if compare(c.head, sum) < 0 {
				sum.At, sum.Account = c.head.At, c.head.Account
			}
		}
		if sum.At == Never {
			break
		}
		for _, c := range inputs {
			if sum.absorb(c.head) {
				c.step()
			}
		}
		if !sum.empty() && accounts[sum.Account>>SubaccountBits] {
			w.add(sum)
		}
	}
	return nil
}

// endMerge replaces the inputs with their sum, and reports whether it could.
func (t *Timeline) endMerge() bool {
	j := t.merge
	t.merge = nil
	for _, c := range j.inputs {
		if j.err == nil || c.run == j.unreadable {
			c.head.At = Never
		}
	}
	if j.unreadable != nil {
		t.cfg.Lost(j.err)
	} else if j.err != nil {
		t.cfg.Failed(j.err)
	}
	t.adopt(j)
	return j.err == nil
}
