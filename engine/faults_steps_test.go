package engine

import (
	"errors"
	"fmt"
	"io/fs"
	"testing/synctest"
	"time"

	"shoal/engine/wal"
	"shoal/internal/causal"
)

// This file holds the operations and faults of TestRandomDiskFaults between one Open and the next.

// live runs one turn of the node that uses the store.
func (x *faultRun) live() {
	x.s.Expire(x.now.Add(x.rng.Int64N(40)))
	if x.syncing && x.rng.IntN(60) == 0 {
		x.full.Store(!x.full.Load())
	}
	if x.s.Full() != nil && x.rng.IntN(3) > 0 { // otherwise the disk had room when the node checked
		x.maintain()
		time.Sleep(time.Duration(x.rng.IntN(400)) * time.Millisecond)
		return
	}
	x.tick()
	if !x.endTick() {
		x.met["ticks that met a full disk"]++
		return
	}
	if x.rng.IntN(3) == 0 && !x.maintain() {
		return
	}
	if x.flipping && x.rng.IntN(150) == 0 {
		x.flipInTheOpen()
	}
	x.rest()
	if x.rng.IntN(10) == 0 {
		must(x.t, x.s.Sync())
		x.promise(func(p *promise) { p.ended, p.from = len(x.states)-1, len(x.states)-1 })
	}
	if x.rng.IntN(50) == 0 {
		x.agrees(x.t, x.s, x.last())
	}
	x.s.Recycle()
}

// tick runs a few operations in one tick. A tick that met a full disk continues, and both end as one.
func (x *faultRun) tick() {
	c := x.change(x.s, x.rng)
	if x.rng.IntN(x.flushEvery) == 0 {
		// A flush gets its own tick. It may read the log to count the remaining rows, which writes out the tick so far.
		x.flush(c)
	} else {
		for range 1 + x.rng.IntN(6) {
			x.act(c, fmt.Sprint("key", x.rng.IntN(x.keys)))
		}
		c.each(x.t)
	}
	if x.ticking {
		*x.last() = c.next
	} else {
		x.states = append(x.states, c.next)
	}
	x.ticking = true
	if x.rng.IntN(80) == 0 && !x.full.Load() && x.s.Full() == nil {
		x.last().syncing = x.rng.IntN(2) == 0
		must(x.t, x.s.FullSync(0, x.last().syncing))
		x.durably = true
	}
}

func (x *faultRun) act(c *change, key string) {
	switch dice := x.rng.IntN(67); {
	case dice < 2:
		c.collect(x.t, key)
	case dice == 2:
		c.trim()
	case dice == 3:
		x.durably = c.adopt() || x.durably
	case dice < 8:
		x.offer(key, c.hint(key, x.size))
	case dice < 12:
		c.dropHint(key)
	case dice == 12:
		c.lookForDead(x.t)
	case dice == 13:
		c.process(key)
	case dice == 14: // a row that had left memory is there again
		_, err := x.s.Row(refOf(0, key))
		must(x.t, err)
	case dice < 25:
		c.writeExpiring(x.t, "expiring"+key, x.now.Load()+x.rng.Int64N(1<<x.rng.IntN(15)))
	case dice < 42:
		c.edit(x.t, key, x.size)
	default:
		c.write(x.t, key, x.size)
	}
}

func (x *faultRun) offer(key string, d causal.Dot) {
	if x.offered[key] == nil {
		x.offered[key] = map[causal.Dot]bool{}
	}
	x.offered[key][d] = true
}

// flush drops everything, or the versions from a few ticks ago.
func (x *faultRun) flush(c *change) {
	c.flush(x.states[len(x.states)-1-x.rng.IntN(min(4, len(x.states)))].clock.Clone())
	x.durably = true
}

// endTick returns false if the disk is full, in which case the tick stays pending.
func (x *faultRun) endTick() bool {
	err := x.s.EndTick()
	if x.syncing && errors.Is(err, ErrFull) {
		return false
	}
	must(x.t, err)
	if x.ticking {
		// Each tick holds a dot that was issued here.
		x.ended(x.durably || x.durability == Always || x.durability == One)
	}
	return true
}

// maintain is a slice of background work, and the tick that it makes.
func (x *faultRun) maintain() bool {
	_, err := x.s.Maintain([]int{1, 64, 1000}[x.rng.IntN(3)])
	must(x.t, err)
	return x.endTick()
}

// rest gives the store's goroutines no time, or time until they block, or enough time for a sleeping one to continue.
func (x *faultRun) rest() {
	if x.rng.IntN(x.rests) == 0 {
		synctest.Wait()
	}
	if x.rng.IntN(20) == 0 {
		time.Sleep(time.Duration(x.rng.IntN(2000)) * time.Microsecond)
	}
}

// awaitRoom waits until the store notices that the disk has space again.
func (x *faultRun) awaitRoom() {
	x.full.Store(false)
	for range 100 {
		if x.endTick() && x.s.Full() == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	x.t.Fatalf("the disk has room, and the store is full for ever: %v", x.s.Full())
}

// flipInTheOpen flips a bit of a record in a live segment. The store need not notice before the next Open.
func (x *faultRun) flipInTheOpen() {
	num, end := x.s.wal.At(x.rng.IntN(x.s.wal.Segments()))
	if end > 0 {
		x.met["flips in the open"]++
		x.flips++
		x.flip(num, x.rng.Int64N(end))
	}
}

// flipOffline flips a bit of a segment while no store is open.
func (x *faultRun) flipOffline() {
	nums, err := wal.List(x.disk, "data/log")
	if errors.Is(err, fs.ErrNotExist) || len(nums) == 0 { // the first Open did not complete
		return
	}
	must(x.t, err)
	num := nums[x.rng.IntN(len(nums))]
	if b := content(x.t, x.disk, "data/log/"+wal.Name(num)); len(b) > 0 {
		x.met["flips"]++
		x.flip(num, x.rng.Int64N(int64(len(b))))
	}
}

// flip flips a bit of a segment. If that hits a record, the log may end before it. The store does not notice if Pebble
// has the record, and starts empty if Pebble depends on it.
func (x *faultRun) flip(num uint32, at int64) {
	path := "data/log/" + wal.Name(num)
	b := content(x.t, x.disk, path)
	if seq := recordOver(b, num, at); seq > 0 {
		x.promise(func(p *promise) { p.before = append(p.before, x.lastBefore(seq)) })
	} else if proves(b, num, at) { // then the loss is undetectable, unless an Open that saw it finished
		x.promise(func(p *promise) { p.proofs, p.lost = p.proofs+1, false })
	}
	flipBit(x.t, x.disk, path, at, x.rng)
}

// proves reports whether a byte belongs to an intact record after a corrupt one, which tells Open that the log was
// longer.
func proves(b []byte, num uint32, at int64) bool {
	for from := range int(at) + 1 {
		if rec, ok := wal.RecordAt(b, from, num); ok && int64(rec.End()) > at {
			return true
		}
	}
	return false
}

// recordOver returns the sequence of the record that contains a byte of a segment, or 0 if none does. Bytes after the
// end of the log, or after an earlier flipped bit, belong to no record.
func recordOver(b []byte, num uint32, at int64) uint64 {
	for from := 0; ; {
		rec, ok := wal.RecordAt(b, from, num)
		if !ok {
			return 0
		}
		if from = rec.End(); int64(from) > at {
			return rec.Seq
		}
	}
}

// lastBefore returns the last state in the log before a record.
func (x *faultRun) lastBefore(seq uint64) int {
	i := len(x.states) - 1
	for i >= 0 && x.states[i].seq >= seq {
		i--
	}
	return i
}
