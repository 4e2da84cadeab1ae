package causal

import (
	"bytes"
	"math/rand"
	"runtime"
	"slices"
	"testing"
)

func (c *Clock) list() []Entry { return slices.Collect(c.Entries()) }

// modelledClock is a clock, and the set of dots that it must hold.
type modelledClock struct {
	Clock
	want dots
}

const modelActors, modelSeqs = 60, 3

func (m *modelledClock) check(t *testing.T, seed int64) {
	t.Helper()
	var plain Clock // has nothing in past
	for a := Actor(1); a <= modelActors; a++ {
		var one Clock
		for seq := uint64(1); seq <= modelSeqs; seq++ {
			d := Dot{a, seq}
			if m.want[d] {
				one.Add(d)
			}
			if m.Contains(d) != m.want[d] || m.Through(d) != one.Through(d) && !m.want[Dot{a, seq + 1}] {
				t.Fatalf("seed %d: wrong about %v: %v", seed, d, m.list())
			}
		}
		only := m.Only(a)
		if m.Base(a) != one.Base(a) || m.Max(a) != one.Max(a) || !only.Equal(&one) {
			t.Fatalf("seed %d: wrong about actor %d: %v", seed, a, m.list())
		}
		plain.entries = append(plain.entries, one.entries...)
	}
	if !bytes.Equal(m.Append(nil), plain.Append(nil)) || m.Digest() != plain.Digest() || !m.Equal(&plain) ||
		m.Len() != uint64(len(m.want)) || m.IsZero() != (len(m.want) == 0) {
		t.Fatalf("seed %d: %v, want %v", seed, m.list(), plain.list())
	}
}

// checkAgainst compares the methods that walk a vector with lookups of single actors.
func (m *modelledClock) checkAgainst(t *testing.T, v Vector) {
	t.Helper()
	var limited, above Vector
	for _, d := range v {
		limited = limited.With(Dot{d.Actor, min(d.Seq, m.want.base(d.Actor))})
		if d.Seq > m.want.base(d.Actor) {
			above = append(above, d)
		}
	}
	covers := len(above) == 0
	if !slices.Equal(m.Limit(slices.Clone(v)), limited) || !slices.Equal(v.Above(m.Bases()), above) ||
		m.CoversVector(v) != covers || m.Bases().CoversAll(v) != covers || !m.CoversVector(limited) ||
		!v.CoversAll(above) {
		t.Fatalf("wrong about %v: %v", v, m.list())
	}
}

// checkShortcuts compares the methods that skip shared actors with those that do not.
func (m *modelledClock) checkShortcuts(t *testing.T, other *modelledClock) {
	t.Helper()
	f, want := m.Frontier(), other.Limit(m.Bases())
	f.LimitTo(&other.Clock)
	if !slices.Equal(f.Vector(), want) || len(f.Above(want)) > 0 ||
		!slices.Equal(m.Frontier().Above(other.Bases()), m.Bases().Above(other.Bases())) {
		t.Fatalf("the frontier of %v and %v is %v", m.list(), other.list(), f.Vector())
	}
	for a := Actor(1); a <= modelActors; a++ {
		if f.Of(a) != min(m.want.base(a), other.want.base(a)) {
			t.Fatalf("the frontier of %v and %v has %d of actor %d", m.list(), other.list(), f.Of(a), a)
		}
	}
	whole, recent := m.Past(), m.Recent()
	whole.Union(&recent)
	if whole.Digest() != m.Digest() || m.Covers(&other.Clock) != other.want.within(m.want) {
		t.Fatalf("wrong about %v and %v", m.list(), other.list())
	}
}

// Clocks that share ended actors stay independent sets of dots, with the encoding and digest of any equal clock.
func TestClocksWithManyActorsAreSetsOfDots(t *testing.T) {
	archived, shared := 0, 0
	for seed := range int64(10) {
		r := rand.New(rand.NewSource(seed))
		clocks := [2]*modelledClock{{want: dots{}}, {want: dots{}}}
		for range 300 {
			i := r.Intn(2)
			m, other := clocks[i], clocks[1-i]
			m.step(t, r, other)
			m.check(t, seed)
			other.check(t, seed)
			m.checkAgainst(t, other.Bases())
			m.checkShortcuts(t, other)
			archived += len(m.past)
			if m.SharesPast(&other.Clock) {
				shared++
			}
		}
	}
	if archived == 0 || shared == 0 {
		t.Errorf("%d actors were in past, which was shared %d times", archived, shared)
	}
}

func (m *modelledClock) step(t *testing.T, r *rand.Rand, other *modelledClock) {
	a := Actor(1 + r.Intn(modelActors))
	d := Dot{a, uint64(1 + r.Intn(modelSeqs))}
	switch r.Intn(40) {
	case 0:
		m.Clock, m.want = other.Clone(), dots{}
		m.want.add(other.want)
	case 1:
		if m.Covers(&other.Clock) != other.want.within(m.want) {
			t.Fatalf("Covers is wrong for %v and %v", m.list(), other.list())
		}
		m.Union(&other.Clock)
		m.want.add(other.want)
	case 2:
		decoded, err := DecodeClock(m.Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		m.Clock = decoded
	case 3, 4, 5:
		m.RemoveUpTo(a, d.Seq)
		for seq := range d.Seq {
			delete(m.want, Dot{a, seq + 1})
		}
	case 6, 7, 8:
		m.AddRange(a, Range{d.Seq, d.Seq})
		m.want[d] = true
	case 9, 10, 11:
		m.AdoptPast(&other.Clock)
	default:
		if r.Intn(4) > 0 {
			d.Seq = min(m.Base(a)+1, modelSeqs)
		}
		if m.Add(d) == m.want[d] {
			t.Fatalf("Add is wrong about %v", d)
		}
		m.want[d] = true
	}
}

func TestACopyOfAClockSharesItsEndedActors(t *testing.T) {
	const actors, copies = 4000, 100
	var c Clock
	for a := range Actor(actors) {
		c.Add(Dot{a + 2, 1})
		c.Add(Dot{1, uint64(a + 1)}) // a node that never restarts
	}
	var before, after runtime.MemStats
	kept := make([]Clock, 0, copies)
	runtime.ReadMemStats(&before)
	for range copies {
		kept = append(kept, c.Clone())
	}
	runtime.ReadMemStats(&after)
	if perActor := float64(after.TotalAlloc-before.TotalAlloc) / copies / actors; perActor > 6 || !kept[0].Equal(&c) {
		t.Errorf("a copy takes %.1f bytes for each actor", perActor)
	}
}
