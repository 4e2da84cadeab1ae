package strongsim

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"shoal/test/overlay"
)

var plantFlag = flag.Bool("plant", false, "compile the planted bugs, and check that the seeds find each")

// edit replaces a piece of a file of package strong. In wrong, BUG is true while its bug is selected, and RIGHT stands
// for the replaced text.
type edit struct{ file, right, wrong string }

// plantedSeeds is within how many seeds each bug must be found. The rarest need several hundred, and any change of
// package strong moves them.
const plantedSeeds = 5000

var plantedBugs = []struct {
	name  string
	edits []edit
}{
	{"acknowledge before fsync", []edit{
		{"ready.go", "r.unsynced[0].fsync <= r.fsyncs.ended", "(BUG || RIGHT)"},
	}},
	{"apply only what this node has fsynced", []edit{
		{"ready.go", "response.GetType() == pb.MsgStorageAppendResp", "!BUG && RIGHT"},
	}},
	{"keep leading with a stalled disk", []edit{
		{"query.go", "if e := m.env; h != e.health {", "h.DiskStalled = h.DiskStalled && !BUG; RIGHT"},
	}},
	{"log no large result of a read", []edit{
		{"forwarded.go", "results := r.results[:end]", `RIGHT
			if BUG && end > 0 && len(results[0].Value) > 30 && !writes(r.ops[0]) {
				results = append([]wire.Result{uncertain}, results[1:]...)
			}`},
	}},
	{"repeat a write whose result is not logged yet", []edit{
		{"forwarded.go", "!slices.ContainsFunc(sent[count:], writes)", "(BUG || RIGHT)"},
	}},
	{"store no entry on a majority of full disks", []edit{
		{"diskspace.go", "r.storage.joining || !r.disk.lacksRoom()", "BUG || RIGHT"},
	}},
	{"keep the overlay across terms", []edit{
		{"disk.go", "\tscratch []byte\n", "RIGHT kept map[string]pendingRow\n"},
		{"overlay.go", "func newOverlay(d *disk) overlay {", `RIGHT
			if d.kept == nil { d.kept = map[string]pendingRow{} }
			if BUG { return overlay{disk: d, rows: d.kept, open: &proposal{}} }`},
	}},
	{"serve before the first entry of the term", []edit{
		{"ready.go", "r.stats.Elections++", "RIGHT; if BUG { r.lead.eval = newEvaluator(r.disk) }"},
	}},
	{"skip ReadIndex", []edit{
		{"leader.go", "l.reads = append(l.reads, r)", "if BUG { l.settle(r); return }; RIGHT"},
	}},
	{"answer an error early", []edit{
		{"leader.go", "case r.inDoubt || l.eval.visited:", `
			case BUG && !r.inDoubt && r.results[r.next-1].Status == wire.Failed: l.settle(r); return
			RIGHT`},
	}},
	{"match replies by index alone", []edit{
		{"ready.go", "p.term == e.GetTerm()", "(BUG || RIGHT)"},
	}},
	{"resend a forwarded write", []edit{
		{"router.go", "!f.request.writes()", "BUG || RIGHT"},
	}},
	{"take a write for unapplied before the next term", []edit{
		{"forwarded.go", "f.log.term > f.term", "BUG && f.to == 0 || RIGHT"},
	}},
	{"trust a log that has skipped entries", []edit{
		{"replica.go", "r.forwarded.unwatch(r.disk.db)", "if !BUG { RIGHT }"},
	}},
	{"relay a request under a new ID", []edit{
		{"router.go", "if x.from == 0 {", "if x.from == 0 || BUG {"},
	}},
	{"ask for no new term when a link fails", []edit{
		{"forwarded.go", "r.now >= r.askAt[db]", "!BUG && RIGHT"},
	}},
	{"give up on a blocking pop at its deadline", []edit{
		{"router.go", "command.Wait != nil", "!BUG && RIGHT"},
	}},
	{"count a node's own stall against its clients", []edit{
		{"router.go", "stalled && x.from == 0", "!BUG && RIGHT"},
	}},
	{"reuse a Raft ID after a restore", []edit{
		{"machine.go", "e.store.StateLost()", "!BUG && RIGHT"},
	}},
	{"take a snapshot that is not of one moment", []edit{
		{"transfers.go", "m.Snapshot, _ = r.storage.Snapshot()",
			"if BUG { rows = &lateRows{r.disk, rows, false} }; RIGHT"},
	}},
	{"expire without logging", []edit{
		{"evaluate.go", "e.expire(key, l.now)", "if !BUG { RIGHT }"},
	}},
	{"recover a restored one-node copy without the operator", []edit{
		{"recovery.go", "!mayBeOutgrown(g.env, d.db)", "(BUG || RIGHT)"},
	}},
	{"impose a recovery on members that have joined since", []edit{
		{"recovery.go", "!m.ring.Knows(x.ID)", "!BUG && RIGHT"},
	}},
	{"propose a recovery after a restart", []edit{
		{"group.go", "d.replaces == 0 ||", "BUG || RIGHT"},
	}},
	{"accept an old generation", []edit{
		{"group.go", "d.generation == mode.Generation", "(BUG || RIGHT)"},
	}},
	{"leave while still a voter", []edit{
		{"query.go", "g != nil && g.disk.exists", "!BUG && RIGHT"},
	}},
	{"list keys before the earlier writes are applied", []edit{
		{"evaluate.go", "!op.Code.Write() && !drained", "!BUG && RIGHT"},
	}},
	{"omit an expired key from a listing without logging", []edit{
		{"evaluate.go", "e.removeDue(l.now)", "if !BUG { RIGHT }"},
	}},
	{"recover without deleting unreadable rows", []edit{
		{"recovery.go", "if d.damaged {", "if d.damaged && !BUG {"},
	}},
}

