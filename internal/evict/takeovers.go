package evict

import (
	"maps"
	"slices"

	"shoal/ring"
)

// A coordinator has not seen the reads from before it took a partition over. Judged by their last writes, the keys in
// use would be evicted first. Taken for new, unread keys would displace the other coordinators' keys in use. So a key
// that was not used since the takeover counts as at most half as old as the keys that were being evicted then. It has
// half a turnover of the cache to be read, and the keys elsewhere that are read as often are safe too. Under LFU, no
// key counts as less frequent than those, until a whole turnover has passed.

// Scale tells how a score holds the time since a key's last use. The zero Scale is for scores without one.
type Scale struct {
	Mask   int64 // the bits of the time; any higher ones rank the frequency
	Per256 int64 // ms in 256 of its units
}

// takeovers records since when the node has coordinated each partition.
type takeovers struct {
	scale Scale
	floor int64 // the last that an owner has named; 0: none
	of    map[ring.Partition]takeover
}

type takeover struct {
	at    int64
	floor int64 // the first that was known since; 0: none
}

// SetScale must be called when the policy changes.
func (e *Evictor) SetScale(s Scale) {
	if s != e.takeovers.scale {
		e.takeovers = takeovers{scale: s, of: map[ring.Partition]takeover{}}
	}
}

// Coordinates tells the Evictor, a few times a second, the partitions whose reads its node sees. They are in order.
func (e *Evictor) Coordinates(now int64, partitions []ring.Partition) {
	t := &e.takeovers
	maps.DeleteFunc(t.of, func(p ring.Partition, _ takeover) bool { // order-free: each is tested by itself
		_, has := slices.BinarySearch(partitions, p)
		return !has
	})
	for _, p := range partitions {
		if _, known := t.of[p]; !known {
			t.of[p] = takeover{at: now}
		}
	}
}

func (t *takeovers) noteFloor(floor int64) {
	if floor > 0 && floor != BestScore {
		t.floor = floor
	}
}

// correct returns a function that passes the candidates of a partition on to offer, with scores that allow for the
// reads that the node has not seen.
func (t *takeovers) correct(now int64, p ring.Partition, offer func(Candidate)) func(Candidate) {
	if t.scale == (Scale{}) {
		return offer
	}
	x, known := t.of[p]
	if !known {
		x.at = now
	}
	if x.floor == 0 {
		x.floor = t.floor
		t.of[p] = x
	}
	watched, turnover := (now-x.at)<<8/t.scale.Per256, x.floor&t.scale.Mask
	if watched >= turnover {
		return offer
	}
	return func(c Candidate) {
		if c.Score != BestScore {
			unused := min(c.Score&t.scale.Mask, turnover/2+watched)
			c.Score = min(c.Score&^t.scale.Mask, x.floor&^t.scale.Mask) + unused
		}
		offer(c)
	}
}
