package causal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// side models one owner of a key twice: with flat rows sent as full state, and with a large row sent as deltas.
type side struct {
	flat, large Replica
	row, grown  Row
}

// pair is a write: the full row after it, and its delta.
type pair struct {
	from        int
	whole, diff Row
}

// Three owners write, remove and delete elements of one key. Each write reaches the others late, in any order, or
// never. An owner that merges deltas, and requests the full state when it lacks a predecessor, always has the same row
// as one that merges full states.
func TestDeltasMergeLikeWholeRows(t *testing.T) {
	lacks, taken := 0, 0
	for seed := range uint64(400) {
		r := rand.New(rand.NewPCG(seed, 7))
		kind := []Kind{KindHash, KindSet, KindSortedSet, KindList, KindStream}[seed%5]
		sides := make([]*side, 3)
		for i := range sides {
			sides[i] = &side{flat: Replica{ActorID: Actor(100 + i)}, large: Replica{ActorID: Actor(100 + i)}}
		}
		var way []pair
		now := uint64(1)
		for step := range 300 {
			at := r.IntN(3)
			s := sides[at]
			if len(way) > 0 && r.IntN(3) > 0 {
				i := r.IntN(len(way))
				if r.IntN(2) == 0 {
					i = 0 // mostly in order
				}
				if x := way[i]; x.from != at {
					s.flat.take(&s.row, x.whole)
					a := s.large.Admit(s.grown, x.diff)
					taken++
					if a.Lacks {
						lacks++
						a = s.large.Admit(s.grown, x.whole)
					}
					s.grown = a.Row.Settled().ToLarge(1)
					s.large.Mark(a.Fresh)
				}
				if r.IntN(3) > 0 {
					way = slices.Delete(way, i, i+1)
				}
			} else {
				now += uint64(r.IntN(3))
				way = append(way, s.write(r, at, kind, now))
			}
			s.check(t, fmt.Sprintf("seed %d step %d side %d", seed, step, at))
		}
	}
	if lacks == 0 || lacks > taken/2 {
		t.Errorf("of %d differences %d lacked something", taken, lacks)
	}
}

func (r *Replica) take(row *Row, in Row) {
	a := r.Admit(*row, in)
	if a.Changed {
		*row = a.Row
	}
	r.Mark(a.Fresh)
}

func (s *side) check(t *testing.T, where string) {
	t.Helper()
	flat := s.grown.Flat()
	if !Same(flat, s.row) || s.grown.Digest() != s.row.Digest() {
		t.Fatalf("%s:\n%v\nmust be\n%v", where, flat, s.row)
	}
	for i := range flat.Versions {
		if !sameValue(&flat.Versions[i], &s.row.Versions[i]) {
			t.Fatalf("%s: %v must be %v", where, flat.Versions[i], s.row.Versions[i])
		}
	}
	b := s.grown.Append(nil)
	if len(b) > s.grown.Size() {
		t.Fatalf("%s: %d bytes, Size says %d", where, len(b), s.grown.Size())
	}
	c, err := DecodeRow(b)
	if err != nil || !Same(c.Flat(), flat) || c.Digest() != s.grown.Digest() || !bytes.Equal(c.Append(nil), b) {
		t.Fatalf("%s: decodes as %v, %v", where, c, err)
	}
	if e := c.Elements; e != nil {
		was := s.grown.Elements
		for member, score := range was.ByScore(0, false) {
			if value, ok := was.Get(member); !ok || binary.BigEndian.Uint64(value) != math.Float64bits(score) {
				t.Fatalf("%s: %s has the score %x and the rank of %v", where, member, value, score)
			}
		}
		if e.Len() != was.Len() || e.Expiry() != was.Expiry() || e.bytes != was.bytes ||
			e.ranked.Len() != was.ranked.Len() {
			t.Fatalf("%s: counts differ after decoding", where)
		}
	}
}

