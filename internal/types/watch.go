package types

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Watch is the operation of WATCH, also within a group. It replies with an encoded Mark of the key, for Group.Unless.
// Although it writes nothing, it is routed as a write, so that it runs on the node that would coordinate one: only that
// node has the ticket of a missing key.
const Watch = 120 | Writes

// unless is the code of a condition in a group. It is routed as a write for the same reason.
const unless = 121 | Writes

// Mark identifies a moment in the history of a key. Any later write, expiry or flush of the key is told from it, even
// if the value is the same again:
//   - A write to a key that exists raises the row's vector, and the vector lasts as long as the key. Expiry and flushes
//     change the live versions.
//   - A stream is an exception, because the work of its consumer groups must not count. Every other write to a stream
//     writes its head or its TTL version, or lowers its length.
//   - A missing key may be created and removed, and its row collected, so that no trace is left; see Absences.
type Mark struct {
	Flags  MarkFlags
	State  uint64        // a hash of what the key shows, or of its ticket
	Vector causal.Vector // of the row; nil for a stream
	// Past is dots that the replica had processed. A vector also rises without a write: an owner that had not yet
	// removed the flushed or deleted row when the key was created again keeps its dots, and reads spread them.
	Past causal.Vector
}

// maxPastActors bounds Mark.Past. A clock gains actors with each restart.
const maxPastActors = 32

// MarkFlags describe the key of a Mark.
type MarkFlags uint8

// The flags. They are part of the peer protocol.
const (
	MarkExists  MarkFlags = 1 << iota
	markExpires           // the key or one of its fields has a TTL
	markStream
	markChecked // see CheckedMark

	// markEncoded is set in the first byte of every encoded Mark. Releases before 0.4.0 find such a mark changed.
	markEncoded MarkFlags = 1 << 7
)

// Sizes in an encoded Mark.
const (
	markHead = 1 + 8
	markDot  = 8 + 8
)

// markOf returns the Mark of a call's key, which is stored under the given name.
func markOf(c *Call, stored []byte) Mark {
	shown := c.shown()
	if c.Row.Ended() { // the dot of its tombstone is not a write of the key
		return Mark{State: absenceOf(&c.Snapshot, stored)}
	}
	if shown == nil {
		return Mark{State: absenceOf(&c.Snapshot, stored), Vector: c.Row.Vector}
	}
	flags := MarkExists
	if mayExpire(c.Row) {
		flags |= markExpires
	}
	if shown.Kind == causal.KindStream {
		return Mark{Flags: flags | markStream, State: streamState(c)}
	}
	state := combine(c.Row.LiveDigest(c.Now), uint64(expiredFields(c.Row, c.Now)))
	return Mark{Flags: flags, State: state, Vector: c.Row.Vector}
}

// pastOf returns the Past of a mark, for the actors that have written most.
func pastOf(clock *causal.Clock) causal.Vector {
	past := clock.Bases()
	if len(past) > maxPastActors {
		slices.SortStableFunc(past, func(a, b causal.Dot) int { return cmp.Compare(b.Seq, a.Seq) })
		past = past[:maxPastActors]
		slices.SortFunc(past, causal.Dot.Compare)
	}
	return past
}

// mayExpire reports whether a key or one of its fields has a TTL.
func mayExpire(row causal.Row) bool {
	return row.ExpiresAt() != 0 || row.Deadlines().First != 0
}

// expiredFields counts the fields of a hash that have expired and are still stored.
func expiredFields(row causal.Row, now int64) int {
	switch {
	case !row.Deadlines().AnyBy(now):
		return 0
	case row.Large():
		return row.Elements.Fields().CountExpired(now)
	}
	_, fields := causal.ExpiredFields(row.Versions, now)
	return fields
}

// streamState returns a hash of a stream without its consumer groups. It omits a TTL version that covers no head. That
// may be left from an earlier value of the key, and then only the owners that had not collected it still have it.
func streamState(c *Call) uint64 {
	s, _ := c.stream(true)
	var dots uint64
	oldest := uint64(math.MaxUint64) // the timestamp of a head
	for _, name := range s.heads {
		var head causal.Merged
		if s.large {
			head = s.big.Elements.MergedAt(name)
		} else {
			head = storedElement(s.elements, name)
		}
		dots += hashDot(head.Dot())
		oldest = min(oldest, head.HLC())
	}
	for i := range c.Row.Versions {
		v := &c.Row.Versions[i]
		if v.IsTTL() && v.Covers(oldest) || v.Kind != causal.KindStream && c.Row.Live(v, c.Now) {
			dots += hashDot(v.Dot)
		}
	}
	return combine(dots, uint64(s.length()))
}

