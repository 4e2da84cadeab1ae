package arch

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const guaranteesPage, testingPage = "docs/guarantees.md", "docs/internals/testing.md"

// guaranteeRow matches a table row that begins with the ID of a guarantee.
var guaranteeRow = regexp.MustCompile(`(?m)^\| ([GS]\d+) \|(.*)$`)

// unguarded lists the guarantees for which the testing page names no test, and the named tests that do not exist. In a
// row, a test belongs to the last directory before it.
func unguarded(repo fs.FS) (problems []string, err error) {
	guarantees, err := fs.ReadFile(repo, guaranteesPage)
	if err != nil {
		return nil, err
	}
	table, err := fs.ReadFile(repo, testingPage)
	if err != nil {
		return nil, err
	}
	tests := map[string]int{}
	var ids []string
	for _, row := range guaranteeRow.FindAllStringSubmatch(string(guarantees), -1) {
		ids = append(ids, row[1])
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("%s lists no guarantee", guaranteesPage)
	}
	for _, row := range guaranteeRow.FindAllStringSubmatch(string(table), -1) {
		id, dir := row[1], ""
		if !slices.Contains(ids, id) {
			problems = append(problems, id+" is no guarantee")
		}
		for _, span := range codeSpan.FindAllStringSubmatch(row[2], -1) {
			name := span[1]
			switch {
			case !strings.HasPrefix(name, "Test"):
				dir = name
			case hasTest(repo, dir, name):
				tests[id]++
			default:
				problems = append(problems, fmt.Sprintf("%s: %s has no %s", id, dir, name))
			}
		}
	}
	for _, id := range ids {
		if tests[id] == 0 {
			problems = append(problems, id+" has no test")
		}
	}
	return problems, nil
}

func hasTest(repo fs.FS, dir, name string) bool {
	files, _ := fs.Glob(repo, path.Join(dir, "*_test.go")) // a malformed name matches nothing
	return slices.ContainsFunc(files, func(file string) bool {
		source, err := fs.ReadFile(repo, file)
		return err == nil && strings.Contains(string(source), "\nfunc "+name+"(t *testing.T)")
	})
}

func TestEveryGuaranteeHasATest(t *testing.T) {
	problems, err := unguarded(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range problems {
		t.Errorf("%s: %s", testingPage, problem)
	}
}

func TestAnUnguardedGuaranteeIsReported(t *testing.T) {
	problems, err := unguarded(fstest.MapFS{
		guaranteesPage: {Data: []byte("| G1 | one |\n| G2 | two |\n| S1 | three |\n")},
		testingPage:    {Data: []byte("| G1 | `a`: `TestA`; `b`: `TestA` |\n| G2 | none |\n| G9 | `a`: `TestA` |\n")},
		"a/a_test.go":  {Data: []byte("package a\n\nfunc TestA(t *testing.T) {}\n")},
	})
	want := []string{"G1: b has no TestA", "G9 is no guarantee", "G2 has no test", "S1 has no test"}
	if err != nil || !slices.Equal(problems, want) {
		t.Errorf("got %q, %v", problems, err)
	}
}
