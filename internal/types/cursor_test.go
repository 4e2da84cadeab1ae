package types

import "testing"

func TestParseCursor(t *testing.T) {
	for text, want := range map[string]uint64{
		"0": 0, "9007199254740991": 9007199254740991, "1e+14": 1e14, "9.0071992547409e+15": 9007199254740900,
	} {
		if got, ok := ParseCursor([]byte(text)); !ok || got != want {
			t.Errorf("%s is %d, %v", text, got, ok)
		}
	}
	for _, text := range []string{"", "-1", "1.5", "1e3", "1e+13", "1e+16", "-1e+15", "inf", "0x1p+50", "1e+15 "} {
		if got, ok := ParseCursor([]byte(text)); ok {
			t.Errorf("%q is accepted as %d", text, got)
		}
	}
}
