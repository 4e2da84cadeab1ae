package overlay

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestTheCompilerSeesEveryChange(t *testing.T) {
	dir := t.TempDir()
	main, added := filepath.Join(dir, "main.go"), filepath.Join(dir, "added.go")
	sources := Sources{}
	err := errors.Join(
		os.WriteFile(main, []byte("package main\nfunc main() { print(1, 2) }\n"), 0o600),
		sources.Replace(main, "1", "seven"),
		sources.Replace(main, "2", "8"),
		sources.Add(added, "package main\nconst seven = 7\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, piece := range []string{"absent", "main"} {
		if sources.Replace(main, piece, "") == nil {
			t.Errorf("%q was replaced, although the file does not have it exactly once", piece)
		}
	}
	flag, err := sources.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "go", "run", flag, main, added).CombinedOutput()
	if string(out) != "78" {
		t.Errorf("the program prints %q, want 78 (error: %v)", out, err)
	}
}
