package script

import (
	"reflect"
	"testing"

	"shoal/internal/types"
)

// The encoded forms are sent between nodes.
func TestSourceEncoding(t *testing.T) {
	changed := types.DefaultSettings
	changed[types.StreamNodeEntries] = 2
	const code, line = "return 1 -- 2", "\n--shoal-settings 2 512 64 512 128 64 128 64 18446744073709551614 536870912"
	for encoded, source := range map[string]Source{
		code:                        {},
		"\x00ann\x00" + code:        {User: "ann"},
		code + line:                 {Settings: &changed},
		"\x00ann\x00" + code + line: {User: "ann", Settings: &changed},
	} {
		source.Code = []byte(code)
		if got := string(source.Encode()); got != encoded {
			t.Errorf("encoded as %q, want %q", got, encoded)
		}
		if got := DecodeSource([]byte(encoded)); !reflect.DeepEqual(got, source) {
			t.Errorf("%q decoded as %+v", encoded, got)
		}
	}
	if got := DecodeSource([]byte(code + "\n--shoal-settings 2 512 64 512 128 64")); *got.Settings != changed {
		t.Errorf("the fewer settings of an earlier release are decoded as %v", *got.Settings)
	}
	if got := DecodeSource(Source{Code: []byte(code + line)}.Encode()); string(got.Code) != code+line ||
		!got.Settings.IsDefault() {
		t.Errorf("a script that ends like a line of settings is decoded as %q with %v", got.Code, got.Settings)
	}
	if _, err := Compile([]byte(code + line)); err != nil {
		t.Errorf("a release that does not remove the settings cannot compile the script: %v", err)
	}
}

func TestReferenceEncoding(t *testing.T) {
	changed := types.DefaultSettings
	changed[types.StreamNodeEntries] = 2
	sha := SHA("return 1")
	const settings = "\x04\x80\x08\x80\x01\x80\x08\x80\x02\x80\x01\x80\x02\x80\x01\x03\x80\x80\x80\x80\x04"
	for encoded, source := range map[string]Source{
		"\x01" + sha + "\x00":               {},
		"\x01" + sha + "\x03ann":            {User: "ann"},
		"\x01" + sha + "\x03ann" + settings: {User: "ann", Settings: &changed},
	} {
		if got := string(source.AppendReference(nil, &Run{Program: &Program{SHA: sha}})); got != encoded {
			t.Errorf("encoded as %q, want %q", got, encoded)
		}
		source.SHA = []byte(sha)
		if got := DecodeSource([]byte(encoded)); !reflect.DeepEqual(got, source) {
			t.Errorf("%q decoded as %+v", encoded, got)
		}
	}
	for _, corrupt := range []string{"\x01" + sha, "\x01" + sha + "\x04ann", "\x01" + sha + "\x00\x80"} {
		if got := DecodeSource([]byte(corrupt)); got.SHA != nil {
			t.Errorf("%q decoded as %+v", corrupt, got)
		}
	}
}
