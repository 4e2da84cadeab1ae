package migration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
)

func TestASlotThatIsHalfMovedFailsTheCutover(t *testing.T) {
	t.Parallel()
	shards, _ := startRedisCluster(t, redis74)
	from, to := shards[2], shards[0]
	const slot = 15495 // of the tag a
	runLines(from, 0, "SET {a}moved 1\nSET {a}left 2")
	to.do(0, "CLUSTER", "SETSLOT", slot, "IMPORTING", from.do(0, "CLUSTER", "MYID"))
	from.do(0, "CLUSTER", "SETSLOT", slot, "MIGRATING", to.do(0, "CLUSTER", "MYID"))
	host, port, _ := strings.Cut(to.Addr, ":")
	from.do(0, "MIGRATE", host, port, "{a}moved", 0, 60_000)
	for _, s := range shards {
		s.do(0, "ACL", "SETUSER", "default", "-psync")
	}
	l := startLiveImport(t, "redis://"+from.Addr, startCluster(t, 1))
	l.await("Following by SCAN", 1)
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state), `"{a}moved" of slot 15495`)
}

func TestARepeatedImportKeepsKeysThatPrecedeTheImportMode(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	source.do(0, "SET", "k", "v")
	target.do(0, "ACL", "SETUSER", "default", "-import|begin")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.wait()
	requireText(t, l.Output(), "NOPERM")
	runLines(target.instance, 0, "ACL SETUSER default +import|begin\nSET own 1")
	l.Args = append(l.Args, "--finish", "--freeze")
	l.start()
	l.wait()
	requireText(t, l.Output(), "database 0 of the cluster is not empty")
	requireReply(t, target.instance, 0, "1", "GET", "own")
}

func TestARefusedConnectionIsNotAMissingKey(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	runLines(source, 1, "SET k v\nACL SETUSER default -select")
	o := comparisonOf(target, nil, source)
	o.Skip = load.Classes{rewrite.Modules}
	err := compare.Keys(t.Context(), o, []compare.Key{{DB: 1, Name: "k"}}, func(compare.Difference) {})
	requireText(t, fmt.Sprint(err), "NOPERM")
}

func TestTheSourceIsNotFrozenWhileANodeIsDown(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 3)
	source.do(0, "SET", "k", "v")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.catchUp(source.client(0), 0)
	target.nodes[2].Kill()
	finish := startShoal(t, "import", "--finish", "--freeze", "--state", l.state)
	l.await("Waiting until all nodes are up", 1)
	source.do(0, "SET", "k", "not frozen")
	target.nodes[2].start()
	if status := finish.wait(); status != 0 {
		t.Fatalf("the exit status is %d:\n%s", status, finish.Output())
	}
	requireReply(t, target.instance, 0, "not frozen", "GET", "k")
}

// cutOverAround runs commands at the source after it has been verified, and returns the exit status and the output.
// The importer cannot delete its marks while the writes of its node are paused.
func cutOverAround(t *testing.T, commands string) (status int, output string) {
	source, target := startRedis(t, redis74), startCluster(t, 1)
	source.do(0, "SET", "k", "v")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.catchUp(source.client(0), 0)
	target.do(0, "CLIENT", "PAUSE", 120_000, "WRITE")
	finish := startShoal(t, "import", "--finish", "--freeze", "--state", l.state)
	eventually(t, "the source to be verified", func() error {
		if state, _ := os.ReadFile(filepath.Join(l.state, "state.json")); !strings.Contains(string(state), "verified") {
			return errors.New(l.Output())
		}
		return nil
	})
	runLines(source, 0, commands)
	target.do(0, "CLIENT", "UNPAUSE")
	status = finish.wait()
	if own := l.wait(); own != status {
		t.Errorf("the importer exits with %d, and --finish with %d:\n%s", own, status, l.Output())
	}
	return status, finish.Output()
}

func TestACutoverFailsIfTheFreezeIsLiftedBeforeItEnds(t *testing.T) {
	t.Parallel()
	const lateWrite = "CONFIG SET min-replicas-to-write 0\nSET k late"
	for _, commands := range []string{lateWrite, lateWrite + "\nSAVE\nCONFIG SET min-replicas-to-write 99"} {
		status, output := cutOverAround(t, commands)
		if status != 1 {
			t.Fatalf("the cut-over has not failed after %q:\n%s", commands, output)
		}
		requireText(t, output, "The import has stopped, because the source has taken a write at")
	}
}

func TestASnapshotOfTheFrozenSourceDoesNotFailTheCutover(t *testing.T) {
	t.Parallel()
	if status, output := cutOverAround(t, "GET k\nEVAL return(1) 0\nSAVE"); status != 0 {
		t.Fatalf("the cut-over has failed:\n%s", output)
	}
}

func TestTheImporterKnowsTheWriteCommandsOfRedis(t *testing.T) {
	t.Parallel()
	source := startRedis(t, redis74)
	names := func(filter ...any) []string {
		list, err := source.client(0).Do(t.Context(), append([]any{"COMMAND", "LIST"}, filter...)...).StringSlice()
		if err != nil || len(list) == 0 {
			t.Fatal(list, err)
		}
		return list
	}
	writes, blocking := names("FILTERBY", "ACLCAT", "write"), names("FILTERBY", "ACLCAT", "blocking")
	internal := []string{"restore-asking", "pfdebug", "migrate"}
	for _, name := range names() {
		isWrite, blocks := rewrite.IsWrite(name)
		wrong := isWrite != slices.Contains(writes, name) || isWrite && blocks != slices.Contains(blocking, name)
		if wrong && !slices.Contains(internal, name) {
			t.Errorf("%s: it writes: %t, and blocks: %t", name, isWrite, blocks)
		}
	}
}

func TestAnExpiredFieldThatTheSourceStillCountsIsNoDifference(t *testing.T) {
	t.Parallel()
	for _, p := range []program{redis74, valkey} {
		source, target := startRedis(t, p), startCluster(t, 1)
		source.do(0, "DEBUG", "SET-ACTIVE-EXPIRE", 0)
		for key, inTarget := range map[string]string{"same": "a 1 b 2", "fewer": "a 1", "other": "a 1 b 2 c 3"} {
			runLines(source, 0, fmt.Sprintf("HSET %s a 1 b 2 expired 3\nHPEXPIRE %[1]s 1 FIELDS 1 expired", key))
			runLines(target.instance, 0, "HSET "+key+" "+inTarget)
		}
		time.Sleep(5 * time.Millisecond)
		requireReply(t, source, 0, "3", "HLEN", "same")
		var differing []string
		_, err := compare.All(t.Context(), comparisonOf(target, nil, source), func(d compare.Difference) {
			differing = append(differing, d.Key.Name)
		})
		slices.Sort(differing)
		if err != nil || !slices.Equal(differing, []string{"fewer", "other"}) {
			t.Errorf("%s: %v differ, %v", p.name, differing, err)
		}
	}
}
