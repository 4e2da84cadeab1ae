package main

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

// printed has one line of each kind that runtest prints. It repeats failures at its end.
const printed = "[\x1b[0;32;49mok\x1b[0m]: [ok] is part of a name (1 ms)\n" + `[ok]: GET (0 ms)
[ignore]: MOVE: Not supported on singledb
[ignore]: test {Reload} {: Tag: needs:debug denied
[ignore]: Tag: needs:debug denied
[skip]: A test that hung before
[err]: INCR in a loop in tests/unit/type/incr.tcl
Expected '1'
[err]: n option
[TIMEOUT]: clients state report follows.
sock55aa => (IN PROGRESS) A test that hangs
[1/1 done]: unit/type/incr (1 seconds)

*** [err]: INCR in a loop in tests/unit/type/incr.tcl
`

func TestReadResult(t *testing.T) {
	want := result{
		passed: 2, failed: []string{"A test that hung before", "INCR in a loop"},
		skipped: map[string]int{"Not supported on singledb": 1, "Tag: needs:debug denied": 1},
		errors:  []string{"n option"}, hung: "A test that hangs", done: true,
	}
	got := readResult(printed)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
	if text := got.String(); text != "2 of 4, 2 skipped" {
		t.Errorf("the summary is %q", text)
	}
}

func TestRegressions(t *testing.T) {
	page := unit{passed: 3, of: 4, failed: []string{"known"}}
	for name, c := range map[string]struct {
		result
		worse bool
	}{
		"as listed":             {result{passed: 3, failed: []string{"known"}, done: true}, false},
		"better":                {result{passed: 4, done: true}, false},
		"another failure":       {result{passed: 3, failed: []string{"new"}, done: true}, true},
		"a test did not run":    {result{passed: 2, done: true}, true},
		"unfinished":            {result{passed: 4}, true},
		"error between tests":   {result{passed: 4, errors: []string{"x"}, done: true}, true},
		"a namesake also fails": {result{passed: 2, failed: []string{"known", "known"}, done: true}, true},
	} {
		if found := c.regressions(page); (found != nil) != c.worse {
			t.Errorf("%s: regressions are %q", name, found)
		}
	}
}

func TestThePageExplainsEveryFailure(t *testing.T) {
	for _, p := range []product{redis, valkey} {
		if units, err := readPage("../../../"+p.page, false); err != nil || len(units) < 10 {
			t.Fatalf("%s: %d units: %v", p.page, len(units), err)
		}
	}
	short := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(short, []byte("### unit/scan: 2 of 4, 1 skipped\n\n- `SCAN`: why\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readPage(short, false); err == nil {
		t.Error("a page that omits a failure is accepted")
	}
}

func TestTestsMayShareAReason(t *testing.T) {
	units := readUnits("### unit/scan: 1 of 5\n- `a: b` (2 tests), `c, d`: no `hz`: why\n- `e`: why\n")
	if got, want := units["unit/scan"].failed, []string{"a: b", "a: b", "c, d", "e"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStandaloneResultsReplaceTheUsualOnes(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	text := "### unit/scan: 3 of 4\n- `a`: why\n" + standaloneSection + "### unit/scan: 2 of 4\n- `b`: why\n"
	if err := os.WriteFile(page, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for standalone, want := range map[bool]unit{false: {3, 4, []string{"a"}}, true: {2, 4, []string{"b", "a"}}} {
		if units, err := readPage(page, standalone); err != nil || !reflect.DeepEqual(units["unit/scan"], want) {
			t.Errorf("standalone %v: got %v, %v", standalone, units, err)
		}
	}
}

func TestAnEditNeedsItsText(t *testing.T) {
	e := edit{file: "unit.tcl", old: "a", new: "b", count: 2}
	dir := t.TempDir()
	path := filepath.Join(dir, e.file)
	if err := errors.Join(os.WriteFile(path, []byte("a a a"), 0o600), e.apply(dir)); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); string(got) != "b b a" {
		t.Errorf("got %q, %v", got, err)
	}
	if e.apply(dir) == nil {
		t.Error("the sources of another version are accepted")
	}
}
