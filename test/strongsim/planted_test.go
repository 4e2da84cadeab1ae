package strongsim

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"shoal/test/overlay"
)

var plantFlag = flag.Bool("plant", false, "compile the planted bugs, and check that the seeds find each")

// edit replaces a piece of a file, whose path is relative to package strong. In wrong, BUG is true while its bug is
// selected, and RIGHT stands for the replaced text.
type edit struct{ file, right, wrong string }

// plantedSeeds is within how many seeds each bug must be found. The rarest need several hundred, and any change of
// the state machines moves them.
const plantedSeeds = 5000

type plantedBug struct {
	name  string
	edits []edit
}

var plantedBugs = []plantedBug{
	{"acknowledge before fsync", []edit{
		{"ready.go", "r.unsynced[0].fsync <= r.fsyncs.ended", "(BUG || RIGHT)"},
	}},
	{"apply only what this node has fsynced", []edit{
		{"ready.go", "response.GetType() == pb.MsgStorageAppendResp", "!BUG && RIGHT"},
	}},
	{"send a large append only once a second to a replica that is behind", []edit{
		{"pacing.go", "p.to == m.GetFrom() && m.GetIndex() >= p.awaited", "RIGHT && !(BUG && len(p.behind) > 16)"},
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
			if BUG { return overlay{disk: d, rows: d.kept, names: new(carve.Strings), open: &proposal{}} }`},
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
	{"refuse every handover after a failed yield", []edit{
		{"handover.go", "true, h.nextAt+preferAfter, 0", "RIGHT; if BUG { h.nextAt = h.yieldAt }"},
	}},
	{"join appends that do not follow each other", []edit{
		{"lane.go", "m.GetIndex() == lastIndexOf(x.batch)", "(BUG || RIGHT)"},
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
		{"recovery.go", "d.damaged && !g.giveUpUnreadable()", "!BUG && RIGHT"},
	}},
	{"take an entry for applied that a corrupt row has stopped halfway", []edit{
		{"apply.go", "if (fault != nil || errors.Is(err, causal.ErrUnreadable)) &&",
			"if BUG && errors.Is(err, causal.ErrUnreadable) { err = nil }; RIGHT"},
	}},

	// The rest are bugs in the wiring.
	{"answer a split batch by the indexes of its parts", []edit{
		{"../member/operations.go", "part.left--", "RIGHT; if BUG { part.indexes[d.Index] = d.Index }"},
	}},
	{"exchange the results of a split batch's merging operations", []edit{
		{"../member/operations.go", "part.left = len(ops)", `RIGHT
			if x := part.indexes; BUG && !strong && len(x) > 1 { x[0], x[1] = x[1], x[0] }`},
	}},
	{"start only the strong part of a batch", []edit{
		{"../member/operations.go", "m.execPart(now, token, ops, false)", "if !BUG { RIGHT }"},
	}},
	{"answer the first operation of a part twice", []edit{
		{"../member/operations.go", "put(part.whole, part.indexes[d.Index], d.Result)",
			"RIGHT; if BUG && d.Index == 1 { put(part.whole, part.indexes[0], d.Result) }"},
	}},
	{"combine a strong operation with merging ones", []edit{
		{"../member/operations.go", "m.countStrong(ops) > 0 ||", "!BUG && RIGHT"},
	}},
	{"start combined operations twice", []edit{
		{"../member/operations.go", "if m.cfg.Combined != nil {", "if BUG { m.Coord.Exec(now, token, ops) }; RIGHT"},
	}},
	{"report no stalled disk to the strong databases", []edit{
		{"../member/stall.go", "m.reportHealth(now)", "if !BUG { RIGHT }"},
	}},
	{"report no skewed clock to the strong databases", []edit{
		{"../member/strong.go", "ClockSkewed: m.Clock.skewed", "RIGHT && !BUG"},
	}},
	{"report no full disk to the strong databases", []edit{
		{"../member/strong.go", "DiskFull: m.Full()", "RIGHT && !BUG"},
	}},
	{"report no resignation to the strong databases", []edit{
		{"../member/strong.go", "Stopping: m.Coord.Election.Resigned()", "RIGHT && !BUG"},
	}},
	{"let a leader's timer idle", []edit{
		{"../member/member.go", "m.Strong != nil && m.Strong.Active()", "!BUG && RIGHT"},
	}},
	{"leave the cluster with a strong replica", []edit{
		{"../member/siblings.go", "m.Strong != nil && m.Strong.HoldsReplicas()", "!BUG && RIGHT"},
	}},
	{"acknowledge a merging write on one node", []edit{
		{"../member/member.go", "heavy := c.Coord.HeavyFrom", "RIGHT; if BUG { c.Coord.W = 1 }"},
	}},
	{"never deliver hints", []edit{
		{"../member/member.go", "if i >= m.driverParts || !idle {",
			"if BUG && part == wire.Part(m.Keeper) { return }; RIGHT"},
	}},
}

// plantedCosts are bugs that cost only time, so that no seed fails. The tests of thriftTests must find them.
var plantedCosts = []plantedBug{
	{"defer nothing", []edit{{"thrift.go", "!slices.Contains(needed, x)", "!BUG && RIGHT"}}},
	{"defer a follower whose clients cache keys", []edit{{"thrift.go", "l.caches(node, l.disk.db)", "!BUG && RIGHT"}}},
	{"defer a follower whose clients are blocked", []edit{
		{"router.go", "slices.ContainsFunc(x.ops, blocks)", "!BUG && RIGHT"},
	}},
	{"count on a slow replica", []edit{{"stopwatch.go", "s.smoothed <= int64(p+p/4)+slowMargin", "(BUG || RIGHT)"}}},
	{"count on an overdue replica", []edit{{"stopwatch.go", "now >= s.overdueAt(p)", "!BUG && RIGHT"}}},
	{"count on the leader's disk", []edit{{"ready.go", "r.lead != nil && len(m.Entries) > 0", "!BUG && RIGHT"}}},
	{"defer the first to campaign", []edit{
		{"thrift.go", "needed := prompt[:majority]", "if BUG { slices.Reverse(prompt[1:]) }; RIGHT"},
	}},
}

const thriftTests = "OnlyAMajority|ClientsWait|SlowReplica|FirstCandidate"

// plantedSwitch is a file that the bugs add to package member.
const plantedSwitch = `package member

import "os"

var plantedBug = os.Getenv("PLANTED_BUG")
`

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

// TestPlantedBugsAreFound compiles all bugs into one program, which an environment variable tells which to have. If an
// assertion is the first to see a bug, the simulator's own checks must also find it with the assertions off.
func TestPlantedBugsAreFound(t *testing.T) {
	sources := plantedSources(t)
	if !*plantFlag {
		t.Skip("the bugs fit the source; -plant runs them")
	}
	program := buildWith(t, sources)
	for _, bug := range plantedBugs {
		t.Run(bug.name, func(t *testing.T) {
			if strings.Contains(find(t, program, bug.name, true), "invariant violated") {
				find(t, program, bug.name, false)
			}
		})
	}
	for _, bug := range plantedCosts {
		t.Run(bug.name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), program, "-test.run="+thriftTests, "-test.failfast")
			cmd.Env = append(os.Environ(), "PLANTED_BUG="+bug.name)
			out, _ := cmd.CombinedOutput()
			if !strings.Contains(string(out), "--- FAIL") {
				t.Fatalf("the tests do not find it:\n%s", out)
			}
			t.Logf("%.300s", out)
		})
	}
}

// find runs seeds with a bug until one fails, and returns the first line of that failure. The seed must pass without
// the bug, or else it would seem to find every bug.
func find(t *testing.T, program, bug string, assertions bool) string {
	option := "-assertions=" + strconv.FormatBool(assertions)
	runSeeds := func(planted, from string, seeds int) (string, error) {
		cmd := exec.CommandContext(t.Context(), program, "-test.run=^TestSeeds$", "-test.cpu=1", "-fails=1", option,
			"-from="+from, "-seeds="+strconv.Itoa(seeds))
		cmd.Env = append(os.Environ(), "PLANTED_BUG="+planted)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, _ := runSeeds(bug, "0", plantedSeeds)
	_, said, found := strings.Cut(out, ": seed ")
	if !found {
		t.Fatalf("%d seeds with %s do not find it:\n%s", plantedSeeds, option, out)
	}
	line, _, _ := strings.Cut(said, "\n")
	t.Logf("%s: seed %.200s", option, line)
	seed, _, _ := strings.Cut(line, ":")
	if out, err := runSeeds("", seed, 1); err != nil {
		t.Fatalf("seed %s also fails without the bug: %v\n%s", seed, err, out)
	}
	return line
}

// plantedSources returns the files that have bugs.
func plantedSources(t *testing.T) overlay.Sources {
	const dir = "../../internal/strong"
	sources := overlay.Sources{}
	if err := errors.Join(
		sources.Add(filepath.Join(dir, "planted.go"), plantedSource),
		sources.Add(filepath.Join(dir, "../member/planted.go"), plantedSwitch),
	); err != nil {
		t.Fatal(err)
	}
	for _, bug := range slices.Concat(plantedBugs, plantedCosts) {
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
