package engine

import (
	"math/rand/v2"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// change is a tick in progress. It applies each operation to the store and to the next state of the model.
type change struct {
	s    *Store
	rng  *rand.Rand
	next state
}

func (m *model) change(s *Store, rng *rand.Rand) *change {
	return &change{s: s, rng: rng, next: m.next()}
}

// write gives a key a value of up to size bytes, or writes that many bytes into its value.
func (c *change) write(t testing.TB, key string, size int) {
	t.Helper()
	value := randomBytes(c.rng, size)
	if len(value)%3 > 0 {
		if d, ok := patch(t, c.s, key, len(value)%11, value); ok {
			c.next.write(key, d)
			return
		}
	}
	c.next.write(key, set(t, c.s, 0, key, string(value), 0))
}

// writeExpiring gives a key a small value that expires.
func (c *change) writeExpiring(t testing.TB, key string, at int64) {
	t.Helper()
	c.next.write(key, set(t, c.s, 0, key, string(randomBytes(c.rng, 20)), at))
}

// each writes a key that each tick writes, so that no two ticks have the same clock.
func (c *change) each(t testing.TB) {
	t.Helper()
	c.next.write("each", set(t, c.s, 0, "each", "tick is another", 0))
}

// collect garbage-collects a row.
func (c *change) collect(t testing.TB, key string) {
	t.Helper()
	if c.rng.IntN(2) == 0 {
		key = collectionOf(key)
	}
	row, err := c.s.Row(refOf(0, key))
	must(t, err)
	c.s.Collect(refOf(0, key), causal.Row{}, row.Vector)
	c.next.forget(key)
	c.next.raise(row.Vector)
}

// trim removes the older part of the log.
func (c *change) trim() {
	to := c.s.Replica(0).Clock.Bases()
	for i := range to {
		to[i].Seq = 1 + c.rng.Uint64N(to[i].Seq)
	}
	c.s.Trim(0, to)
	c.next.raise(to)
}

// adopt merges another replica's state and reports whether it includes a flush.
func (c *change) adopt() bool {
	var clock, flushed causal.Clock
	foreign := causal.Dot{Actor: 7, Seq: 1 + c.rng.Uint64N(1000)}
	clock.Add(foreign)
	flushed.Add(causal.Dot{Actor: 7, Seq: 1 + c.rng.Uint64N(1000)})
	watermark := causal.Vector{{Actor: 8, Seq: 1 + c.rng.Uint64N(1000)}}
	c.s.Adopt(0, &clock, &flushed, watermark)
	flushes := !c.next.flushed.Covers(&flushed)
	c.next.clock.Add(foreign)
	c.next.flushed.Union(&flushed)
	c.next.raise(watermark)
	return flushes
}

// flush drops the versions that a clock covers.
func (c *change) flush(dropped causal.Clock) {
	d := c.s.Replica(0).Next()
	c.s.Flush(0, d, &dropped)
	c.next.log(d)
	c.next.flushed.Union(&dropped)
	for key, d := range c.next.newest {
		if c.next.flushed.Contains(d) {
			delete(c.next.newest, key)
		}
	}
}

// process logs a dot that changes no row.
func (c *change) process(key string) {
	d := c.s.Replica(0).Next()
	c.s.Mark(refOf(0, key), []causal.Dot{d})
	c.next.log(d)
}

// hint keeps a row for an owner that cannot be reached.
func (c *change) hint(key string, size int) causal.Dot {
	v := causal.Version{
		Dot: causal.Dot{Actor: 6, Seq: 1 + c.rng.Uint64N(1000)}, Kind: causal.KindString,
		Payload: randomBytes(c.rng, size),
	}
	c.s.PutHint(refOf(5, key), causal.Row{}.Add(v))
	c.next.hints[key] = v.Dot
	return v.Dot
}

func (c *change) dropHint(key string) {
	c.s.PutHint(refOf(5, key), causal.Row{})
	delete(c.next.hints, key)
}

// lookForDead asks for collectable rows, and checks that none of them has a visible value.
func (c *change) lookForDead(t testing.TB) {
	t.Helper()
	c.s.Dead(0, 1<<60, causal.Frontier{}, 3, func(_ ring.Slot, key []byte, row causal.Row) (causal.Dot, int64) {
		if d, shown := c.next.newest[string(key)]; shown && NeverExpires(row) {
			t.Fatalf("%q is dead and shows %v", key, d)
		}
		return roundDot(1), 0
	})
}

func randomBytes(rng *rand.Rand, most int) []byte {
	b := make([]byte, rng.IntN(most))
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
	return b
}
