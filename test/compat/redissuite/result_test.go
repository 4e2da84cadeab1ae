package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// What runtest prints, shortened. Failures come twice.
const printed = "\x1b[0;32;49m[ok]\x1b[0m: SET and GET (3 ms)\n[\x1b[0;32;49mok\x1b[0m]: [ok] is part of a " +
	"name (1 ms)\n" +
	"[\x1b[0;36;49mignore\x1b[0m]: MOVE: Not supported on singledb\n[\x1b[0;33;49mskip\x1b[0m]: BUSY\n" +
	"[\x1b[0;31;49merr\x1b[0m]: INCR in tests/unit/type/incr.tcl\nExpected '1'\n[1/1 \x1b[0;33;49mdone\x1b[0m]: " +
	"unit/type/incr (1 seconds)\n" +
	"\n!!! WARNING The following tests failed:\n\n*** [\x1b[0;31;49merr\x1b[0m]: INCR in tests/unit/type/incr.tcl\n"

func TestTheOutputIsRead(t *testing.T) {
	r := readResult(printed)
	if r.passed != 2 || !r.done || !slices.Equal(r.failed, []string{"err: INCR in tests/unit/type/incr.tcl"}) {
		t.Errorf("%+v", r)
	}
	for _, x := range []struct {
		r     result
		u     unit
		worse bool
	}{
		{result{passed: 3, done: true}, unit{passed: 3}, false},
		{result{passed: 2, done: true}, unit{passed: 3}, true},
		{result{passed: 3}, unit{passed: 3}, true},
		{result{passed: 3, done: true, failed: []string{"x"}}, unit{passed: 3}, true},
	} {
		if x.r.worse(x.u) != x.worse {
			t.Errorf("%+v beside %+v", x.r, x.u)
		}
	}
}

// The page that the command goes by when nobody says another.
func TestThePageIsWhole(t *testing.T) {
	units, err := readPage("../../../docs/reference/redis-suite.md")
	if err != nil || len(units) < 10 {
		t.Fatalf("%d units: %v", len(units), err)
	}
	short := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(short, []byte("## unit/scan: 2 of 4\n\n- `SCAN`: why\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readPage(short); err == nil {
		t.Error("a test fails that is not listed, and nobody says so")
	}
}
