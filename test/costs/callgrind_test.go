package costs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// beginCount and endCount mark the code whose instructions count. Callgrind finds them by their names.
//
//go:noinline
func beginCount() {}

//go:noinline
func endCount() {}

// countInstructions runs the measurements that -only selects again, under callgrind, and returns the instructions per
// operation of each.
func countInstructions(t *testing.T, selected []measurement) (counts []float64) {
	dir := t.TempDir()
	program, dumps := filepath.Join(dir, "costs.test"), filepath.Join(dir, "callgrind")
	run(t, "go", "test", "-c", "-o", program, ".") // the running program has no symbols
	t.Setenv("GODEBUG", "asyncpreemptoff=1")       // valgrind cannot follow preemption by signals
	t.Setenv("GOMAXPROCS", "1")
	run(t, "valgrind", "--tool=callgrind", "--callgrind-out-file="+dumps,
		"--compress-strings=no", "--compress-pos=no",
		"--zero-before=shoal/test/costs.beginCount", "--dump-before=shoal/test/costs.endCount",
		program, "-test.run=^TestCosts$", "-test.timeout=0", "-counted", "-only="+*only)
	for i, m := range selected {
		dump, err := os.ReadFile(fmt.Sprint(dumps, ".", i+1))
		total := ownInstructions(string(dump))
		if total == 0 {
			t.Fatalf("callgrind has counted nothing for %v: %v", m, err)
		}
		counts = append(counts, float64(total)/float64(m.operations()))
	}
	return counts
}

// ownInstructions adds up a dump of callgrind, without the functions of this test and of the disk in memory.
func ownInstructions(dump string) (total int64) {
	counts, afterCall := false, false
	for line := range strings.Lines(dump) {
		if name, ok := strings.CutPrefix(line, "fn="); ok {
			counts = !strings.HasPrefix(name, "shoal/test/") && !strings.Contains(name, "/vfs.")
		}
		if counts && !afterCall && '0' <= line[0] && line[0] <= '9' { // a call is followed by its inclusive cost
			_, cost, _ := strings.Cut(strings.TrimSpace(line), " ")
			n, _ := strconv.ParseInt(cost, 10, 64) // a line without a cost counts as 0
			total += n
		}
		afterCall = strings.HasPrefix(line, "calls=")
	}
	return total
}

func TestOwnInstructionsLeaveOutCallsAndTheTest(t *testing.T) {
	const dump = `summary: 1000
fn=shoal/coord.f
10 3
cfn=shoal/test/costs.g
calls=1 20
11 500
12 4
fn=shoal/test/costs.g
20 500
fn=github.com/cockroachdb/pebble/v2/vfs.(*memFile).WriteAt
30 400
fn=runtime.memmove
40 93
`
	if got := ownInstructions(dump); got != 100 {
		t.Errorf("%d instructions, want 100", got)
	}
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
}
