package coord

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// waitQueue is the clients of all nodes that wait for one key, longest wait first.
type waitQueue struct {
	wire.Ref
	list    []queued
	changed bool // the key was written, or a client joined, left or missed its turn
}

// queued is a client in a waitQueue.
type queued struct {
	since  int64 // ms, by its own node's clock, so that the order survives a change of coordinator
	node   ring.NodeID
	id     uint64 // increases on its node
	kind   causal.Kind
	called int64 // when it was given a turn; 0: it is waiting

	rivals string // see types.Wait
	seen   uint64 // types.StreamMark of the key at its last turn
}

func (a queued) compare(b queued) int {
	return cmp.Or(cmp.Compare(a.since, b.since), cmp.Compare(a.node, b.node), cmp.Compare(a.id, b.id))
}

// turnTime is how many ms the others wait for a client that has a turn. Its node may be paused.
const turnTime = 1000

// join adds a client. If the client had a turn, the turn passes to the next one.
func (l *waitQueue) join(q queued) {
	at, found := slices.BinarySearchFunc(l.list, q, queued.compare)
	// A client that renews its subscription without a turn looks once more, because a turn may have been counted as
	// missed.
	if q.kind == causal.KindStream && (!found || l.list[at].called != 0) {
		l.remember(&q, found, at)
	}
	if found {
		l.list[at] = q
		return
	}
	l.list = slices.Insert(l.list, at, q)
}

// remember makes a stream reader that is joining at index at wait until the stream has changed since it, or one of its
// rivals, last found nothing. missed means that its own command has just found nothing.
func (l *waitQueue) remember(q *queued, missed bool, at int) {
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

// serveReaders gives turns to stream readers, which remove nothing. All get one when the stream changes, but rivals get
// theirs one at a time.
func (l *waitQueue) serveReaders(now int64, row causal.Row) (turns []queued, called bool) {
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

func (l *waitQueue) leave(gone func(queued) bool) { l.list = slices.DeleteFunc(l.list, gone) }

// serve gives turns to the clients at the front, as many as the row has elements, and returns them. called reports that
// a turn may be outstanding, and may expire unused.
func (l *waitQueue) serve(now int64, row causal.Row) (turns []queued, called bool) {
	turns, called = l.serveReaders(now, row)
	shown := row.Visible(now)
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
