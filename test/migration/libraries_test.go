package migration

import (
	"fmt"
	"path/filepath"
	"testing"
)

// loadLibrary loads a library whose one function has the same name.
func loadLibrary(s *instance, name string, result int) {
	const code = "#!lua name=%s\nredis.register_function('%[1]s', function() return %d end)"
	s.do(0, "FUNCTION", "LOAD", "REPLACE", fmt.Sprintf(code, name, result))
}

func requireLibraries(t *testing.T, c *cluster, results map[string]int) {
	t.Helper()
	if list := c.do(0, "FUNCTION", "LIST").([]any); len(list) != len(results) {
		t.Errorf("the libraries are %v, want %v", list, results)
	}
	for name, result := range results {
		requireReply(t, c.instance, 0, fmt.Sprint(result), "FCALL", name, 0)
	}
}

func TestALogDeletesNoLibraryOfTheCluster(t *testing.T) {
	t.Parallel()
	source, c := startLogging(t, redis74), startCluster(t, 1)
	loadLibrary(source, "one", 1)
	rewriteLog(source)
	source.do(0, "FUNCTION", "FLUSH")
	for _, name := range []string{"two", "three"} {
		loadLibrary(source, name, 1)
	}
	source.do(0, "FUNCTION", "DELETE", "two")
	for _, name := range []string{"one", "two", "three"} {
		loadLibrary(c.instance, name, 0)
	}
	importFile(t, c, 0, filepath.Join(source.Data, "appendonlydir")+" --replace")
	requireLibraries(t, c, map[string]int{"one": 0, "two": 0, "three": 1})
}

func TestALiveImportChangesOnlyItsOwnLibraries(t *testing.T) {
	for _, feed := range []string{"replication", "scan"} {
		t.Run(feed, func(t *testing.T) {
			t.Parallel()
			source, c := startRedis(t, redis74), startCluster(t, 1)
			if feed == "scan" {
				forbid(source)
			}
			loadLibrary(c.instance, "own", 0)
			loadLibrary(c.instance, "both", 0)
			loadLibrary(source, "both", 1)
			l := startLiveImport(t, "redis://"+source.Addr, c)
			l.wait()
			requireText(t, l.Output(), `its own function library "both"`, "FUNCTION DELETE")
			requireLibraries(t, c, map[string]int{"own": 0, "both": 0})

			c.do(0, "FUNCTION", "DELETE", "both")
			l.start()
			l.catchUp(source.client(0), 0)
			eventually(t, "the library", func() error { return c.client(0).FCall(t.Context(), "both", nil).Err() })
			l.restartAt(c.instance)
			source.do(0, "FUNCTION", "FLUSH")
			loadLibrary(source, "late", 1)
			l.catchUp(source.client(0), 0)
			l.finish("--freeze")
			requireLibraries(t, c, map[string]int{"own": 0, "late": 1})
		})
	}
}

func TestAFunctionMayMoveToAnotherLibrary(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	forbid(source)
	put := func(library, function string) {
		const code = "#!lua name=%s\nredis.register_function('%s', function() return '%[1]s' end)"
		source.do(0, "FUNCTION", "LOAD", "REPLACE", fmt.Sprintf(code, library, function))
	}
	put("a", "stays")
	put("b", "moves")
	l := startLiveImport(t, "redis://"+source.Addr, c)
	l.catchUp(source.client(0), 0)
	eventually(t, "the library", func() error { return c.client(0).FCall(t.Context(), "moves", nil).Err() })
	l.Kill()
	put("b", "other")
	put("a", "moves")
	l.start()
	l.catchUp(source.client(0), 0)
	l.finish("--freeze")
	requireReply(t, c.instance, 0, "a", "FCALL", "moves", 0)
}