// write changes a few elements in both forms.
func (s *side) write(r *rand.Rand, at int, kind Kind, now uint64) pair {
	if s.row.Empty() || r.IntN(20) == 0 { // DEL, or the first write: sent as full state
		v := Version{Dot: s.flat.Next(), HLC: now << 16}
		s.large.Next()
		if s.row.Empty() {
			v.Kind, v.Payload = kind, ElementPayload(name(r), value(r, kind))
		}
		s.row = s.row.Discard(s.row.Context()).Add(v)
		s.grown = s.row.ToLarge(1)
		s.flat.Mark([]Dot{v.Dot})
		s.large.Mark([]Dot{v.Dot})
		return pair{at, s.row, s.row}
	}
	last := Dot{s.flat.ActorID, s.flat.Seq}
	if s.grown.Elements == nil {
		return pair{at, s.row, s.row}
	}
	after := Row{Vector: slices.Clone(s.grown.Vector)}
	e := s.grown.Edit()
	flat, next := slices.Clone(s.row.Versions), last
	for range 1 + r.IntN(4) {
		n := name(r)
		flat = slices.DeleteFunc(flat, func(v Version) bool {
			have, _ := v.Element()
			return v.Kind == kind && string(have) == string(n)
		})
		if r.IntN(3) == 0 {
			e.Drop(n)
			continue
		}
		next.Seq++
		v := Version{Dot: next, Kind: kind, HLC: now<<16 + next.Seq, Expiry: int64(r.IntN(2)) * 1000}
		content := value(r, kind)
		v.Payload = ElementPayload(n, content)
		flat = append(flat, v)
		e.Put(n, v, content)
	}
	flat = slices.DeleteFunc(flat, func(v Version) bool { return v.Kind == KindTombstone })
	isNew := func(v Version) bool { return v.Dot.Actor == last.Actor && v.Dot.Seq > last.Seq }
	if !slices.ContainsFunc(flat, isNew) { // a removal needs a dot too
		next.Seq++
		tomb := Version{Dot: next, HLC: now<<16 + next.Seq}
		flat = append(flat, tomb)
		after.Versions = []Version{tomb}
	}
	after.Vector = after.Vector.With(next)
	if e.Versions() > 0 {
		after.Edited(e)
	}
	slices.SortFunc(flat, func(a, b Version) int { return a.Dot.Compare(b.Dot) })
	whole := Row{Versions: flat, Vector: slices.Clone(s.row.Vector).With(next)}

	to := last
	dots := whole.Renumber(last, &to, nil)
	to = last
	if again := after.Renumber(last, &to, nil); !slices.Equal(again, dots) {
		panic(fmt.Sprint("renumbered ", again, " must be ", dots))
	}
	for _, d := range dots {
		if s.flat.Next() != d || s.large.Next() != d {
			panic("a gap")
		}
	}
	s.flat.Mark(dots)
	s.large.Mark(dots)
	s.row = whole
	diff, ok := after.ToDelta()
	if !ok {
		diff = whole
	}
	b := diff.Append(nil)
	if again, err := DecodeRow(b); err != nil || !bytes.Equal(again.Append(nil), b) || len(b) > diff.Size() {
		panic(fmt.Sprint("a difference does not decode: ", err))
	}
	s.grown = after.Settled()
	return pair{at, whole, diff}
}

func name(r *rand.Rand) []byte {
	n := fmt.Appendf(nil, "name %d", r.IntN(25))
	if r.IntN(5) == 0 {
		n = append(n, " and more"...)
	}
	return n
}

func value(r *rand.Rand, k Kind) []byte {
	switch k {
	case KindSortedSet:
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(float64(r.IntN(9)-4)/2))
	case KindSet:
		return nil
	}
	return bytes.Repeat([]byte{'v'}, r.IntN(30))
}

