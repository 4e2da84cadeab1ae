package migration

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"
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

// countingLog returns a log that increments n twice. The importer has applied the first increment when it sends the
// word halfway, because a command across slots waits for all earlier ones.
func countingLog(t *testing.T) string {
	source := startLogging(t, redis74)
	runLines(source, 0, "INCR n\nSET a 1\nRENAME a b\nSET k halfway\nINCR n")
	return filepath.Join(source.Data, "appendonlydir")
}

// startHeld starts the import of a countingLog, and holds it halfway until resume is called.
func startHeld(t *testing.T, c *cluster, log string) (_ *process, resume func()) {
	var held atomic.Bool
	resumed, resume := context.WithCancel(t.Context())
	at := interposed(t, c.instance, "halfway", func() {
		held.Store(true)
		<-resumed.Done()
	})
	importer := startShoal(t, "import", log, "--at", at)
	eventually(t, "the middle of the log", func() error {
		if !held.Load() {
			return errors.New("the importer has not reached it")
		}
		return nil
	})
	return importer, resume
}

func TestAPausedImporterOfALogCannotDisturbItsSuccessor(t *testing.T) {
	t.Parallel()
	c, log := startCluster(t, 1), countingLog(t)
	paused, resumePaused := startHeld(t, c, log)
	importFile(t, c, 1, log+" --replace", "unless it is still running")
	importFile(t, c, 0, "--set-aside put-back")
	c.do(0, "FLUSHALL")
	successor, resumeSuccessor := startHeld(t, c, log)

	resumePaused()
	if status := paused.wait(); status != 1 {
		t.Fatalf("the paused importer's exit status is %d", status)
	}
	requireText(t, paused.Output(), "has taken the database from this import")
	requireReply(t, c.instance, 0, "[0]", "IMPORT", "STATUS")
	resumeSuccessor()
	if status := successor.wait(); status != 0 {
		t.Fatalf("the successor's exit status is %d", status)
	}
	requireReply(t, c.instance, 0, "2", "GET", "n")
}

func TestARepeatedImportOfALogTakesOverFromOneThatStillRuns(t *testing.T) {
	t.Parallel()
	c, log := startCluster(t, 1), countingLog(t)
	first, resume := startHeld(t, c, log)
	importFile(t, c, 0, log+" --replace --set-aside put-back")
	resume()
	if status := first.wait(); status != 1 {
		t.Errorf("the first importer's exit status is %d", status)
	}
	requireReply(t, c.instance, 0, "2", "GET", "n")
	requireReply(t, c.instance, 0, "[]", "KEYS", "shoal-import:*")
}

// An importer that is killed at once has put its databases into import mode, but written nothing.
func TestSetAsideNamesTheDatabasesThatStayReadOnly(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "IMPORT", "BEGIN", 3)
	importFile(t, c, 1, "--set-aside put-back", "the databases [3] are still under import", "IMPORT END")
	killed, _ := startHeld(t, c, countingLog(t))
	killed.Kill()
	importFile(t, c, 0, "--set-aside put-back", "Warning: the databases [3] are still under import")
	importFile(t, c, 2, "--set-aside discard --db 0=3", "applies to all databases")
}
