package mutants

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"shoal/test/overlay"
)

const root = "../.."

var plant = flag.Bool("plant", false, "compile each mutant and run the test that must find it")

func TestMutantsAreFound(t *testing.T) {
	all := slices.Concat(
		mutants, pubsubMutants, expiryMutants, catchUpMutants, conditionMutants, diskSpaceMutants, scaleMutants,
		joiningMutants, siteMutants, blockingMutants,
	)
	for _, m := range all {
		t.Run(m.name, func(t *testing.T) {
			planted := overlayOf(t, m.file, m.right, m.wrong)
			test := strings.Fields(m.test)
			args := []string{"-C", root, "test", planted, "-vet=off", "-failfast", "-timeout=2m"}
			args = append(append(args, "-run", "^"+test[0]+"$", m.pkg), test[1:]...)
			run := exec.CommandContext(t.Context(), "go", args...)
			run.Env = append(os.Environ(), "RAPID_NOFAILFILE=true") // a planted failure is not worth keeping
			out, _ := run.CombinedOutput()
			_, said, found := strings.Cut(string(out), "--- FAIL: "+test[0])
			if !found {
				t.Fatalf("%s does not find it:\n%s", m.test, out)
			}
			t.Logf("%s%.300s", m.test, said)
		})
	}
}

// overlayOf returns the flag of the go command that plants a bug. Without -plant, it only checks that the replacement
// fits the source, and skips the test.
func overlayOf(t *testing.T, name, right, wrong string) string {
	sources := overlay.Sources{}
	must(t, sources.Replace(filepath.Join(root, name), right, wrong))
	if !*plant {
		t.Skip("it fits the source; -plant runs it")
	}
	planted, err := sources.Write(t.TempDir())
	must(t, err)
	return planted
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
