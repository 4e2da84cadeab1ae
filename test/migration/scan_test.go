package migration

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/tool/migrate/load"
)

const followsByScan = "Following by SCAN"

// forbid denies commands to the default user, as a managed service would.
func forbid(s *instance, rules ...any) {
	s.do(0, append([]any{"ACL", "SETUSER", "default", "-psync", "-sync", "-replconf"}, rules...)...)
}

func TestScanImportUnderFaults(t *testing.T) {
	if !*liveFull {
		t.Skip("needs -live.full")
	}
	for _, p := range []program{redis70, redis88, valkey} {
		t.Run(p.name, func(t *testing.T) {
			source := startRedis(t, p)
			forbid(source)
			underFaults(t, source.Addr, source.client(0), true)
		})
	}
	t.Run("cluster", func(t *testing.T) {
		shards, client := startRedisCluster(t, redis74)
		for _, s := range shards {
			forbid(s)
		}
		underFaults(t, shards[0].Addr, client, false)
	})
}

// Each step changes the source in a way that needs more than copying the keys that it reports.
func TestScanImportFollowsUnreportedChanges(t *testing.T) {
	for _, c := range []struct {
		name   string
		server program
		args   []string
		forbid []any
	}{
		{"tracking", valkey, nil, []any{"-config"}},
		{"events", redis74, []string{"--notify-keyspace-events", "EA"}, []any{"-client|tracking", "-memory"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			source, target := startRedis(t, c.server, c.args...), startCluster(t, 1)
			forbid(source, c.forbid...)
			runScript(source, 0, "stream", "XADD K 1-1 f v; XADD K 1-2 f v; XGROUP CREATE K g 0")
			runScript(source, 0, "large", strings.Repeat("RPUSH K ... e#;", 15)+"EXPIRE K 1000")
			runScript(source, 0, "hash", "HSET K ... f# v; HEXPIRE K 1000 FIELDS 1 f1")
			runScript(source, 0, "doomed", "SET K 1")
			runScript(source, 2, "flushed", "SET K 1")
			source.do(0, "FUNCTION", "LOAD", "#!lua name=old\nredis.register_function('f', function() return 1 end)")
			l := startLiveImport(t, "redis://"+source.Addr, target, "--db", "2=5")
			l.await(followsByScan, 1)
			l.catchUp(source.client(0), 0)
			awaitKeys := func(db int, want string) {
				t.Helper()
				eventually(t, want, func() error {
					if got := fmt.Sprint(target.do(db, "KEYS", "[df]*")); got != want {
						return fmt.Errorf("database %d has %s", db, got)
					}
					return nil
				})
			}
			awaitKeys(5, "[flushed]")

			l.Kill()
			source.do(0, "DEL", "doomed")
			l.start()
			awaitKeys(0, "[]")
			l.catchUp(source.client(0), 0)
			source.do(2, "FLUSHDB")
			awaitKeys(5, "[]")
			runScript(source, 3, "fresh", "SET K 1")
			awaitKeys(3, "[fresh]")
			source.do(0, "SWAPDB", 3, 4)
			awaitKeys(3, "[]")
			awaitKeys(4, "[fresh]")
			source.do(0, "CLIENT", "KILL", "TYPE", "pubsub")
			source.do(4, "RENAME", "fresh", "different")
			awaitKeys(4, "[different]")

			runScript(source, 0, "large", "LPOP K")
			runScript(source, 0, "stream", "XREADGROUP GROUP g c STREAMS K >; XACK K g 1-1")
			source.do(0, "FUNCTION", "FLUSH")
			source.do(0, "FUNCTION", "LOAD", "#!lua name=new\nredis.register_function('f', function() return 2 end)")
			l.finish("--frozen")
			if found := differencesOf(t, comparisonOf(target, load.Databases{2: 5}, source)); len(found) > 0 {
				t.Errorf("differences: %q", found)
			}
		})
	}
}

func TestScanImportRefusesWhatItCannotCopy(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis88), startCluster(t, 1)
	fails := func(l *liveImport, text string) {
		t.Helper()
		if status := l.wait(); status != 1 || !strings.Contains(l.Output(), text) {
			t.Fatalf("exit status %d, want 1 and %q in:\n%s", status, text, l.Output())
		}
	}
	forbid(source, "-client|tracking")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	fails(l, "allows neither PSYNC nor CLIENT TRACKING")

	source.do(0, "ARSET", "array", 0, "v")
	forbid(source, "+client|tracking", "-dump")
	l.start()
	fails(l, "DUMP: NOPERM")
	forbid(source, "+dump")
	l.start()
	fails(l, "shoal does not have the array type")
	l.Args = append(l.Args, "--skip", "arrays")
	l.start()
	l.await("The source has arrays, which --skip leaves out", 1)
	l.finish("--frozen")
}
