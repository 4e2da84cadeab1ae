package causal

import "slices"

// Arena decodes containers into memory that it allocates in chunks, so that a decoding costs a small part of an
// allocation. What it returned stays valid and unchanged as long as the arena is not Reset.
//
// An arena that was Reset once keeps its chunks from then on and uses them again, so that one that is Reset regularly
// comes to allocate nothing. One that never is leaves full chunks to the collector.
type Arena struct {
	versions chunks[Version]
	dots     chunks[Dot]
	deltas   chunks[Delta]
	gone     chunks[Touched]
	again    bool // was Reset

	lent, spare [][]Version // of large containers
}

const (
	arenaChunk  = 128     // items; larger containers get their own slices
	arenaChunks = 64      // kept of each kind, beside the one being filled
	arenaLarge  = 8       // slices kept for large containers ...
	arenaMost   = 1 << 16 // ... of at most so many versions each
)

// chunks of items of one kind. Memory is used up to the length of now and of those in full.
type chunks[T any] struct {
	now   []T
	full  [][]T
	spare [][]T
}

// Reset makes the arena's memory available again. Nothing that it returned may be in use; payloads are not its memory.
func (a *Arena) Reset() {
	a.again = true
	a.versions.reset()
	a.dots.reset()
	a.deltas.reset()
	a.gone.reset()
	for _, x := range a.lent {
		if len(a.spare) < arenaLarge {
			x = x[:cap(x)]
			clear(x) // lets go of payloads
			a.spare = append(a.spare, x[:0])
		}
	}
	clear(a.lent)
	a.lent = a.lent[:0]
}

// Detach leaves what the arena has returned with whoever holds it: no Reset touches that any more.
func (a *Arena) Detach() {
	a.versions.detach()
	a.dots.detach()
	a.deltas.detach()
	a.gone.detach()
	a.lent = nil
}

// Poison is Reset for tests that look for users of what is not theirs any more: instead of being used again, the
// memory is overwritten with versions and dots that nobody ever wrote.
func (a *Arena) Poison() {
	a.again = true
	for _, x := range a.lent {
		x = x[:cap(x)]
		for i := range x {
			x[i] = poisonVersion
		}
	}
	a.lent, a.spare = nil, nil
	a.versions.poison(poisonVersion)
	a.dots.poison(poisonDot)
	a.deltas.poison(Delta{Kind: poisonVersion.Kind, From: Vector{poisonDot}})
	a.gone.poison(Touched{Dot: poisonDot})
}

var (
	poisonDot     = Dot{Actor: 0xDEAD_DEAD_DEAD_DEAD, Seq: 0xDEAD_DEAD_DEAD}
	poisonVersion = Version{Dot: poisonDot, Kind: 0xEE, HLC: poisonDot.Seq, Payload: []byte("recycled")}
)

// take returns an empty slice with room for n items and no more.
func (c *chunks[T]) take(n int, keep bool) []T {
	if cap(c.now)-len(c.now) < n {
		c.next(keep)
	}
	at := len(c.now)
	c.now = c.now[:at+n]
	return c.now[at : at : at+n]
}

func (c *chunks[T]) next(keep bool) {
	if keep && cap(c.now) == arenaChunk && len(c.full) < arenaChunks {
		c.full = append(c.full, c.now)
	}
	if n := len(c.spare); n > 0 {
		c.now, c.spare = c.spare[n-1], c.spare[:n-1]
		return
	}
	c.now = make([]T, 0, arenaChunk)
}

func (c *chunks[T]) reset() {
	clear(c.now) // lets go of payloads
	c.now = c.now[:0]
	for _, f := range c.full {
		clear(f)
		c.spare = append(c.spare, f[:0])
	}
	c.full = c.full[:0]
}

func (c *chunks[T]) detach() { c.now, c.full = c.now[len(c.now):], nil }

func (c *chunks[T]) poison(junk T) {
	for _, f := range append(c.full, c.now) {
		for i := range f {
			f[i] = junk
		}
	}
	*c = chunks[T]{}
}

// Versions is an empty slice with room for n versions, of the arena's memory unless that is nil.
func (a *Arena) Versions(n int) []Version { return a.takeVersions(n) }

func (a *Arena) takeVersions(n int) []Version {
	switch {
	case a == nil || n > arenaMost || n > arenaChunk/4 && !a.again:
		return make([]Version, 0, n)
	case n > arenaChunk/4:
		return a.lend(n)
	}
	return a.versions.take(n, a.again)
}

// lend is an empty slice for a large container, until the next Reset.
func (a *Arena) lend(n int) []Version {
	i := slices.IndexFunc(a.spare, func(x []Version) bool { return cap(x) >= n && cap(x) <= 4*n })
	if i < 0 {
		a.lent = append(a.lent, make([]Version, 0, n+n/8))
	} else {
		a.lent = append(a.lent, a.spare[i])
		a.spare = slices.Delete(a.spare, i, i+1)
	}
	return a.lent[len(a.lent)-1][:0:n]
}

// Vector is a copy of v with room for one more dot, of the arena's memory unless that is nil.
func (a *Arena) Vector(v Vector) Vector { return append(a.takeDots(len(v)+1), v...) }

func (a *Arena) takeDots(n int) Vector {
	if a == nil || n > arenaChunk/4 {
		return make(Vector, 0, n)
	}
	return a.dots.take(n, a.again)
}

func (a *Arena) takeDelta() *Delta {
	if a == nil {
		return new(Delta)
	}
	return &a.deltas.take(1, a.again)[:1][0]
}

func (a *Arena) takeGone(n int) []Touched {
	if a == nil || n == 0 || n > arenaChunk/4 {
		return make([]Touched, 0, n)
	}
	return a.gone.take(n, a.again)
}

// Decode is DecodeRow with the arena's memory.
func (a *Arena) Decode(b []byte) (Row, error) {
	if versions, vector := a.decodeSingle(b); versions != nil {
		return Row{Versions: versions, Vector: vector}, nil
	}
	d := decoder{b: b, arena: a}
	return d.container()
}

// Overwrite is row.Discard(row.Context()).Add(v) with the arena's memory: a write that has seen all that the row holds.
func (a *Arena) Overwrite(row Row, v Version) Row {
	return Row{
		Versions: append(a.takeVersions(1), v),
		Vector:   a.Vector(row.Vector).With(v.Dot),
	}
}
