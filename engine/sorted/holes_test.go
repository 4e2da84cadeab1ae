package sorted

import (
	"errors"
	"reflect"
	"testing"

	"shoal/engine/format"
	"shoal/test/golden"
)

func TestTheFileOfHolesKeepsItsForm(t *testing.T) {
	want := Spans{{[]byte{3, 0, 1}, []byte{3, 0, 1, 9}}, {[]byte{4, 0, 7, 0, 2}, []byte{4, 1}}}
	for _, form := range golden.Open(t, "testdata/forms").Forms("holes", encodeHoles(want)) {
		if got, err := decodeHoles(form); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%x is decoded as %x, %v", form, got, err)
		}
		for i := range form {
			form[i] ^= 1
			if _, err := decodeHoles(form); !errors.Is(err, format.ErrUnreadable) {
				t.Errorf("with a flipped bit in byte %d: %v", i, err)
			}
			form[i] ^= 1
		}
	}
}
