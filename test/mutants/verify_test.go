package mutants

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// some matches a row up to a result other than 0.
const some = ` .* [1-9][\d,]* `

// shoal verify must fail on each of these builds, with these rows in its table.
var verifyMutants = []struct {
	name, file, right, wrong string
	rows                     []string
}{
	{
		"one copy is a quorum", "coord/machine.go",
		"return setting.Of(len(owners))", "return 1",
		[]string{`unique SETs` + some + `lost`, `counter INCRs` + some + `lost`, `queue jobs` + some + `lost`},
	},
	{
		"a lock needs no majority", "coord/view_quorum.go",
		"return max(quorum(v.cfg.R, owners), quorum(v.cfg.W, owners), len(owners)/2+1)", "return 1",
		[]string{`locks` + some + `held twice`},
	},
}

func TestVerifyFailsOnPlantedBugs(t *testing.T) {
	for _, m := range verifyMutants {
		t.Run(m.name, func(t *testing.T) {
			planted, dir := overlayOf(t, m.file, m.right, m.wrong), t.TempDir()
			shoal := filepath.Join(dir, "shoal")
			build := exec.CommandContext(t.Context(), "go", "-C", root, "build", planted, "-o", shoal,
				"./cmd/shoal")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			verify := exec.CommandContext(t.Context(), shoal, "verify", "--seed", "1")
			verify.Env = append(os.Environ(), "TMPDIR="+dir)
			out, err := verify.CombinedOutput()
			t.Logf("%s", out)
			if verify.ProcessState.ExitCode() != 1 {
				t.Errorf("got %v, want exit status 1", err)
			}
			for _, row := range m.rows {
				if !regexp.MustCompile(row).Match(out) {
					t.Errorf("the table has no row that matches %s", row)
				}
			}
			if logs, _ := filepath.Glob(filepath.Join(dir, "shoal-verify-*", "shoal", "*.log")); len(logs) == 0 {
				t.Error("the logs were not kept")
			}
		})
	}
}
