package antientropy

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A slot is split by key hash. Each level has as many children as a partition can have slots, so that one more scan
// narrows millions of keys down to small groups around the differing ones.
const (
	levelBits = 14
	maxDepth  = 2 + 63/levelBits // depth of a leaf whose prefix is a full hash
)

// prefixBits returns how many hash bits the keys of a leaf share.
func prefixBits(depth uint8) int { return min(64, levelBits*(int(depth)-1)) }

// under reports whether a row belongs to a leaf. hash is the key's hash, and is used only at depths above 1.
func under(l *wire.Leaf, slot ring.Slot, hash uint64) bool {
	return l.Depth == 0 || l.Slot == slot && (l.Depth == 1 || (hash^l.Prefix)>>(64-prefixBits(l.Depth)) == 0)
}

// childOf returns the child of a leaf that a row belongs to: its slot, or the next bits of its key's hash.
func childOf(l *wire.Leaf, slot ring.Slot, hash uint64) ring.Slot {
	if l.Depth == 0 {
		return slot
	}
	return ring.Slot(hash << prefixBits(l.Depth) >> (64 - levelBits))
}

// child returns the named child of l.
func child(l *wire.Leaf, name ring.Slot) wire.Leaf {
	if l.Depth == 0 {
		return wire.Leaf{Depth: 1, Slot: name}
	}
	return wire.Leaf{
		Depth: l.Depth + 1, Slot: l.Slot, Prefix: l.Prefix | uint64(name)<<(64-levelBits)>>prefixBits(l.Depth),
	}
}

// valid reports whether a peer's request for the keys or child sums of these leaves is well-formed.
func valid(leaves []wire.Leaf, sums bool) bool {
	for i := range leaves {
		if d := leaves[i].Depth; d > maxDepth || sums && d == maxDepth {
			return false
		}
	}
	return len(leaves) > 0 && (!sums || len(leaves) == 1)
}

// hashing is a partition scan that either sums the row hashes for each child of a leaf, or lists the keys of some
// leaves. The sums do not depend on the order of the rows.
type hashing struct {
	partition ring.Partition
	walk      Walk
	sum       bool
	leaves    []wire.Leaf // sorted by slot; exactly one when summing
	at        int64
	watermark causal.Vector
	salt      uint64 // unique to this node, so that a corrupt row matches nothing on any peer

	tombstones bool // rows without a live version count too
	heavyByKey bool // see Comparer.ownerIsAhead
	metHeavy   bool // a row was hashed in that way
	intact     bool // the walk has skipped no row

	sums     map[ring.Slot]uint64
	keys     []wire.KeyDigest
	bytes    int
	overflow bool // the keys exceed maxKeys or maxBytes
	corrupt  []wire.KeyDigest
	done     bool
	maxKeys  int
	maxBytes int

	peer      ring.NodeID
	heavyFrom causal.HeavyFrom
	walked    bool             // the walk has passed all rows
	heavy     []wire.KeyDigest // rows that it has passed and that a job is to hash: see Comparer.hashHeavy
	waiting   bool             // for that job
}

// step scans up to limit rows and returns the unused part of limit.
func (h *hashing) step(rep *causal.Replica, limit int) (left int) {
	left = limit
	if len(h.heavy) == 0 && !h.walked {
		h.walked = h.walk.Next(limit, func(slot ring.Slot, key []byte, row causal.Row, err error) {
			left--
			h.row(rep, slot, key, row, err)
		})
	}
	h.done = h.walked && len(h.heavy) == 0 || h.overflow
	return left
}

func (h *hashing) row(rep *causal.Replica, slot ring.Slot, key []byte, row causal.Row, err error) {
	if leaf, _ := h.leafOf(slot, key); leaf == nil {
		return
	}
	switch row, err = h.heavyFrom.Read(row, err); {
	case !row.Large():
		h.add(slot, key, h.fingerprint(rep, key, row), err)
	case h.heavyByKey && !row.AllExpired(h.at):
		h.add(slot, key, keyDigest(key), nil)
		h.metHeavy = true
	default:
		h.heavy = append(h.heavy, wire.KeyDigest{Slot: slot, Key: slices.Clone(key)})
	}
}

