package causal

// Kind says what a version holds. A program that does not know one, since a later version of it wrote it, keeps it and
// passes it on.
type Kind uint8

// The kinds. The values are part of the stored format: append, never renumber. Those of elements that are still to come
// begin at firstElement, so that whoever does not know them can tell them from values of a whole key.
const (
	KindTombstone  Kind = 0
	KindString     Kind = 1
	KindCount      Kind = 2 // what was added to a key: it counts beside a string, and with other versions of its kind
	KindHash       Kind = 3 // a field of a hash
	KindSet        Kind = 4 // a member of a set
	KindOverCounts Kind = 5 // a string that remembers what it had seen of counts: they may come once more, and larger
	KindSortedSet  Kind = 6 // a member of a sorted set
	KindList       Kind = 7 // an item of a list
	KindStream     Kind = 8 // an entry of a stream, or its head

	firstElement Kind = 16
)

const kindBits = 5 // of the byte that a version is stored with; its flags have the rest

// Known reports whether this program knows what versions of the kind hold.
func (k Kind) Known() bool { return k <= KindStream }

// Element reports whether a version of this kind is one element of a collection: the others of the key stand beside it
// by right, and are no siblings of it.
func (k Kind) Element() bool {
	return k == KindHash || k == KindSet || k == KindSortedSet || k == KindList || k == KindStream || k >= firstElement
}

// Version is one value under one dot. It never changes; a new expiry is a new version.
type Version struct {
	Dot     Dot
	Kind    Kind
	Mortal  bool   // with it ends all that it replaced: see ReplacedBy
	Flags   uint8  // two bits that later versions of this program may give a meaning: kept and passed on
	HLC     uint64 // unix ms << 16 | counter: display and ties only, never causality
	Expiry  int64  // unix ms, 0 = none
	Payload []byte // of a tombstone: what it had seen of counts, if anything
}

// Live reports whether the version shows a value at now (unix ms): neither a tombstone nor expired.
func (v *Version) Live(now int64) bool {
	return v.Kind != KindTombstone && (v.Expiry == 0 || now < v.Expiry)
}

// Counts reports whether the version knows something of counts that others may need, even when it is over itself.
func (v *Version) Counts() bool {
	return v.Kind == KindCount || v.Kind == KindOverCounts || v.Kind == KindTombstone && len(v.Payload) > 0
}
