package migration

import "testing"

// Tests of imports whose databases IMPORT END has opened for other clients.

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
