package migration

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestFrozenIsRefusedWhileAClientWrites(t *testing.T) {
	for _, p := range []program{redis88, valkey} {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			source, target := startRedis(t, p), startCluster(t, 1)
			l := startLiveImport(t, "redis://"+source.Addr, target)
			l.catchUp(source.client(0), 0)
			var writer sync.WaitGroup
			stop := make(chan struct{})
			writer.Go(func() {
				for i := 0; ; i++ {
					select {
					case <-stop:
						return
					case <-time.After(20 * time.Millisecond):
						source.client(0).Set(t.Context(), fmt.Sprint("new:", i), 1, 0)
					}
				}
			})
			out := runShoal(t, 1, "import", "--finish", "--frozen", "--state", l.state)
			close(stop)
			writer.Wait()
			requireText(t, out, "stop the client that still writes")

			// What expires is no write.
			for i := range 40 {
				name := fmt.Sprint("hash:", i)
				source.do(0, "SET", fmt.Sprint("session:", i), 1, "PX", 100+50*i)
				source.do(0, "HSETEX", name, "PX", 100+50*i, "FIELDS", 1, "f", 1)
			}
			l.finishRepairing("--frozen")
		})
	}
}

// Valkey reports a hash as present until it has removed the expired fields, which may take long.
func TestAHashOfExpiredFieldsDoesNotDiffer(t *testing.T) {
	source, target := startRedis(t, valkey), startCluster(t, 1)
	l := startLiveImport(t, "redis://"+source.Addr, target)
	source.do(0, "DEBUG", "SET-ACTIVE-EXPIRE", 0)
	source.do(0, "HSETEX", "hash", "PX", 50, "FIELDS", 1, "f", 1)
	l.catchUp(source.client(0), 0)
	time.Sleep(100 * time.Millisecond)
	l.finishRepairing("--frozen")
}

func TestASourceThatRestartsEmptyDoesNotEraseItsCopy(t *testing.T) {
	for _, feed := range []string{"replication", "scan"} {
		t.Run(feed, func(t *testing.T) {
			t.Parallel()
			var args []string
			if feed == "scan" {
				args = []string{"--rename-command", "PSYNC", ""}
			}
			source, target := startRedis(t, redis74, args...), startCluster(t, 1)
			source.do(0, "DEBUG", "POPULATE", 250)
			l := startLiveImport(t, "redis://"+source.Addr, target)
			l.catchUp(source.client(0), 0)
			l.catchUp(source.client(0), 0)
			source.restart()
			source.do(0, "SET", "only", 1)
			l.wait()
			requireText(t, l.Output(), "the cluster has 251 keys from it", "--allow-loss")
			requireText(t, runShoal(t, 1, l.Args...), "--allow-loss")
			requireReply(t, target.instance, 0, "value:7", "GET", "key:7")

			source.do(0, "DEBUG", "POPULATE", 250)
			l.start()
			l.catchUp(source.client(0), 0)
			l.finish("--freeze")
			requireReply(t, target.instance, 0, "252", "DBSIZE")
		})
	}
}

func TestAnImportLearnsTheLayoutWithoutARefusedScript(t *testing.T) {
	t.Parallel()
	source := startRedis(t, redis74)
	for unslotted, target := range map[bool]*cluster{
		*standalone: startCluster(t, 1), true: startCluster(t, 1, "--standalone"),
	} {
		l := startLiveImport(t, "redis://"+source.Addr, target)
		l.catchUp(source.client(0), 0)
		if status := runShoal(t, 0, "status", "--at", target.Addr); strings.Contains(status, "CROSSSLOT") {
			t.Error(status)
		}
		state, err := os.ReadFile(filepath.Join(l.state, "state.json"))
		must(t, err)
		if strings.Contains(string(state), "unslotted") != unslotted {
			t.Errorf("the state is %s", state)
		}
	}
}

func TestALiveImportKeepsToItsClusterAndAdvisesWholeCommands(t *testing.T) {
	t.Parallel()
	source, target, other := startRedis(t, redis74), startCluster(t, 2), startCluster(t, 1)
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.catchUp(source.client(0), 0)
	refusal := "writes to the cluster at " + target.Addr
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state, "--at", other.Addr), refusal)

	finish := startShoal(t, "import", "--finish", "--state", l.state, "--at", target.nodes[1].Addr)
	l.await("shoal import --finish --frozen --state "+l.state, 1)
	source.do(0, "SWAPDB", 0, 1)
	l.wait()
	finish.wait()
	requireText(t, finish.Output(), "to the cluster at "+target.Addr)
	requireText(t, l.Output(), "shoal import --abort --at "+target.Addr+" --state "+l.state)

	requireText(t, runShoal(t, 1, "import", "--abort", "--state", l.state, "--at", other.Addr), refusal)
	source.do(0, "CONFIG", "SET", "min-replicas-to-write", 99)
	out := runShoal(t, 0, "import", "--abort", "--state", l.state, "--at", target.nodes[1].Addr)
	requireText(t, out, source.Addr+" is still frozen")
	l.requireNoTraces()
}

func TestALibraryConflictSaysWhichSideToChange(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	const library = "#!lua name=lib\nredis.register_function('f', function() return %d end)"
	source.do(0, "FUNCTION", "LOAD", fmt.Sprintf(library, 1))
	target.do(0, "FUNCTION", "LOAD", fmt.Sprintf(library, 2))
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.await("remove the cluster's library with FUNCTION DELETE at "+target.Addr, 1)
}
