package causal

import "cmp"

// Actor names one life of one partition replica. It is 64 bits: milliseconds of the boot since actorEpoch (41 bits,
// upper), the number of the site (5 bits; 0 while a cluster is the only one) and random bits (18, lower); see NewActor.
// It is never a counter kept on disk: a restored backup would reuse that.
type Actor uint64

// actorEpoch is 1 January 2024, in unix ms: 41 bits of milliseconds last until 2093 from then on.
const actorEpoch = 1_704_067_200_000

const actorRandomBits, actorSiteBits = 18, 5

// NewActor makes the actor of a life that begins at unixMs, with 18 bits of random. The result is never zero.
func NewActor(unixMs int64, random uint32) Actor {
	return max(1,
		Actor(uint64(unixMs-actorEpoch)<<(actorRandomBits+actorSiteBits)|uint64(random&(1<<actorRandomBits-1))))
}

// Dot names one version for ever: the Seq-th dot that Actor issued. Seq starts at 1 and counts per partition replica,
// not per key.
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
