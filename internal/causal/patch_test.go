package causal

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"shoal/internal/btree"
	"shoal/internal/tally"
	"shoal/test/golden"
)

// writeAt is Text.Write on a slice.
func writeAt(value []byte, offset int, b []byte) []byte {
	value = append(bytes.Clone(value), make([]byte, max(0, offset+len(b)-len(value)))...)
	copy(value[offset:], b)
	return value
}

func randomText(r *rand.Rand, most int) []byte {
	b := make([]byte, r.IntN(most+1))
	for i := range b {
		b[i] = byte(1 + r.IntN(255))
	}
	return b
}

// edited returns the row after a write with the dot d that changes its only string.
func edited(row Row, d Dot, change func(Text) Text) Row {
	text, _ := row.EditText(0)
	was := &row.Versions[0]
	out := (*Arena)(nil).Overwrite(row, Version{Dot: d, Kind: was.Kind, HLC: was.HLC + 1, Payload: was.CountsPrefix()})
	out.SetText(change(text), row)
	return out
}

func writing(offset int, b string) func(Text) Text {
	return func(t Text) Text { return t.Write(offset, []byte(b)) }
}

func stringRow(d Dot, value string) Row {
	return Row{}.Add(Version{Dot: d, Kind: KindString, HLC: d.Seq, Payload: []byte(value)})
}

// sentPatch returns the patch of a row as another node decodes it.
func sentPatch(t testing.TB, row Row) Row {
	t.Helper()
	patch, ok := row.ToDelta()
	in, err := DecodeRow(patch.Append(nil))
	if !ok || err != nil || !in.IsPatch() {
		t.Fatalf("no patch: %v, %v", ok, err)
	}
	return in
}

func TestATextBehavesLikeASlice(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		want := randomText(r, 4*chunkSize)
		first := bytes.Clone(want)
		old := TextOf(first)
		text := old
		for range 20 {
			offset, b := r.IntN(len(want)+r.IntN(3)*chunkSize+1), randomText(r, 1<<r.IntN(12))
			before, was := text, want
			text, want = text.Write(offset, b), writeAt(want, offset, b)
			from := r.IntN(len(want) + 1)
			to := from + r.IntN(len(want)-from+1)
			if text.Len() != len(want) || !bytes.Equal(text.Slice(from, to), want[from:to]) ||
				!bytes.Equal(text.Slice(0, len(want)), want) || !bytes.Equal(before.Slice(0, len(was)), was) {
				t.Fatalf("wrong bytes after writing %d at %d", len(b), offset)
			}
		}
	}
}

// A replica rebuilds each version from the previous one and a patch, and so does a replay of its log.
func TestPatchesRebuildTheFullRow(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	var counts tally.Tally
	counts.Add(tally.Whole(7), 1, 1)
	for round := range 20 {
		want, prefix := randomText(r, 3*chunkSize), []byte(nil)
		row := stringRow(Dot{1, 1}, string(want))
		if v := &row.Versions[0]; round%2 == 1 {
			prefix = counts.Encode()
			v.Kind, v.Payload = KindOverCounts, append(bytes.Clone(prefix), want...)
		}
		replica, held := Replica{}, row
		for seq := uint64(2); seq < 12; seq++ {
			row = edited(row, Dot{Actor(1 + seq%2), seq}, func(text Text) Text {
				for range r.IntN(1 << r.IntN(10)) { // none for a TTL change
					offset, b := r.IntN(len(want)+30), randomText(r, 8)
					text, want = text.Write(offset, b), writeAt(want, offset, b)
				}
				return text
			})
			full := row.Flat().Append(nil)
			if !bytes.Equal(row.Flat().Versions[0].Payload, append(bytes.Clone(prefix), want...)) ||
				!bytes.Equal(row.Append(nil), full) || row.TextRowSize() != len(full) || row.Size() < len(full) {
				t.Fatal("the row differs from its flat form")
			}
			a := replica.Admit(held, sentPatch(t, row))
			logged, ok := a.Row.DeltaTo(held)
			replayed, _ := Replay(held, logged)
			if !ok || len(a.Fresh) != 1 || !bytes.Equal(a.Row.Append(nil), full) ||
				!bytes.Equal(replayed.Append(nil), full) {
				t.Fatalf("round %d, version %d is rebuilt incorrectly", round, seq)
			}
			replica.Mark(a.Fresh)
			if r.IntN(3) == 0 {
				a.Row = a.Row.Flat()
			}
			row, held = row.Settled(), a.Row.Settled()
		}
	}
}

