package causal

// Kind is the type of a version's content. Versions of an unknown kind, written by a later release, are stored and
// replicated unchanged.
type Kind uint8

// The values are part of the stored format: append new ones, and never renumber. Future element kinds start at
// firstElement, so that older releases can distinguish them from whole-key values.
const (
	KindTombstone  Kind = 0
	KindString     Kind = 1
	KindCount      Kind = 2 // increments to a key; they add to a concurrent string and to other counts
	KindHash       Kind = 3 // a field of a hash
	KindSet        Kind = 4 // a member of a set
	KindOverCounts Kind = 5 // a string that records the counts it had seen, which may arrive again, larger
	KindSortedSet  Kind = 6 // a member of a sorted set
	KindList       Kind = 7 // an element of a list
	KindStream     Kind = 8 // an entry of a stream, or its header

	KindShedString   Kind = 14                            // the placeholder of an expired string: see Row.Shed
	KindShedElements      = firstElement + KindShedString // the placeholders of expired elements

	originMark   Kind = 15 // no kind: in a stored version, the origin and then the kind follow
	firstElement Kind = 16
)

const kindBits = 5 // bits of a stored version's kind byte; the rest are flags

// Known reports whether commands of this release understand values of the kind.
func (k Kind) Known() bool { return k <= KindStream }

// Element reports whether a version of this kind is one element of a collection. The key's other elements coexist with
// it, and are not its siblings.
func (k Kind) Element() bool {
	return k == KindHash || k == KindSet || k == KindSortedSet || k == KindList || k == KindStream || k >= firstElement
}

// Version is one value under one dot. It never changes; a new expiry is a new version.
type Version struct {
	Dot     Dot
	Kind    Kind
	Mortal  bool   // everything that it replaced expires no later than it does: see ReplacedBy
	Flags   uint8  // two bits whose meaning depends on the kind; stored and replicated unchanged
	HLC     uint64 // Unix ms << 16 | counter; for display and tie-breaking, never for causality
	Expiry  int64  // Unix ms; 0: none
	Payload []byte // for a tombstone: the counts that it had seen, if any

	Origin *Origin // of a string that a TTL change copied, or of the value that a tombstone buries; else nil
}

// Live reports whether the version shows a value at now (unix ms): neither a tombstone nor expired. A count
// can expire earlier than it says itself: see Row.Live.
func (v *Version) Live(now int64) bool {
	return v.Kind != KindTombstone && (v.Expiry == 0 || now < v.Expiry) && !v.IsShed()
}

// Counts reports whether the version holds information about counts that merging may need, even after it is dead.
func (v *Version) Counts() bool {
	return v.Kind == KindCount || v.Kind == KindOverCounts ||
		v.Kind == KindTombstone && len(v.Payload) > 0 && !v.IsEviction()
}
