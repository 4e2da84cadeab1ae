package causal

import "slices"

// Arena decodes rows into memory that it allocates in chunks, which amortizes the cost of allocation. The rows that it
// returns stay valid and unchanged until Reset.
//
// After its first Reset an arena keeps and reuses its chunks, so one that is reset regularly stops allocating. One that
// is never reset leaves full chunks to the Go garbage collector.
type Arena struct {
	versions chunks[Version]
	dots     chunks[Dot]
	deltas   chunks[Delta]
	gone     chunks[ElementRef]
	reuse    bool // Reset has been called

	lent, spare [][]Version // for large rows
}

const (
	arenaChunk       = 128     // elements per chunk; larger rows get their own slices
	arenaChunks      = 64      // chunks kept per type, in addition to the current one
	arenaLarge       = 8       // slices kept for large rows
	arenaMaxVersions = 1 << 16 // maximum number of versions in such a slice

	// A chunk keeps the payloads of all its versions alive, and with them the buffers of their requests. A write of
	// more bytes than this stays out of the chunks.
	arenaPayload = 16 << 10
)

// chunks holds the memory for one type. now and the slices in full are in use up to their lengths.
type chunks[T any] struct {
	now   []T
	full  [][]T
	spare [][]T
}

// Reset makes the arena's memory available again. Nothing that it returned may still be in use. Payloads are not part
// of its memory.
func (a *Arena) Reset() {
	a.reuse = true
	a.versions.reset()
	a.dots.reset()
	a.deltas.reset()
	a.gone.reset()
	for _, x := range a.lent {
		if len(a.spare) < arenaLarge {
			x = x[:cap(x)]
			clear(x) // releases the payloads
			a.spare = append(a.spare, x[:0])
		}
	}
	clear(a.lent)
	a.lent = a.lent[:0]
}

// Detach hands everything that the arena has returned over to its holders, so that Reset no longer affects it.
func (a *Arena) Detach() {
	a.versions.detach()
	a.dots.detach()
	a.deltas.detach()
	a.gone.detach()
	a.lent = nil
}

// Poison replaces Reset in tests that look for use after Reset. Instead of reusing the memory, it overwrites it with
// invalid versions and dots.
func (a *Arena) Poison() {
	a.reuse = true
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
	a.gone.poison(ElementRef{Dot: poisonDot})
}

var (
	poisonDot     = Dot{Actor: 0xDEAD_DEAD_DEAD_DEAD, Seq: 0xDEAD_DEAD_DEAD}
	poisonVersion = Version{Dot: poisonDot, Kind: 0xEE, HLC: poisonDot.Seq, Payload: []byte("recycled")}
)

// take returns an empty slice with a capacity of exactly n.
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
	clear(c.now) // releases the payloads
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

// Versions returns an empty slice with capacity n. A nil arena allocates it on the heap.
func (a *Arena) Versions(n int) []Version { return a.takeVersions(n) }

func (a *Arena) takeVersions(n int) []Version {
	switch {
	case a == nil || n > arenaMaxVersions || n > arenaChunk/4 && !a.reuse:
		return make([]Version, 0, n)
	case n > arenaChunk/4:
		return a.lend(n)
	}
	return a.versions.take(n, a.reuse)
}

// lend returns an empty slice for a large row, valid until the next Reset.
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

// Vector returns a copy of v with capacity for one more dot. A nil arena allocates it on the heap.
func (a *Arena) Vector(v Vector) Vector { return append(a.takeDots(len(v)+1), v...) }

func (a *Arena) takeDots(n int) Vector {
	if a == nil || n > arenaChunk/4 {
		return make(Vector, 0, n)
	}
	return a.dots.take(n, a.reuse)
}

func (a *Arena) takeDelta() *Delta {
	if a == nil {
		return new(Delta)
	}
	return &a.deltas.take(1, a.reuse)[:1][0]
}

func (a *Arena) takeGone(n int) []ElementRef {
	if a == nil || n == 0 || n > arenaChunk/4 {
		return make([]ElementRef, 0, n)
	}
	return a.gone.take(n, a.reuse)
}

// Decode is DecodeRow with the arena's memory.
func (a *Arena) Decode(b []byte) (Row, error) {
	if versions, vector := a.decodeSingle(b); versions != nil {
		return Row{Versions: versions, Vector: vector}, nil
	}
	d := decoder{b: b, arena: a}
	return d.row()
}

// Overwrite is row.Discard(row.Context()).Add(v) in the arena's memory: a write that has seen everything in the row.
func (a *Arena) Overwrite(row Row, v Version) Row {
	if len(v.Payload) > arenaPayload {
		a = nil
	}
	return Row{
		Versions: append(a.takeVersions(1), v),
		Vector:   a.Vector(row.Vector).With(v.Dot),
	}
}
