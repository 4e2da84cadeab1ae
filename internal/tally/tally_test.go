package tally

import "testing"

func TestATruncatedCellIsIgnored(t *testing.T) {
	var whole Tally
	whole.Add(Whole(5), 1, 100)
	first := len(whole.Encode())
	whole.Add(Whole(7), 2, 50)
	b := whole.Encode()
	for end := first; end < len(b); end++ {
		var got Tally
		_, ok := got.Join(b[:end], 0)
		begun, _ := Begun(b[:end])
		if ok || len(got.cells) != 1 || begun != 100 {
			t.Errorf("%d of %d bytes give %v, %+v, begun at %d", end, len(b), ok, got, begun)
		}
	}
}
