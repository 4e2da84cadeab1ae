package causal

import "cmp"

// Actor is an actor ID: it identifies one partition replica from when it starts issuing dots until it restarts or loses
// data. From the top, its 64 bits are the milliseconds since actorEpoch (41 bits), the site number (5 bits, 0 for a
// standalone cluster) and 18 random bits. It is deliberately not a counter on disk, which a restored backup would
// reuse.
type Actor uint64

// actorEpoch is 1 January 2024 in Unix milliseconds. From there, 41 bits of milliseconds last until 2093.
const actorEpoch = 1_704_067_200_000

const actorRandomBits, actorSiteBits = 18, 5

// NewActor returns an actor ID for the time unixMs, using 18 bits of random. The result is never zero.
func NewActor(unixMs int64, random uint32) Actor {
	return max(1,
		Actor(uint64(unixMs-actorEpoch)<<(actorRandomBits+actorSiteBits)|uint64(random&(1<<actorRandomBits-1))))
}

// AtLeast returns a, unless a slow clock has made it lower than a horizon. It then returns an ID just above that, with
// the same random bits.
func (a Actor) AtLeast(horizon Actor) Actor {
	const timeShift = actorRandomBits + actorSiteBits
	if a >= horizon {
		return a
	}
	return (horizon>>timeShift+1)<<timeShift | a&(1<<timeShift-1)
}

// Dot permanently identifies one version: the Seq-th that Actor issued. Seq starts at 1 and counts per partition
// replica, not per key.
type Dot struct {
	Actor Actor
	Seq   uint64
}

// Compare orders dots by actor, then seq.
func (d Dot) Compare(e Dot) int {
	if c := cmp.Compare(d.Actor, e.Actor); c != 0 {
		return c
	}
	return cmp.Compare(d.Seq, e.Seq)
}