// Append appends the encoded mark. A zero dot separates Past from Vector.
func (m Mark) Append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(append(b, byte(m.Flags|markEncoded)), m.State)
	b = appendDots(b, m.Vector...)
	if len(m.Past) > 0 {
		b = appendDots(b, causal.Dot{})
		b = appendDots(b, m.Past...)
	}
	return b
}

func appendDots(b []byte, dots ...causal.Dot) []byte {
	for _, d := range dots {
		b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
		b = binary.BigEndian.AppendUint64(b, d.Seq)
	}
	return b
}

func (m Mark) encode() []byte {
	return m.Append(make([]byte, 0, markHead+markDot*(len(m.Vector)+1+len(m.Past))))
}

// DecodeMark reads a reply of Watch. ok is false for anything else, such as the reply of a release before 0.4.0.
func DecodeMark(b []byte) (m Mark, ok bool) {
	if len(b) < markHead || MarkFlags(b[0])&markEncoded == 0 || (len(b)-markHead)%markDot != 0 {
		return Mark{}, false
	}
	m = Mark{Flags: MarkFlags(b[0]) &^ markEncoded, State: binary.BigEndian.Uint64(b[1:])}
	vector := &m.Vector
	for b = b[markHead:]; len(b) > 0; b = b[markDot:] {
		d := causal.Dot{Actor: causal.Actor(binary.BigEndian.Uint64(b)), Seq: binary.BigEndian.Uint64(b[8:])}
		if d == (causal.Dot{}) {
			vector = &m.Past
			continue
		}
		*vector = vector.With(d)
	}
	return m, true
}

// stillIs reports whether nothing has happened to a key between the mark and a later one. Garbage collection may have
// removed the row of a missing key, and its vector with it.
func (m Mark) stillIs(later Mark) bool {
	return m.Flags == later.Flags && m.State == later.State && m.follows(later.Vector)
}

// follows reports whether all writes that a vector covers came before the mark.
func (m Mark) follows(v causal.Vector) bool {
	return !slices.ContainsFunc(v.Dots(), func(d causal.Dot) bool { return !m.Vector.Covers(d) && !m.Past.Covers(d) })
}

// MarksAbsence reports whether an encoded mark is that of a missing key.
func MarksAbsence(mark []byte) bool {
	return len(mark) >= markHead && MarkFlags(mark[0]) == markEncoded
}

// StillAbsent reports whether a key that was missing has not been written since, by two later marks: one of the same
// coordinator, and one of another site's.
func StillAbsent(mark, later, elsewhere []byte) bool {
	was, wasMark := DecodeMark(mark)
	here, isMark := DecodeMark(later)
	there, _ := DecodeMark(elsewhere)
	return wasMark && isMark && was.stillIs(here) && MarksAbsence(elsewhere) && was.follows(there.Vector)
}

// CheckedMark returns the mark for a transaction that compares its watched keys in one operation and writes in a later
// one. It passes every comparison, and tells the coordinator that the key is watched, because a write may then renew a
// lock. ok is false if the key is no lock, or the cluster's level lacks such marks.
func CheckedMark(mark []byte, level ring.Level) (checked []byte, ok bool) {
	m, ok := DecodeMark(mark)
	if !ok || m.Flags&markExpires == 0 || level < ring.Level4 {
		return nil, false
	}
	return Mark{Flags: markChecked}.encode(), true
}

// watch is Watch of a key that is stored under the given name.
func (c *Call) watch(stored []byte) {
	m := markOf(c, stored)
	if m.Flags&markStream == 0 {
		m.Past = pastOf(c.Clock)
	}
	c.bulk(m.encode())
}

func hashDot(d causal.Dot) uint64 { return combine(combine(0, uint64(d.Actor)), d.Seq) }

// combine returns a hash of two numbers, with the finalizer of SplitMix64.
func combine(a, b uint64) uint64 {
	x := a*0x9e3779b97f4a7c15 + b + 1
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
