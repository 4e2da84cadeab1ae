package executor

import (
	"bytes"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// Only a command or a merge knows which pages of a large row it needs. Both are pure, so they can be rehearsed: first
// under the lock, on the pages in memory, and if one is missing, in the loader, which brings them all into the cache.

// rehearsalPolicy decides which requests are rehearsed. Rehearsing doubles the work on a paged row, which a busy node
// whose working set is in memory should not pay.
type rehearsalPolicy struct {
	reads    int64 // Loader.PagingReads at the last request
	allUntil int64 // all requests are rehearsed until then
	second   int64 // of the last request
	sampled  int   // keys that were examined in that second
}

const (
	pagingFor     = 10_000 // ms after a read from disk in which all requests are rehearsed
	keysPerSecond = 2000   // examined at other times
)

// update takes the time of a request, and Loader.PagingReads.
func (p *rehearsalPolicy) update(now, reads int64) {
	if reads != p.reads {
		p.reads, p.allUntil = reads, now+pagingFor
	}
	if now/1000 != p.second {
		p.second, p.sampled = now/1000, 0
	}
}

func (p *rehearsalPolicy) applies(now int64) bool {
	return now < p.allUntil || p.sampled < keysPerSecond
}

// begin notes the time of a request, and reports whether its rows or pages may be missing from memory.
func (d *diskWaits) begin(now int64) (mayMiss bool) {
	d.now = now
	d.paging.update(now, d.loader.PagingReads())
	return d.rehearses() || !d.loader.InMemory()
}

func (d *diskWaits) rehearses() bool { return d.loader.HasPages() && d.paging.applies(d.now) }

// pagedRow returns a row whose pages should be prefetched, with its replica; nil if there is none.
func (d *diskWaits) pagedRow(ref wire.Ref) (causal.Row, *causal.Replica) {
	if !d.rehearses() {
		return causal.Row{}, nil
	}
	d.paging.sampled++
	return d.loader.PagedRow(ref)
}

// rehearseCommand requests the pages that a command on one key needs. locked says that its client holds key locks.
func (d *diskWaits) rehearseCommand(w *engine.Wait, ref wire.Ref, code types.Code, args [][]byte, locked bool) {
	row, rep := d.pagedRow(ref)
	if rep == nil {
		return
	}
	// A long run carries a heavy collection, and loads the pages itself. A rehearsal would do the same work under the
	// executor's lock, while the deadline runs on the node that forwarded the operation. A strong database has no long
	// runs, but its leader stalls for the copy either way, so a rehearsal would only use up the deadline there too.
	if locked && types.CarriesHeavy(code, args, d.heavy, func() causal.Row { return row }) {
		return
	}
	call := types.Call{
		Code: code, Key: ref.Key, Args: args, Streams: true, Rules: &types.Rules{Level: d.member.Map().Level()},
		Snapshot: types.Snapshot{
			Now: d.now + d.member.Clock.Ahead(), Last: causal.Dot{Actor: rep.ActorID, Seq: rep.Seq}, Clock: &rep.Clock,
		},
	}
	if code.Write() && d.member.Map().Imports().HasKey(ref.Key) { // nobody else's write will run
		call.Snapshot = call.Snapshot.ForImporter()
	}
	run := func(row causal.Row) {
		c := call
		c.Row = row
		rehearse(c.Run)
	}
	if engine.Resident(row, run) {
		return
	}
	call.Key, call.Args, call.Clock = bytes.Clone(ref.Key), make([][]byte, len(args)), new(rep.Clock.Clone())
	for i := range args {
		call.Args[i] = bytes.Clone(args[i])
	}
	d.loader.PrefetchPages(w, func() { run(row) })
}

// rehearseMerge requests the pages that a delta changes.
func (d *diskWaits) rehearseMerge(w *engine.Wait, ref wire.Ref, in *causal.Row) {
	if in.Delta == nil {
		return
	}
	row, rep := d.pagedRow(ref)
	if rep == nil || engine.Resident(row, func(row causal.Row) { rehearse(func() { rep.Admit(row, *in) }) }) {
		return
	}
	own := causal.Replica{ActorID: rep.ActorID, Clock: rep.Clock.Clone(), Flushed: rep.Flushed.Clone()}
	if delta, err := causal.DecodeRow(in.Append(nil)); err == nil {
		d.loader.PrefetchPages(w, func() { rehearse(func() { own.Admit(row, delta) }) })
	}
}

// rehearse calls f, and passes on only a page fault. A defect recurs in the real run, which handles and reports it.
func rehearse(f func()) {
	defer func() {
		if fault, ok := recover().(causal.PageFault); ok {
			panic(fault)
		}
	}()
	f()
}
