package mutants

import (
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var productSeed = flag.String("product-seed", "1", "the first seed of the whole-product tests")

// These changes are no bugs: clients must not notice that every copy between sites is left out.
func TestTheProductOnACongestedLink(t *testing.T) {
	args := []string{"--congested", "--only", awayFromHome, "--seeds", "120"}
	t.Run("rows are fetched", func(t *testing.T) {
		changed := overlayOf(t, "coord/site_crossing.go", "x.cfg.Congested(to)", "true")
		must(t, runProduct(t, changed, t.Output(), args))
	})
	t.Run("small rows go with home commands", func(t *testing.T) {
		changed := overlayOf(t, "internal/node/assemble.go", "n.transport.Congested(peer, span)", "true")
		must(t, runProduct(t, changed, t.Output(), args))
	})
}

// In these cases the comparison excuses an abort if a watched key was missing, but not too many.
func TestNeedlessAbortsAreFoundOnACongestedLinkAndWithHeavyValues(t *testing.T) {
	for name, args := range map[string][]string{
		"congested": {"--congested", "--only", awayFromHome, "--seeds", "20"},
		"heavy":     {"--only", awayFromHome + ",values=paged", "--seeds", "20"},
	} {
		t.Run(name, func(t *testing.T) {
			changed := overlayOf(t, "resp/plan/absent.go", "k.Version = home[i].Value", "")
			wantFinding(t, changed, args, "transactions were aborted needlessly")
		})
	}
}

// The comparison reads the reply of a blocked client some time after it has arrived, and excuses the errors that the
// cluster's state permitted then. It must still find other errors, and a wait that ends for no reason.
func TestTheProductFindsWaitsThatEndEarly(t *testing.T) {
	for name, bug := range map[string]struct{ state, result, finding string }{
		"a timeout while a node is down": {"down", "wire.Reply(types.TimedOut)", "although it has no timeout"},
		"an error while a node joins":    {"joining", "wire.Result{Status: wire.Uncertain}", "UNCERTAIN"},
	} {
		t.Run(name, func(t *testing.T) {
			early := "case <-time.After(100 * time.Millisecond):\n" +
				"*r = " + bug.result + "\nturns.Leave()\nreturn byResult\n"
			changed := overlayOf(t, "resp/blocking.go", "case <-late:", early+"case <-late:")
			args := []string{"--only", "sites=none,features=blocking,state=" + bug.state, "--seeds", "20"}
			wantFinding(t, changed, args, bug.finding)
		})
	}
}

// Beside a corrupt node, the comparison excuses a missing quorum only if another node has begun a full sync.
func TestTheProductFindsNeedlessRefusalsAfterCorruption(t *testing.T) {
	const count = "l.Stats.Unreadable++\n"
	changed := overlayOf(t, "coord/local.go", count+"\treturn", count+"return status(wire.NoReplicas)\nreturn")
	args := []string{"--only", "sites=none,mode=db0,mode=db1,state=corrupt", "--seeds", "40"}
	wantFinding(t, changed, args, "error NOREPLICAS: this state does not permit")
}

// awayFromHome are options of the product test. Nothing is evicted, because on a congested link the other site would
// choose by its outdated rows.
const awayFromHome = "mode=db0,mode=db1,state=healthy,sites=away,sites=mixed-rules,features=watch,features=multi," +
	"features=scripts,features=pipelines,features=blocking,features=tracking,features=ttls"

// wantFinding expects the comparison of a changed program to fail with some text.
func wantFinding(t *testing.T, changed string, args []string, finding string) {
	t.Helper()
	var output strings.Builder
	err := runProduct(t, changed, io.MultiWriter(&output, t.Output()), args)
	if err == nil || !strings.Contains(output.String(), finding) {
		t.Fatalf("the comparison returned %v, and did not report %q", err, finding)
	}
}

// runProduct compares a changed program with Redis.
func runProduct(t *testing.T, changed string, output io.Writer, args []string) error {
	run := func(args ...string) error {
		command := exec.CommandContext(t.Context(), "go", args...)
		command.Dir, command.Stdout, command.Stderr = root, output, output
		return command.Run()
	}
	program := filepath.Join(t.TempDir(), "shoal")
	must(t, run("build", changed, "-tags", "lowered", "-o", program, "./cmd/shoal"))
	return run(append([]string{
		"run", "./test/compat/differ", "product", "--redis", os.Getenv("TEST_REDIS_74"), "--shoal", program,
		"--lowered", "--from", *productSeed, "--failures", "5",
	}, args...)...)
}