// fingerprint returns the hash of a row, or 0 if the scan omits it.
func (h *hashing) fingerprint(rep *causal.Replica, key []byte, row causal.Row) uint64 {
	digest := Fingerprint(rep, key, row, h.at, h.watermark)
	if digest == 0 && h.tombstones && !row.Empty() {
		return keyDigest(key)
	}
	return digest
}

// keyDigest is the hash of a row of which only the existence counts.
func keyDigest(key []byte) uint64 { return max(1, xxhash.Sum64(key)) }

// add accounts for a row under one of the leaves, given its fingerprint or its error.
func (h *hashing) add(slot ring.Slot, key []byte, digest uint64, err error) {
	leaf, hash := h.leafOf(slot, key)
	if err != nil {
		digest = max(1, mix(h.salt, xxhash.Sum64(key)))
		if len(h.corrupt) < h.maxKeys {
			h.corrupt = append(h.corrupt, wire.KeyDigest{Slot: slot, Key: slices.Clone(key)})
		}
	}
	switch {
	case digest == 0 || h.overflow:
	case h.sum:
		h.sums[childOf(leaf, slot, hash)] += digest
	default:
		h.bytes += len(key) + 16
		if len(h.keys) >= h.maxKeys || h.bytes > h.maxBytes && len(h.keys) > 0 {
			h.overflow = true
			return
		}
		h.keys = append(h.keys, wire.KeyDigest{Slot: slot, Key: slices.Clone(key), Digest: digest})
	}
}

// leafOf returns the leaf that a row belongs to, or nil.
func (h *hashing) leafOf(slot ring.Slot, key []byte) (leaf *wire.Leaf, hash uint64) {
	i := 0
	if h.leaves[0].Depth > 0 {
		i, _ = slices.BinarySearchFunc(h.leaves, slot, func(l wire.Leaf, s ring.Slot) int {
			return int(l.Slot) - int(s)
		})
	}
	for hashed := false; i < len(h.leaves); i++ {
		l := &h.leaves[i]
		if l.Depth > 0 && l.Slot != slot {
			return nil, 0
		}
		if !hashed && (l.Depth > 1 || l.Depth > 0 && h.sum) {
			hash, hashed = xxhash.Sum64(key), true
		}
		if under(l, slot, hash) {
			return l, hash
		}
	}
	return nil, 0
}

// digests returns the result in an order that does not depend on the scan order.
func (h *hashing) digests() []wire.KeyDigest {
	if !h.sum {
		slices.SortFunc(h.keys, compareKeys)
		return h.keys
	}
	out := make([]wire.KeyDigest, 0, len(h.sums))
	for name, sum := range h.sums { // order-free: sorted below
		out = append(out, wire.KeyDigest{Slot: name, Digest: sum})
	}
	slices.SortFunc(out, compareKeys)
	return out
}

func compareKeys(a, b wire.KeyDigest) int {
	if a.Slot != b.Slot {
		return int(a.Slot) - int(b.Slot)
	}
	return slices.Compare(a.Key, b.Key)
}

// differing calls fn for each entry that is in only one of two sorted lists, or has different digests in them. A
// missing entry has digest 0.
func differing(ours, theirs []wire.KeyDigest, fn func(ours, theirs wire.KeyDigest)) {
	for len(ours) > 0 || len(theirs) > 0 {
		c := 0
		switch {
		case len(theirs) == 0:
			c = -1
		case len(ours) == 0:
			c = 1
		default:
			c = compareKeys(ours[0], theirs[0])
		}
		switch {
		case c < 0:
			fn(ours[0], wire.KeyDigest{Slot: ours[0].Slot, Key: ours[0].Key})
			ours = ours[1:]
		case c > 0:
			fn(wire.KeyDigest{Slot: theirs[0].Slot, Key: theirs[0].Key}, theirs[0])
			theirs = theirs[1:]
		default:
			if ours[0].Digest != theirs[0].Digest {
				fn(ours[0], theirs[0])
			}
			ours, theirs = ours[1:], theirs[1:]
		}
	}
}
