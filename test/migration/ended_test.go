package migration

import (
	"errors"
	"path/filepath"
	"syscall"
	"testing"
)

// Tests of imports that lose their databases, to IMPORT END or to another import.

func TestAnImporterStopsAtImportEnd(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ setUp, afterwards string }{
		"idle":    {"SET k old", "PING"},
		"stream":  {"SET k old", "SET k stale\nFLUSHALL"},
		"by scan": {"SET k old\nACL SETUSER default -psync", "SET k stale\nDEL order"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startRedis(t, redis74), startCluster(t, 1)
			runLines(source, 0, test.setUp)
			l := startLiveImport(t, "redis://"+source.Addr, target)
			l.catchUp(source.client(0), 0)
			runLines(target.instance, 0, "IMPORT END\nMSET k new order paid")
			runLines(source, 0, test.afterwards)
			if status := l.wait(); status != 1 {
				t.Fatalf("the importer's exit status is %d", status)
			}
			requireText(t, l.Output(), "IMPORT END has opened a target database")
			requireText(t, runShoal(t, 0, "import", "--abort", "--state", l.state, "--at", target.Addr),
				"had left it already")
			requireReply(t, target.instance, 0, "[new paid]", "MGET", "k", "order")
			l.requireNoTraces()
		})
	}
}

func TestAnEndedImportNeitherJoinsNorAbortsALaterOne(t *testing.T) {
	t.Parallel()
	rehearsal, source, target := startRedis(t, redis74), startRedis(t, redis74), startCluster(t, 1)
	old := startLiveImport(t, "redis://"+rehearsal.Addr, target)
	old.catchUp(rehearsal.client(0), 0)
	old.Kill()
	runLines(target.instance, 0, "IMPORT END\nFLUSHALL")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.catchUp(source.client(0), 0)

	old.start()
	old.wait()
	requireText(t, old.Output(), "is not in import mode for this import")
	runShoal(t, 0, "import", "--abort", "--state", old.state, "--at", target.Addr)
	requireReply(t, target.instance, 0, "[0]", "IMPORT", "STATUS")
	l.catchUp(source.client(0), 0)
	l.finish("--freeze")
}

// slowLog returns a log that increments n 2,000 times, and that takes a while to import.
func slowLog(t *testing.T) string {
	source := startLogging(t, redis74)
	commands := [][]any{{"SET", "passing", 1}}
	for range 1000 {
		commands = append(commands, []any{"INCR", "n"}, []any{"RENAME", "passing", "on"})
		commands = append(commands, []any{"INCR", "n"}, []any{"RENAME", "on", "passing"})
	}
	pipelined(t, source.client(0), commands)
	return filepath.Join(source.Data, "appendonlydir")
}

// startCounting starts the import of a slowLog, and returns when n exists.
func startCounting(t *testing.T, c *cluster, log string, args ...string) *process {
	importer := startShoal(t, append([]string{"import", log, "--at", c.Addr}, args...)...)
	eventually(t, "the log's first writes", func() error {
		if n, _ := c.client(0).Get(t.Context(), "n").Int(); n < 1 {
			return errors.New("they are missing")
		}
		return nil
	})
	return importer
}

func TestAPausedImporterOfALogCannotDisturbItsSuccessor(t *testing.T) {
	t.Parallel()
	c, log := startCluster(t, 1), slowLog(t)
	paused := startCounting(t, c, log)
	paused.signal(syscall.SIGSTOP)
	importFile(t, c, 1, log+" --replace", "unless it is still running")
	importFile(t, c, 0, "--set-aside put-back")
	c.do(0, "FLUSHALL")
	successor := startCounting(t, c, log)
	successor.signal(syscall.SIGSTOP)

	paused.signal(syscall.SIGCONT)
	if status := paused.wait(); status != 1 {
		t.Fatalf("the paused importer's exit status is %d", status)
	}
	requireText(t, paused.Output(), "has taken the database from this import")
	requireReply(t, c.instance, 0, "[0]", "IMPORT", "STATUS")
	successor.signal(syscall.SIGCONT)
	if status := successor.wait(); status != 0 {
		t.Fatalf("the successor's exit status is %d", status)
	}
	requireReply(t, c.instance, 0, "2000", "GET", "n")
}

func TestAnImporterOfALogIsTakenOverWhileItRuns(t *testing.T) {
	t.Parallel()
	c, log := startCluster(t, 1), slowLog(t)
	first := startCounting(t, c, log)
	importFile(t, c, 0, log+" --replace --set-aside put-back")
	first.wait()
	requireReply(t, c.instance, 0, "2000", "GET", "n")
	requireReply(t, c.instance, 0, "[]", "KEYS", "shoal-import:*")
}

// An importer that is killed at once has put its databases into import mode, but written nothing.
func TestSetAsideNamesTheDatabasesThatStayReadOnly(t *testing.T) {
	t.Parallel()
	c, log := startCluster(t, 1), slowLog(t)
	c.do(0, "IMPORT", "BEGIN", 3)
	importFile(t, c, 1, "--set-aside put-back", "the databases [3] are still under import", "IMPORT END")
	startCounting(t, c, log).Kill()
	importFile(t, c, 0, "--set-aside put-back", "Warning: the databases [3] are still under import")
	importFile(t, c, 2, "--set-aside discard --db 0=3", "applies to all databases")
}
