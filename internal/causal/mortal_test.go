package causal

import "testing"

// A version is mortal if every version that it replaced expires no later. The tombstone of mortal values expires when
// they would have.
func TestWhichVersionsAreMortal(t *testing.T) {
	str := func(expiry int64) Version { return Version{Kind: KindString, Expiry: expiry} }
	for _, x := range []struct {
		what  string
		wrote []Version
		at    int64 // 0: it waits for all owners
	}{
		{"a session", []Version{str(100)}, 100},
		{"a value that lasts", []Version{str(0)}, 0},
		{"a session that goes on", []Version{str(100), str(150), str(200)}, 200},
		{"a session that ends sooner", []Version{str(200), str(100)}, 0},
		{"a session in the place of what lasts", []Version{str(0), str(100)}, 0},
		{"... and goes on", []Version{str(0), str(100), str(200)}, 0},
		{"a session that was ended", []Version{str(100), {Kind: KindTombstone}}, 100},
		{"... and began again", []Version{str(100), {Kind: KindTombstone}, str(200)}, 200},
		{"what lasts was removed", []Version{str(0), {Kind: KindTombstone}}, 0},
		{"a removal that remembers counts", []Version{str(100), {Kind: KindTombstone, Payload: []byte("counts")}}, 0},
		{"an element", []Version{{Kind: KindHash, Expiry: 100}}, 0},
	} {
		r, row := Replica{ActorID: 7}, Row{}
		for _, v := range x.wrote {
			v.Dot = r.Next()
			row.ReplacedBy(&v, row.Versions)
			row = row.Discard(row.Context()).Add(v)
		}
		back, err := DecodeRow(row.Append(nil))
		if at := r.RemovableAt(row); at != x.at || err != nil || r.RemovableAt(back) != at {
			t.Errorf("%s can be forgotten at %d, want %d; %d when it was stored (%v)",
				x.what, at, x.at, r.RemovableAt(back), err)
		}
		if row.Versions[0].IsTTL() {
			t.Errorf("%s is taken for the end of a collection", x.what)
		}
	}
}

// If a flush dropped one of two values, the vector still supersedes the versions that this value had seen.
func TestAFlushedRowIsNotMortal(t *testing.T) {
	r := Replica{ActorID: 7}
	row := Row{}.Add(Version{Dot: Dot{7, 1}, Kind: KindString, Expiry: 100, Mortal: true})
	row.Vector = row.Vector.With(Dot{9, 4})
	if r.RemovableAt(row) != 100 {
		t.Fatal("without a flush it is mortal")
	}
	flushed := Upto(9, 4)
	r.Flush(&flushed)
	if r.RemovableAt(row) != 0 {
		t.Fatal("it would be forgotten")
	}
	left, v := Row{Vector: Vector{{9, 4}}}, Version{Kind: KindString, Expiry: 100}
	left.ReplacedBy(&v, nil)
	if v.Mortal {
		t.Fatal("what follows an emptied row is mortal")
	}
}
