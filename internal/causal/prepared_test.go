package causal

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
)

// hashOwner is a replica with one hash.
type hashOwner struct {
	Replica
	row Row
}

// set writes a field, and returns the delta if there is one.
func (o *hashOwner) set(field int) (delta Row, ok bool) {
	d := o.Next()
	o.Clock.Add(d)
	v, name := Version{Dot: d, Kind: KindHash, HLC: d.Seq<<16 | uint64(d.Actor)}, fmt.Append(nil, field)
	if !o.row.Large() {
		v.Payload = ElementPayload(name, name)
		o.row = o.row.Add(v).ToLarge(1)
		return Row{}, false
	}
	next, e := Row{Versions: o.row.Versions, Vector: o.row.Vector.Join(Vector{d})}, o.row.Edit()
	e.Put(name, v, name)
	next.Edited(e)
	delta, ok = next.ToDelta()
	o.row = next.Settled()
	return delta, ok
}

func (o *hashOwner) take(in Row) {
	a := o.Admit(o.row, in)
	o.row = a.Row.ToLarge(1)
	o.Mark(a.Fresh)
}

func TestAPreparedMergeEqualsAnOrdinaryOne(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		a, b := &hashOwner{Replica: Replica{ActorID: 1}}, &hashOwner{Replica: Replica{ActorID: 2}}
		a.set(0)
		b.set(0)
		for range r.IntN(60) {
			x, y := a, b
			if r.IntN(2) == 0 {
				x, y = b, a
			}
			x.set(r.IntN(20))
			if r.IntN(10) == 0 {
				y.take(x.row.Flat())
			}
		}
		p := a.Snapshot().Prepare(a.row, b.row, b.row.Flat(), nil)
		var deltas []Row
		for range r.IntN(5) {
			delta, _ := a.set(r.IntN(20))
			deltas = append(deltas, delta)
		}
		if p.Holds(&a.Replica, a.row) != (len(deltas) == 0) {
			t.Fatalf("seed %d: wrong verdict after %d writes", seed, len(deltas))
		}
		p.Follow(deltas, a.row)
		if !p.Holds(&a.Replica, a.row) {
			t.Fatalf("seed %d: the merge does not hold after Follow", seed)
		}
		got, want := p.Admitted(a.row), a.Admit(a.row, b.row)
		if !bytes.Equal(got.Row.Flat().Append(nil), want.Row.Flat().Append(nil)) || got.Changed != want.Changed ||
			fmt.Sprint(got.Fresh) != fmt.Sprint(want.Fresh) {
			t.Fatalf("seed %d: got %+v, want %+v", seed, got, want)
		}
	}
}

func TestAPreparedMergeEndsWithWhatCouldChangeIt(t *testing.T) {
	for name, change := range map[string]func(r *Replica){
		"an incoming dot is processed": func(r *Replica) { r.Clock.Add(Dot{2, 2}) },
		"a flush arrives":              func(r *Replica) { r.Flush(new(ClockOf([]Dot{{2, 1}}))) },
		"the replica is new":           func(r *Replica) { r.ActorID = 3 },
	} {
		a, b := &hashOwner{Replica: Replica{ActorID: 1}}, &hashOwner{Replica: Replica{ActorID: 2}}
		b.set(1)
		b.set(2)
		p := a.Snapshot().Prepare(a.row, b.row, b.row.Flat(), nil)
		change(&a.Replica)
		if p.Holds(&a.Replica, a.row) {
			t.Errorf("the merge holds although %s", name)
		}
	}
}

func TestAdmittingAPreparedMergeCostsTheSameAtAnySize(t *testing.T) {
	for _, size := range []int{500, 5000} {
		a, b := &hashOwner{Replica: Replica{ActorID: 1}}, &hashOwner{Replica: Replica{ActorID: 2}}
		a.set(-1)
		for i := range size {
			b.set(i)
		}
		a.Prepared = []*Prepared{a.Snapshot().Prepare(a.row, b.row, b.row.Flat(), nil)}
		var got Admitted
		if n := testing.AllocsPerRun(3, func() { got = a.Admit(a.row, b.row) }); n > 0 {
			t.Errorf("%d elements: %v allocations", size, n)
		}
		if got.Row.Elements.Len() != size+1 || len(got.Fresh) != size {
			t.Errorf("%d elements: %d merged, %d fresh", size, got.Row.Elements.Len(), len(got.Fresh))
		}
	}
}

func TestClockOfMeetsAndCommonAgreeWithSingleDots(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	draw := func() (dots []Dot, c Clock) {
		for range r.IntN(4) {
			d := Dot{Actor(1 + r.IntN(2)), uint64(1 + r.IntN(12))}
			for range 1 + r.IntN(3) {
				dots = append(dots, d)
				c.Add(d)
				d.Seq++
			}
		}
		return dots, c
	}
	for range 2000 {
		dots, want := draw()
		_, other := draw()
		got, both := ClockOf(dots), Clock{}
		for _, d := range dots {
			if other.Contains(d) {
				both.Add(d)
			}
		}
		if c := got.Common(&other); !c.Equal(&both) {
			t.Fatalf("%v and %v have %v in common, want %v", got, other, c, both)
		}
		common := !both.IsZero()
		if !got.Equal(&want) || got.Meets(&other) != common || other.Meets(&got) != common {
			t.Fatalf("%v gives %v; it meets %v: %v", dots, got, other, common)
		}
	}
}

// The incoming hash has replaced the string that a concurrent APPEND then patches.
func TestAPreparedMergeEndsWithAWriteThatItCannotFollow(t *testing.T) {
	a, b := &hashOwner{Replica: Replica{ActorID: 1}}, &hashOwner{Replica: Replica{ActorID: 2}}
	a.row = Row{}.Add(Version{Dot: a.Next(), Kind: KindString, HLC: 1, Payload: []byte("text")})
	a.Mark(a.row.Vector)
	b.row.Vector = a.row.Vector
	b.set(0)
	p := a.Snapshot().Prepare(a.row, b.row, b.row.Flat(), nil)
	text, _ := a.row.EditText(1)
	appended := Row{}.Add(Version{Dot: a.Next(), Kind: KindString, HLC: 2})
	appended.SetText(text.Write(text.Len(), []byte("!")), a.row)
	a.Mark(appended.Vector)
	patch, _ := appended.ToDelta()
	p.Follow([]Row{patch}, appended)
	a.Prepared = []*Prepared{p}
	if got := a.Admit(appended, b.row).Row; got.Find(appended.Vector[0]) == nil {
		t.Errorf("the write is missing from %v", got.Flat())
	}
}

func TestAPreparedMergeStillNeedsBurialAfterAWrite(t *testing.T) {
	a, b := &hashOwner{Replica: Replica{ActorID: 1}}, &hashOwner{Replica: Replica{ActorID: 2}}
	eviction := Version{Dot: a.Next(), Kind: KindTombstone, HLC: 1}
	eviction.AsEviction(Row{})
	a.row = Row{}.Add(eviction)
	a.Mark(a.row.Vector)
	a.set(0)
	b.set(1)
	p := a.Snapshot().Prepare(a.row, b.row, b.row.Flat(), nil)
	delta, _ := a.set(2)
	p.Follow([]Row{delta}, a.row)
	got, want := p.Admitted(a.row).Row, a.Admit(a.row, b.row).Row
	if !p.Holds(&a.Replica, a.row) || !Same(got, want) || !want.NeedsBurial() || !got.NeedsBurial() {
		t.Errorf("got %v, want %v; burial: %v, %v", got, want, got.NeedsBurial(), want.NeedsBurial())
	}
}
