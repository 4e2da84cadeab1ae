package coord

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// line is the clients of all nodes that wait for one key, whoever has waited longest in front.
type line struct {
	wire.Ref
	list    []queued
	changed bool // the key is written to, or somebody came, went or passed
}

// queued is a client in a line.
type queued struct {
	since  int64 // by the clock of its node, ms: places outlive a change of coordinator
	node   ring.NodeID
	id     uint64 // counts up at its node
	kind   causal.Kind
	called int64 // when it was told that it is its turn, 0: it waits

	rivals string // see types.Wait
	seen   uint64 // types.StreamMark of the key when it was called last
}

func (a queued) compare(b queued) int {
	return cmp.Or(cmp.Compare(a.since, b.since), cmp.Compare(a.node, b.node), cmp.Compare(a.id, b.id))
}

// turnTime is how long, ms, others wait for who was called. Its node may stand still.
const turnTime = 1000

// join gives a client its place, or its turn to somebody behind it if it was called.
func (l *line) join(q queued) {
	at, found := slices.BinarySearchFunc(l.list, q, queued.compare)
	// Who asks for the place that it has, and was not called, looks once more: a call may have been taken for missed.
	if q.kind == causal.KindStream && (!found || l.list[at].called != 0) {
		l.remember(&q, found, at)
	}
	if found {
		l.list[at] = q
		return
	}
	l.list = slices.Insert(l.list, at, q)
}

// remember lets a client that waits for a stream, and is about to stand at a place of the line, wait on until the
// stream has changed since it has found nothing, or its rivals have. missed: its command has run for nothing.
func (l *line) remember(q *queued, missed bool, at int) {
	if missed {
		q.seen = l.list[at].seen
	}
	if q.rivals == "" {
		return
	}
	for i := range l.list {
		switch x := &l.list[i]; {
		case x.rivals != q.rivals:
		case missed:
			x.seen = q.seen
		case x.called == 0:
			q.seen = x.seen
		}
	}
}

// serveReaders calls those who wait for a stream, which takes nothing from it: all when it has changed, but of rivals
// one after the other.
func (l *line) serveReaders(now int64, row causal.Row) (turns []queued, called bool) {
	if !slices.ContainsFunc(l.list, func(q queued) bool { return q.kind == causal.KindStream }) {
		return nil, false
	}
	mark, busy := types.StreamMark(row, now), map[string]bool{}
	for _, q := range l.list {
		if q.called != 0 && now-q.called < turnTime {
			busy[q.rivals] = q.rivals != ""
			called = true
		}
	}
	for i := range l.list {
		q := &l.list[i]
		if q.kind != causal.KindStream || q.called != 0 || q.seen == mark || busy[q.rivals] {
			continue
		}
		q.called, q.seen = now, mark
		busy[q.rivals] = q.rivals != ""
		turns = append(turns, *q)
	}
	return turns, called || len(turns) > 0
}

func (l *line) leave(gone func(queued) bool) { l.list = slices.DeleteFunc(l.list, gone) }

// serve calls those in front whose turn it is, as many as the row has elements, and answers who. called: somebody else
// has been, and may do nothing.
func (l *line) serve(now int64, row causal.Row) (turns []queued, called bool) {
	turns, called = l.serveReaders(now, row)
	shown := row.Shown(now)
	if shown == nil || shown.Kind == causal.KindStream {
		return turns, called
	}
	left := 0
	if row.Large() {
		left = row.LiveCount(now)
	}
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind == shown.Kind && v.Live(now) {
			left++
		}
	}
	for i := range l.list {
		q := &l.list[i]
		switch {
		case left == 0:
			return turns, true
		case q.kind != shown.Kind:
		case q.called == 0:
			q.called = now
			turns = append(turns, *q)
			left--
		case now-q.called < turnTime:
			left--
		}
	}
	return turns, true
}