func TestAPatchMergesLikeItsFullRowOrNotAtAll(t *testing.T) {
	base, d := stringRow(Dot{1, 1}, "abc"), Dot{1, 2}
	after := edited(base, d, writing(1, "X"))
	replaced := base.Discard(base.Context()).Add(Version{Dot: Dot{2, 1}, Kind: KindString, Payload: []byte("new")})
	var processed Clock
	processed.Add(d)
	for _, c := range []struct {
		name    string
		replica Replica
		row     Row
		lacks   bool
	}{
		{name: "the base", row: base},
		{name: "the base and a sibling", row: Merge(base, stringRow(Dot{2, 1}, "other"))},
		{name: "the result", row: after.Settled()},
		{name: "the flat result", row: after.Flat()},
		{name: "a successor", row: edited(after.Settled(), Dot{2, 1}, writing(0, "Y")).Settled()},
		{name: "nothing after a collection", replica: Replica{Clock: processed}},
		{name: "the base, and the patch is late", replica: Replica{Clock: processed}, row: base},
		{name: "a flushed row", replica: Replica{Flushed: processed}, row: Row{Vector: base.Vector}},
		{name: "nothing", lacks: true},
		{name: "a concurrent replacement", row: replaced, lacks: true},
		{name: "a concurrent patch", row: edited(base, Dot{2, 1}, writing(0, "Y")).Settled(), lacks: true},
	} {
		patch := sentPatch(t, after)
		got, want := c.replica.Admit(c.row, patch), c.replica.Admit(c.row, after.Flat())
		if c.lacks {
			want = Admitted{Row: c.row}
		}
		if got.Lacks != c.lacks || c.replica.Lacks(c.row, patch) != c.lacks || got.Changed != want.Changed ||
			got.TwoValues || len(got.Fresh) != len(want.Fresh) ||
			!bytes.Equal(got.Row.Append(nil), want.Row.Append(nil)) {
			t.Errorf("a replica that holds %s: %+v, want %+v", c.name, got, want)
		}
	}
}

func TestAPatchOfAVersionThatWasNeverStoredBecomesAFullRow(t *testing.T) {
	row := edited(stringRow(Dot{1, 5}, "abc"), Dot{1, 6}, writing(3, "d"))
	row.Renumber(Dot{1, 4}, &Dot{1, 4}, nil)
	if _, ok := row.ToDelta(); ok || string(row.Versions[0].Payload) != "abcd" {
		t.Errorf("%+v", row)
	}
}

func somePatch() Row {
	twice := func(t Text) Text { return t.Write(200, []byte("end")).Write(1, []byte("X")) }
	patch, _ := edited(stringRow(Dot{7, 299}, "abc"), Dot{9, 1}, twice).ToDelta()
	return patch
}

func TestPatchesOfAllVersionsAreRead(t *testing.T) {
	c, base := golden.Open(t, "testdata/patches"), stringRow(Dot{7, 299}, "abc")
	want := writeAt([]byte("aXc"), 200, []byte("end"))
	for _, form := range c.Forms("patch", somePatch().Append(nil)) {
		patch, err := DecodeRow(form)
		if row, ok := Replay(base, patch); err != nil || !ok || !bytes.Equal(row.Flat().Versions[0].Payload, want) {
			t.Errorf("%v, %v, %v", row.Flat(), ok, err)
		}
	}
	row, _ := Replay(base, somePatch())
	for _, form := range c.Forms("summary", row.Summary().Append(nil)) {
		if got, err := DecodeRow(form); err != nil || !got.IsSummary() || !row.Resolves(got) || base.Resolves(got) {
			t.Errorf("%+v, %v", got, err)
		}
	}
}

// textPages stores pages under their index.
type textPages []btree.Page

func (l *textPages) Add(_ []byte, page btree.Page, _ bool) uint64 {
	*l = append(*l, page)
	return uint64(len(*l) - 1)
}

