package mutants

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var plant = flag.Bool("plant", false, "compile each mutant and run the test that must find it")

var mutants = []struct{ name, file, right, wrong, pkg, test string }{
	{
		"a collection keeps the segment of its last write", "engine/rows/large.go",
		"return difference, m.FirstWrite(rec)", "return difference, m.segment",
		"./engine", "TestRuins",
	},
	{
		"a merge changes a score and not the rank", "causal/elements.go",
		"e.unrank(name, b)\n\t\told := e.read(b)",
		"defer func(was btree.Tree) { e.ranked = was }(e.ranked)\nold := e.read(b)",
		"./causal", "TestDifferencesAreAsGoodAsTheWhole",
	},
	{
		"a cursor is a rank", "types/scan.go",
		"e.big.Between(from, to)(yield)", `const each = causal.PlaceEnd / 2000
		for i := int(from / each); i < e.len() && (i < int(to/each) || to == causal.PlaceEnd) && yield(e.big.At(i)); i++ {}`,
		"./types", "TestAScanMissesNothingWhileItsKeyShrinks",
	},
}

func TestMutantsAreFound(t *testing.T) {
	root, err := filepath.Abs("../..")
	must(t, err)
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			file := filepath.Join(root, m.file)
			source, err := os.ReadFile(file)
			must(t, err)
			if n := strings.Count(string(source), m.right); n != 1 {
				t.Fatalf("%s has %q %d times: the mutant must follow the source", m.file, m.right, n)
			}
			if !*plant {
				t.Skip("it fits the source; -plant runs it")
			}
			wrong, overlay := filepath.Join(t.TempDir(), "wrong.go"), filepath.Join(t.TempDir(), "overlay.json")
			replace, err := json.Marshal(map[string]any{"Replace": map[string]string{file: wrong}})
			must(t, err)
			must(t, os.WriteFile(overlay, replace, 0o600))
			must(t, os.WriteFile(wrong, []byte(strings.Replace(string(source), m.right, m.wrong, 1)), 0o600))
			out, _ := exec.CommandContext(t.Context(), "go", "-C", root, "test", "-overlay", overlay, "-vet=off",
				"-failfast", "-timeout=2m",
				"-run", "^"+m.test+"$", m.pkg).CombinedOutput()
			_, said, found := strings.Cut(string(out), "--- FAIL: "+m.test)
			if !found {
				t.Fatalf("%s does not find it:\n%s", m.test, out)
			}
			t.Logf("%s%.300s", m.test, said)
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
