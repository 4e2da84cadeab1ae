package types

import (
	"bytes"
	"encoding/binary"

	"shoal/internal/causal"
)

// The name of a list item is its position. Names sort bytewise in list order, and no name is issued twice. Items that
// one side of a network partition pushes at an end stay contiguous when the sides merge.
//
// A position is a path of steps. Items at one level are ordered by block, then by the actor that pushed them, then by
// time. A push after an item joins that item's block if the same actor pushed both, and otherwise the next block, so
// concurrent pushes of different actors never interleave. An item inserted between two others goes one level below the
// left one if there is no gap at that level. This is the tree of the Fugue algorithm (Weidner and Kleppmann, 2023),
// encoded as bytes.
type step struct {
	block   int32
	actorID causal.Actor
	time    int64 // hybrid logical clock, negated for a push to the left; unique per actor
}

// stepBytes is the encoded size of a step. Its fields are big endian, with the sign bits flipped.
const stepBytes = 4 + 8 + 8

func appendStep(b []byte, s step) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(s.block)^1<<31)
	b = binary.BigEndian.AppendUint64(b, uint64(s.actorID))
	return binary.BigEndian.AppendUint64(b, uint64(s.time)^1<<63)
}

// firstStep reads the first step of a path, which is not empty.
func firstStep(b []byte) step {
	return step{
		block:   int32(binary.BigEndian.Uint32(b) ^ 1<<31),
		actorID: causal.Actor(binary.BigEndian.Uint64(b[4:])),
		time:    int64(binary.BigEndian.Uint64(b[12:]) ^ 1<<63),
	}
}

// behind returns a step after s at the same level; before returns one in front of it. at is the current time, which the
// actor must not have used yet.
func (s step) behind(actorID causal.Actor, at int64) step {
	if s.actorID != actorID {
		s.block++
	}
	return step{s.block, actorID, at}
}

func (s step) before(actorID causal.Actor, at int64) step {
	if s.actorID != actorID {
		s.block--
	}
	return step{s.block, actorID, -at}
}

// between returns the position of a new item between two neighbors. A nil neighbor is an end of the list.
func between(left, right []byte, actorID causal.Actor, at int64) []byte {
	b := make([]byte, 0, stepBytes)
	switch {
	case len(left) < stepBytes && len(right) < stepBytes:
		return appendStep(b, step{0, actorID, at})
	case len(right) < stepBytes:
		return appendStep(b, firstStep(left).behind(actorID, at))
	case len(left) < stepBytes:
		return appendStep(b, firstStep(right).before(actorID, at))
	case bytes.HasPrefix(right, left): // insert before the left neighbor's first descendant
		return appendStep(append(b, left...), firstStep(right[len(left):]).before(actorID, at))
	}
	level := len(left) - stepBytes
	b = appendStep(append(b, left[:level]...), firstStep(left[level:]).behind(actorID, at))
	if bytes.Compare(b, right) < 0 {
		return b
	}
	return appendStep(append(b[:0], left...), step{0, actorID, at})
}
