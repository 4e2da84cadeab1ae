package evict

import (
	"bytes"
	"math"
	"slices"

	"shoal/internal/wire"
)

// Candidate is a key that may be evicted.
type Candidate struct {
	wire.Ref
	Score int64 // the higher, the better to evict
	Bytes int64 // that its eviction frees
}

// BestScore is the score of a key that no other could beat, so that no more samples are needed.
const BestScore = math.MaxInt64

const poolSize = 16 // as in Redis

// pool holds the best candidates so far, the best one last.
type pool struct {
	best  []Candidate
	spare []byte // the key buffer of a candidate that was displaced
}

// offer adds a candidate if it is among the best. It copies the key.
func (p *pool) offer(c Candidate) {
	full := len(p.best) == poolSize
	if full && c.Score <= p.best[0].Score {
		return
	}
	at := 0
	for i := range p.best {
		have := &p.best[i]
		if have.Slot == c.Slot && bytes.Equal(have.Key, c.Key) {
			return
		}
		if have.Score < c.Score {
			at++
		}
	}
	c.Key, p.spare = append(p.spare[:0], c.Key...), nil
	if !full {
		p.best = slices.Insert(p.best, at, c)
		return
	}
	p.spare = p.best[0].Key
	copy(p.best, p.best[1:at])
	p.best[at-1] = c
}

func (p *pool) empty() bool { return len(p.best) == 0 }

// unbeatable reports whether the best candidate has BestScore.
func (p *pool) unbeatable() bool { return len(p.best) > 0 && p.best[len(p.best)-1].Score == BestScore }

// take removes and returns the best candidate.
func (p *pool) take() (c Candidate, ok bool) {
	if len(p.best) == 0 {
		return c, false
	}
	c, p.best = p.best[len(p.best)-1], p.best[:len(p.best)-1]
	return c, true
}