// plantedSource is a file that the bugs add to package strong.
const plantedSource = `package strong

import (
	"os"

	"shoal/internal/causal"
)

var plantedBug = os.Getenv("PLANTED_BUG")

// lateRows reads the rows as they are when the first one is needed.
type lateRows struct {
	disk *disk
	RowReader
	begun bool
}

func (r *lateRows) Next() ([]byte, causal.Row, error) {
	if !r.begun && r.disk.exists {
		r.Close()
		r.RowReader, _ = r.disk.store.Snapshot(r.disk.rows())
	}
	r.begun = true
	return r.RowReader.Next()
}
`

// TestPlantedBugsAreFound compiles all bugs into one program, which an environment variable tells which to have.
func TestPlantedBugsAreFound(t *testing.T) {
	sources := plantedSources(t)
	if !*plantFlag {
		t.Skip("the bugs fit the source; -plant runs them")
	}
	program := buildWith(t, sources)
	for _, bug := range plantedBugs {
		t.Run(bug.name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), program, "-test.run=^TestSeeds$", "-test.cpu=1", "-fails=1",
				"-seeds="+strconv.Itoa(plantedSeeds))
			cmd.Env = append(os.Environ(), "PLANTED_BUG="+bug.name)
			out, _ := cmd.CombinedOutput()
			_, said, found := strings.Cut(string(out), ": seed ")
			if !found {
				t.Fatalf("%d seeds do not find it:\n%s", plantedSeeds, out)
			}
			line, _, _ := strings.Cut(said, "\n")
			t.Logf("seed %.200s", line)
		})
	}
}

// plantedSources returns the files of package strong that have bugs.
func plantedSources(t *testing.T) overlay.Sources {
	const dir = "../../internal/strong"
	sources := overlay.Sources{}
	if err := sources.Add(filepath.Join(dir, "planted.go"), plantedSource); err != nil {
		t.Fatal(err)
	}
	for _, bug := range plantedBugs {
		for _, e := range bug.edits {
			wrong := strings.NewReplacer("BUG", fmt.Sprintf("(plantedBug == %q)", bug.name), "RIGHT", e.right)
			if err := sources.Replace(filepath.Join(dir, e.file), e.right, wrong.Replace(e.wrong)); err != nil {
				t.Fatalf("%s: %v", bug.name, err)
			}
		}
	}
	return sources
}

// buildWith builds this package's tests with other contents of some files, and returns the program.
func buildWith(t *testing.T, sources overlay.Sources) string {
	dir := t.TempDir()
	program := filepath.Join(dir, "planted.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", must(sources.Write(dir)), "-o", program)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program
}
