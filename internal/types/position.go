package types

import (
	"bytes"
	"encoding/binary"

	"shoal/internal/causal"
)

// The name of a list's item is its position. The order of the names' bytes is the list's order; no name is given twice;
// and what one side of a cut pushes at an end stays together when the sides meet.
//
// A position is a path of steps. Items at one level stand by block, then by the life that pushed them, then by its
// time. A push behind an item goes into that item's block if the item's life is the pusher's own, and else into the
// next one, so that nobody pushes into the midst of what another life pushes at the same time. An item between two
// others stands one level below the left one if there is no room at its own. This is the tree of the Fugue algorithm
// (Weidner and Kleppmann, 2023), written as bytes.
type step struct {
	block int32
	life  causal.Actor
	time  int64 // hybrid logical clock; negative when pushed to the left. A life gives each only once
}

// stepBytes is the length of a step, whose parts stand with the upper one first and their signs flipped.
const stepBytes = 4 + 8 + 8

func appendStep(b []byte, s step) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(s.block)^1<<31)
	b = binary.BigEndian.AppendUint64(b, uint64(s.life))
	return binary.BigEndian.AppendUint64(b, uint64(s.time)^1<<63)
}

// firstStep reads the first step of a path, which is not empty.
func firstStep(b []byte) step {
	return step{
		block: int32(binary.BigEndian.Uint32(b) ^ 1<<31),
		life:  causal.Actor(binary.BigEndian.Uint64(b[4:])),
		time:  int64(binary.BigEndian.Uint64(b[12:]) ^ 1<<63),
	}
}

// behind is a step behind s at its level, before one in front of it. at is the present time, which the life has not
// given yet.
func (s step) behind(life causal.Actor, at int64) step {
	if s.life != life {
		s.block++
	}
	return step{s.block, life, at}
}

func (s step) before(life causal.Actor, at int64) step {
	if s.life != life {
		s.block--
	}
	return step{s.block, life, -at}
}

// between is the position of a new item between two neighbours, nil: the end of the list.
func between(left, right []byte, life causal.Actor, at int64) []byte {
	b := make([]byte, 0, stepBytes)
	switch {
	case len(left) < stepBytes && len(right) < stepBytes:
		return appendStep(b, step{0, life, at})
	case len(right) < stepBytes:
		return appendStep(b, firstStep(left).behind(life, at))
	case len(left) < stepBytes:
		return appendStep(b, firstStep(right).before(life, at))
	case bytes.HasPrefix(right, left): // before the first of those below the left one
		return appendStep(append(b, left...), firstStep(right[len(left):]).before(life, at))
	}
	level := len(left) - stepBytes
	b = appendStep(append(b, left[:level]...), firstStep(left[level:]).behind(life, at))
	if bytes.Compare(b, right) < 0 {
		return b
	}
	return appendStep(append(b[:0], left...), step{0, life, at})
}