func (l *textPages) Load(r btree.Ref) (btree.Page, error) { return (*l)[r.ID], nil }

func TestAStringIsRebuiltFromItsHeadAndPages(t *testing.T) {
	var pages textPages
	row := edited(stringRow(Dot{1, 1}, strings.Repeat("v", 40*chunkSize)), Dot{1, 2}, writing(50*chunkSize, "end"))
	stored := row.Trees()[0].Replace(btree.Tree{}).Write(&pages, &pages)
	head := row.WithTrees([]btree.Tree{stored}).AppendHead(nil)
	for _, form := range golden.Open(t, "testdata/string-heads").Forms("head", head) {
		got, err := DecodeHead(form, &pages)
		if err != nil || !got.Paged() || got.Text.Memory() > chunkSize ||
			!bytes.Equal(got.Append(nil), row.Append(nil)) {
			t.Fatalf("%+v, %v", got, err)
		}
	}
	for n := range head {
		if _, err := DecodeHead(head[:n], &pages); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

// lostPages is a store that has lost all pages.
type lostPages struct{}

func (lostPages) Load(btree.Ref) (btree.Page, error) { return btree.Page{}, ErrUnreadable }

func TestAStringForAnotherNodeIsFlatOrAnError(t *testing.T) {
	var pages textPages
	row := edited(stringRow(Dot{1, 1}, "abc"), Dot{1, 2}, writing(0, "X"))
	head := row.WithTrees([]btree.Tree{row.Trees()[0].Replace(btree.Tree{}).Write(&pages, &pages)}).AppendHead(nil)
	if got, err := HeavyFrom(0).Read(DecodeHead(head, &pages)); err != nil || string(got.Versions[0].Payload) != "Xbc" {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := HeavyFrom(0).Read(DecodeHead(head, lostPages{})); err == nil {
		t.Error("a lost page is not reported")
	}
}

func TestMalformedPatchesAreRefused(t *testing.T) {
	payload := func(b ...byte) func(*Row) { return func(c *Row) { c.Versions[0].Payload = b } }
	for name, spoil := range map[string]func(*Row){
		"no payload":           payload(),
		"a prefix on a string": payload(1, 0, 3),
		"a short prefix":       payload(9, 0),
		"too long":             payload(0, 0x81, 0x80, 0x80, 0x80, 2),
		"past the end":         payload(0, 3, 2, 2, 'a', 'b'),
		"an empty range":       payload(0, 3, 1, 0),
		"missing bytes":        payload(0, 3, 0, 2, 'a'),
		"no base":              func(c *Row) { c.Delta.From = nil },
		"an unseen base":       func(c *Row) { c.Delta.From = Vector{{8, 1}} },
		"its own base":         func(c *Row) { c.Delta.From = Vector{{9, 1}} },
		"no version":           func(c *Row) { c.Versions = nil },
		"not a string":         func(c *Row) { c.Versions[0].Kind = KindCount },
		"removed elements":     func(c *Row) { c.Delta.Removed = []ElementRef{{Dot: Dot{7, 1}}} },
	} {
		patch := somePatch()
		spoil(&patch)
		if _, err := DecodeRow(patch.Append(nil)); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzDecodePatch(f *testing.F) {
	seeds(f, somePatch().Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		patch, err := DecodeRow(b)
		if err != nil || !patch.IsPatch() {
			return
		}
		if again := patch.Append(nil); !bytes.Equal(again, b) {
			t.Fatalf("%x encodes again as %x", b, again)
		}
		row, ok := Replay(stringRow(patch.Delta.From[0], "abc"), patch)
		if !ok || len(row.Versions) != 1 {
			t.Fatalf("%x does not apply to its base", b)
		}
		text := textOf(row, &row.Versions[0]) // a merge may have flattened it
		_, size, _ := readPatch(patch.Versions[0].Payload, func(int, []byte) {})
		if got, want := text.Len(), max(size, len("abc")); got != want {
			t.Fatalf("%x gives %d bytes instead of %d", b, got, want)
		}
		text.Slice(max(0, text.Len()-3*chunkSize), text.Len())
	})
}