// A sorted set's members are in Redis's order: by score, then by name.
func TestMembersAreOrderedByScore(t *testing.T) {
	type ranked struct {
		member string
		score  float64
	}
	r, e, model := rand.New(rand.NewPCG(3, 3)), newElements(KindSortedSet), map[string]float64{}
	for i := range 3000 {
		member := fmt.Sprint("m", r.IntN(500))
		if r.IntN(4) == 0 {
			e.Drop([]byte(member))
			delete(model, member)
			continue
		}
		score := []float64{math.Inf(-1), -1.5, -1, 0, 0.25, 3, 1e300, math.Inf(1)}[r.IntN(8)]
		e.Put([]byte(member), Version{Dot: Dot{7, uint64(i + 1)}},
			binary.BigEndian.AppendUint64(nil, math.Float64bits(score)))
		model[member] = score
	}
	var want []ranked
	for member, score := range model {
		want = append(want, ranked{member, score})
	}
	slices.SortFunc(want, func(a, b ranked) int {
		if a.score != b.score {
			if a.score < b.score {
				return -1
			}
			return 1
		}
		return bytes.Compare([]byte(a.member), []byte(b.member))
	})
	var got, back []ranked
	for member, score := range e.ByScore(0, false) {
		got = append(got, ranked{string(member), score})
	}
	for member, score := range e.ByScore(e.Len(), true) {
		back = append(back, ranked{string(member), score})
	}
	slices.Reverse(back)
	if !slices.Equal(got, want) || !slices.Equal(back, want) {
		t.Fatalf("%v\nmust be\n%v", got, want)
	}
	if at := e.Rank(func(_ []byte, score float64) bool { return score >= 0 }); want[at].score != 0 ||
		want[at-1].score >= 0 {
		t.Errorf("rank %d", at)
	}
}

// A version that a batch both writes and replaces is never visible, and its dot is reused. The delta lists only what
// remains.
func TestAReleasedDotIsReused(t *testing.T) {
	row := Row{
		Versions: []Version{{Dot: Dot{1, 1}, Kind: KindHash, Payload: ElementPayload([]byte("z"), nil)}},
		Vector:   Vector{{1, 1}},
	}.ToLarge(1)
	e, seq := row.Edit(), uint64(1)
	for i := range 100 { // each name twice
		seq++
		e.Put(fmt.Appendf(nil, "name %d", []int{i, i * 7}[i/50]%50), Version{Dot: Dot{1, seq}, Kind: KindHash}, nil)
	}
	after, next := Row{Vector: Vector{{1, seq}}}, Dot{1, 1}
	after.Edited(e)
	if dots := after.Renumber(next, &next, nil); len(dots) != 50 || next.Seq != 51 {
		t.Fatalf("dots %v", dots)
	}
	d, ok := after.ToDelta()
	if !ok || len(d.Versions) != 50 || len(d.Delta.Removed) != 0 {
		t.Fatalf("%v", d)
	}
	for i := range d.Versions {
		if name, _ := d.Versions[i].Element(); string(name) != fmt.Sprint("name ", i*7%50) ||
			d.Versions[i].Dot.Seq != uint64(i+2) {
			t.Errorf("%d: %s under %v", i, name, d.Versions[i].Dot)
		}
	}
}

// A small row that arrives again changes nothing, even if the local row is in the large form.
func TestRedeliveryDoesNotChangeALargeRow(t *testing.T) {
	row := Row{
		Versions: []Version{{Dot: Dot{1, 1}, Kind: KindHash, Payload: ElementPayload([]byte("z"), nil)}},
		Vector:   Vector{{1, 1}},
	}
	r := &Replica{ActorID: 2}
	r.Mark([]Dot{{1, 1}})
	if a := r.Admit(row.ToLarge(1), row); a.Changed || len(a.Fresh) > 0 || !Same(a.Row, row) {
		t.Errorf("%+v", a)
	}
	gone := Row{Versions: []Version{{Dot: Dot{1, 2}, Kind: KindTombstone}}, Vector: Vector{{1, 2}}}
	if a := r.Admit(row.ToLarge(1), gone); !a.Changed || len(a.Fresh) != 1 || !Same(a.Row, gone) {
		t.Errorf("%+v", a)
	}
}
