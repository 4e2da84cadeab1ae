package lua

import (
	"errors"
	"fmt"
	"testing"
)

// FuzzRun checks that no text crashes the compiler or the interpreter, and that a State that has run other chunks gives
// the same result as a new one.
func FuzzRun(f *testing.F) {
	for _, path := range programFiles(f) {
		for _, p := range readPrograms(f, path) {
			f.Add(p.source)
		}
	}
	used := newTestState()
	f.Fuzz(func(t *testing.T, source string) {
		p, err := Compile(source, "test")
		if err != nil {
			return
		}
		var results [2]string
		for i, s := range []*State{newTestState(), used} {
			result, err := runProto(s, p, Limits{Steps: 50_000, Bytes: 256 << 10})
			if errors.Is(err, ErrInternal) {
				t.Fatal(err)
			}
			results[i] = fmt.Sprint(result, err)
		}
		if results[0] != results[1] {
			t.Fatalf("a new State gives %q, a used one %q", results[0], results[1])
		}
	})
}
