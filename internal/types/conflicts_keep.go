package types

import (
	"encoding/hex"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/conflict"
)

const (
	errConflictContext = "ERR the context is not one that CONFLICTS GET has returned for this key"
	errRivalValue      = "ERR VALUE cannot replace a collection or a deletion: keep one, and then write the key"
	errRivalCounted    = "ERR the key was incremented after the context was read: repeat CONFLICTS GET"
)

// resolution is a call of CONFLICTS KEEP.
type resolution struct {
	c      *Call
	seen   causal.Context
	kept   causal.Version // the rival
	merged []byte         // the value in its place; nil: its own
}

// keepRival is CONFLICTS KEEP key context rival [VALUE value]. It replaces only what the context covers. A kept value
// is written again: if its rivals were merely removed, two clients that keep different ones would lose both.
func keepRival(c *Call) {
	r := resolution{c: c}
	if len(c.Args) == 4 && Is(c.Args[2], "value") {
		r.merged = notNil(c.Args[3])
	} else if len(c.Args) != 2 {
		c.fail(errSyntax)
		return
	}
	sealed, err := hex.AppendDecode(nil, c.Args[0])
	seen, ok := c.Rules.Signer.open(c.Key, sealed)
	if err != nil || !ok || len(seen.Dots) > 0 {
		c.fail(errConflictContext)
		return
	}
	r.seen, c.ReadsState = seen, true
	if c.lacksWritesOf(seen) {
		c.fail(errContextNews)
		return
	}
	c.int(0)
	for x := range c.Row.Conflicts(c.Now) {
		i := slices.IndexFunc(x.Rivals, func(v causal.Version) bool { return rivalID(&v) == string(c.Args[1]) })
		if i >= 0 {
			r.kept = x.Rivals[i]
			resolve(&r, x)
			return
		}
	}
}

func resolve(r *resolution, x causal.Conflict) {
	wasSeen := func(v causal.Version) bool { return v.Dot == causal.Dot{} || r.seen.Covers(v.Dot) }
	switch {
	case !wasSeen(r.kept):
	case x.Kind.OfElement():
		keepElement(r, x)
	case r.kept.Kind == causal.KindString, r.kept.Kind == causal.KindCount && r.merged != nil:
		keepString(r)
	case r.merged != nil:
		r.c.fail(errRivalValue)
	case r.kept.Kind == causal.KindTombstone:
		keepDeletion(r)
	case r.kept.Kind == causal.KindCount:
		keepCounter(r)
	default:
		keepCollection(r, x.Kind)
	}
	if len(r.c.Dots) > 0 {
		r.c.int(1)
	}
}

// value returns the value to write.
func (r *resolution) value() []byte {
	if r.merged != nil {
		return r.merged
	}
	return r.kept.Payload
}

// split returns the row without the versions that the context covers, and those versions. Versions for which stays is
// true are left in the row.
func (r *resolution) split(stays func(*causal.Version) bool) (left causal.Row, gone []causal.Version) {
	left.Vector = r.c.Row.Vector
	for _, v := range r.c.Row.Versions {
		if r.seen.Covers(v.Dot) && !stays(&v) {
			gone = append(gone, v)
		} else {
			left.Versions = append(left.Versions, v)
		}
	}
	return left, gone
}

// hasUnseenCount fails the call if a count has grown since the context. The context does not say which of its
// increments the client has seen.
func (r *resolution) hasUnseenCount() bool {
	unseen := slices.ContainsFunc(r.c.Row.Versions, func(v causal.Version) bool {
		return v.Kind == causal.KindCount && r.c.Row.Live(&v, r.c.Now) && !r.seen.Covers(v.Dot)
	})
	if unseen {
		r.c.fail(errRivalCounted)
	}
	return unseen
}

// keepString leaves the increments that add to the kept string as they are. All HyperLogLogs are one rival.
func keepString(r *resolution) {
	adds := r.merged == nil && causal.IsNumber(r.kept.Payload)
	if !adds && r.hasUnseenCount() {
		return
	}
	left, gone := r.split(func(v *causal.Version) bool { return adds && v.Kind == causal.KindCount })
	r.c.Concurrent = left.LiveCount(r.c.Now) > 0
	v := r.c.version(causal.KindString)
	v.Payload, v.Expiry = r.value(), r.kept.Expiry
	if r.merged == nil {
		v.Payload = withHyperLogLogs(v.Payload, gone, r.c.Now)
	}
	r.c.over(&v, gone)
	r.c.After = left.Add(v)
	r.c.event(StringEvents, "set")
}

