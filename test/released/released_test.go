package released

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/resp"
	"shoal/test/launch"
)

var (
	update  = flag.Bool("update", false, "write the list of the current version")
	program = flag.String("program", "", "TestRecord: the build to record")
	release = flag.String("release", "", "TestRecord: its version")
)

// superseded maps the few names that cannot remain to the name that has their meaning today.
var superseded = map[string]string{
	// 0.2.0 counts the keys that a node coordinates, by database. An unlabelled series beside those would be added
	// into every sum(shoal_keys).
	"metric shoal_keys gauge": "metric shoal_replica_keys gauge",
	// CONFIG GET of 0.2.0 listed the flag --help by mistake.
	"setting help": "flag serve --help",
}

func listOf(version string) string { return filepath.Join("testdata", version+".txt") }

func record(t *testing.T, program string) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	found, err := Record(ctx, program, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func write(t *testing.T, version string, found []string) {
	t.Helper()
	if err := os.WriteFile(listOf(version), []byte(strings.Join(found, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

// without returns the names of a that b lacks.
func without(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool {
		return slices.Contains(b, name) || slices.Contains(b, superseded[name])
	})
}

func TestReleasedNamesRemain(t *testing.T) {
	built, err := launch.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	current := record(t, built)
	if *update {
		write(t, resp.ShoalVersion, current)
	}
	lists, err := filepath.Glob(listOf("*"))
	if err != nil || len(lists) < 3 {
		t.Fatalf("lists of releases: %v, %v", lists, err)
	}
	for _, path := range lists {
		if gone := without(read(t, path), current); len(gone) > 0 {
			t.Errorf("these names of %s are gone:\n\t%s", path, strings.Join(gone, "\n\t"))
		}
	}
	if added := without(current, read(t, listOf(resp.ShoalVersion))); len(added) > 0 {
		t.Errorf("these names are new; list them with go test ./test/released -update:\n\t%s",
			strings.Join(added, "\n\t"))
	}
}

func TestRecord(t *testing.T) {
	if *program == "" || *release == "" {
		t.Skip("this is a tool: give it -program and -release")
	}
	write(t, *release, record(t, *program))
}