func keepDeletion(r *resolution) {
	if r.hasUnseenCount() {
		return
	}
	left, gone, _ := discarding(r.c, r.seen)
	t := r.c.version(causal.KindTombstone)
	r.c.over(&t, gone)
	r.c.After, r.c.Concurrent = left.Add(t), left.LiveCount(r.c.Now) > 0
	r.c.event(GenericEvents, "del")
}

// keepCounter writes the sum as a string, in place of all increments so far, also those after the context. A count
// that was written again would still be cancelled by a client that keeps another rival.
func keepCounter(r *resolution) {
	sum := withIncrements(r.c.Row, r.c.Now, &r.kept)
	left, gone := r.split(func(v *causal.Version) bool { return v.Kind == causal.KindCount })
	left.Versions, gone = moveKind(causal.KindCount, left.Versions, gone)
	r.c.Concurrent = left.LiveCount(r.c.Now) > 0
	v := r.c.version(causal.KindString)
	v.Payload, v.Expiry = sum, r.kept.Expiry
	r.c.over(&v, gone)
	r.c.After = left.Add(v)
	r.c.event(StringEvents, "set")
}

// moveKind moves the versions of a kind from one list to another.
func moveKind(k causal.Kind, from, to []causal.Version) (rest, moved []causal.Version) {
	for _, v := range from {
		if v.Kind == k {
			to = append(to, v)
		} else {
			rest = append(rest, v)
		}
	}
	return rest, to
}

// keepCollection removes the rivals of a collection. In a conflict of types, whose row is never large, it also writes
// the elements again. Beside a deletion it does not, because the cost would then grow with a large collection.
func keepCollection(r *resolution, kind conflict.Kind) {
	if r.hasUnseenCount() {
		return
	}
	left, gone := r.split(func(v *causal.Version) bool { return v.Kind == r.kept.Kind || v.IsTTL() })
	if len(gone) == 0 {
		return
	}
	t := r.c.version(causal.KindTombstone)
	r.c.over(&t, gone)
	fresh := []causal.Version{t}
	if kind == conflict.Type {
		var elements []causal.Version
		left.Versions, elements = moveKind(r.kept.Kind, left.Versions, nil)
		fresh = append(fresh, writtenAgain(r.c, elements)...)
	}
	r.c.compose(left.Versions, fresh)
	if r.c.Row.Large() {
		r.c.After.Edited(r.c.Row.Edit())
	}
}

// writtenAgain returns the live ones of a collection's elements with new dots. They keep their timestamps, which
// decide between the values of an element, and whether a TTL applies.
func writtenAgain(c *Call, elements []causal.Version) (fresh []causal.Version) {
	c.Dots = causal.ReserveDots(c.Dots, len(elements))
	for _, v := range byHLC(causal.FoldFieldTTLs(elements, c.Now)) {
		if c.Row.Live(&v, c.Now) {
			fresh = append(fresh, causal.Version{
				Dot: c.dot(), Kind: v.Kind, HLC: v.HLC, Expiry: v.Expiry, Payload: v.Payload,
			})
		}
	}
	return fresh
}

var elementEvents = map[conflict.Kind]Event{
	conflict.Field: {HashEvents, "hset"}, conflict.Score: {SortedSetEvents, "zadd"},
	conflict.Item: {ListEvents, "lset"},
}

func keepElement(r *resolution, x causal.Conflict) {
	value, name, kind := r.value(), x.Element, r.kept.Kind
	if x.Kind == conflict.Score && r.merged != nil {
		score, ok := parseDouble(r.merged)
		if !ok {
			r.c.fail(errNotFloat)
			return
		}
		value = encodeScore(score)
	}
	isElement := func(v *causal.Version) bool {
		have, _ := v.Element()
		return v.Kind == kind && string(have) == string(name)
	}
	versions := r.c.Row.Versions
	if r.c.Row.Large() {
		versions = r.c.Row.Elements.VersionsOf(name)
	}
	e, _ := r.c.open(kind)
	deadline := timedFields{e}.deadline(name)
	r.c.Concurrent = slices.ContainsFunc(versions, func(v causal.Version) bool {
		return isElement(&v) && !v.IsFieldTTLChange() && !r.seen.Covers(v.Dot)
	})
	if r.c.Concurrent { // the element has a value that the client has not seen, which stays
		r.c.flat()
		left, _ := r.split(func(v *causal.Version) bool { return !isElement(v) })
		v := r.c.version(kind)
		v.Payload, v.Expiry = causal.CountedPayload(name, causal.ValueRecord(deadline), value), e.expiry
		r.c.compose(left.Versions, []causal.Version{v})
	} else {
		timedFields{e}.putUntil(name, value, deadline)
		e.close()
	}
	r.c.event(elementEvents[x.Kind].Class, elementEvents[x.Kind].Name)
}
