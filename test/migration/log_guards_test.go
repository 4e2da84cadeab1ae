package migration

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// logFile writes an append-only file with one command for each line. A tilde stands for a space within an argument.
func logFile(t *testing.T, text string) string {
	t.Helper()
	var content []byte
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		content = fmt.Appendf(content, "*%d\r\n", len(words))
		for _, word := range words {
			content = fmt.Appendf(content, "$%d\r\n%s\r\n", len(word), strings.ReplaceAll(word, "~", " "))
		}
	}
	path := filepath.Join(t.TempDir(), "appendonly.aof")
	must(t, os.WriteFile(path, content, 0o600))
	return path
}

func TestTheScriptsOfALogDoNotSeeTheClustersKeys(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	log := logFile(t, "EVAL return~redis.call('INCR',KEYS[1]) 1 visits")
	importFile(t, c, 0, log)
	importFile(t, c, 1, log+" --replace", "has scripts")
	requireReply(t, c.instance, 0, "1", "GET", "visits")
}

func TestACommandAcrossSlotsDoesNotSeeTheClustersKeys(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	runLines(c.instance, 0, "SADD b old\nPFADD seen old")
	log := logFile(t, "SADD a new\nSUNIONSTORE union a b\nPFADD today new\nPFMERGE total today seen")
	importFile(t, c, 0, log+" --replace")
	requireReply(t, c.instance, 0, "[new]", "SMEMBERS", "union")
	requireReply(t, c.instance, 0, "1", "PFCOUNT", "total")
	requireReply(t, c.instance, 0, "[old]", "SMEMBERS", "b")
	requireReply(t, c.instance, 0, "6", "DBSIZE")
}

func TestTheSortPatternsOfALogDoNotSeeTheClustersKeys(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	runLines(c.instance, 1, "SET w2 old")
	for _, options := range []string{"GET w*", "LIMIT 0 2 BY w*->f"} {
		log := logFile(t, "SELECT 1\nRPUSH l 1 2\nSORT l "+options+" STORE sorted")
		importFile(t, c, 1, log+" --replace", "SORT with patterns")
		requireReply(t, c.instance, 1, "1", "DBSIZE")
	}
	importFile(t, c, 0, logFile(t, "RPUSH l 1 2\nSET w1 new\nSORT l GET w* STORE sorted")+" --db 0=2")
	importFile(t, c, 0, logFile(t, "SELECT 1\nRPUSH l 1 2\nSORT l BY nosort GET # STORE s*")+" --replace")
}

func TestTheCheckNamesWhatACommandOfALogLacks(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]string{
		"BITOP DIFF c a b":                  `BITOP to key "c": shoal does not have the operation "DIFF"`,
		"BITOP ONE {a}c {a}1":               `the operation "ONE"`,
		"ZUNIONSTORE c 1 a AGGREGATE COUNT": `the aggregate "COUNT"`,
		"RESTORE k 0 payload":               "shoal cannot read its value",
	} {
		requireText(t, runShoal(t, 1, "import", "--check", logFile(t, command)), want)
	}
	runShoal(t, 0, "import", "--check", logFile(t, "BITOP not c a\nZINTERSTORE c 2 aggregate b AGGREGATE max"))
}

func TestACommandThatTheClusterRefusesIsNotToBeRepeated(t *testing.T) {
	t.Parallel()
	log := logFile(t, "SET k v\nGEOSEARCHSTORE {k}near {k}places BYPOLYGON 3 9 39 10 39 10 41")
	importFile(t, startCluster(t, 1), 1, log, "cannot apply GEOSEARCHSTORE", "run BGREWRITEAOF")
}

func TestTheCheckNoticesThatALogEndsInAFlush(t *testing.T) {
	t.Parallel()
	const warning = "database 0 ends up empty"
	for _, text := range []string{"SET a 1\nFLUSHDB", "SET a 1\nSELECT 1\nSET b 1\nFLUSHALL"} {
		log := logFile(t, text)
		wantOutput(t, runShoal(t, 1, "import", "--check", log), "has nothing to import", warning)
		wantOutput(t, runShoal(t, 0, "import", "--check", "--allow-empty", log), warning)
	}
	wantOutput(t, runShoal(t, 0, "import", "--check", logFile(t, "SET a 1\nFLUSHALL\nSELECT 1\nSET b 1")), warning)
	output := runShoal(t, 0, "import", "--check", logFile(t, "SET a 1\nFLUSHDB\nSET b 1"))
	if strings.Contains(output, "warning") {
		t.Errorf("a log that writes after its flush gets a warning:\n%s", output)
	}
}

func TestAUserWithoutTheImportsOwnKeysLeavesTheDatabaseWritable(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	runLines(c.instance, 0, "ACL SETUSER importer on >secret ~app:* +@all")
	args := logFile(t, "SET app:1 v") + " --as importer --requirepass secret"
	importFile(t, c, 1, args, "~shoal-import:*")
	live := "redis://" + startRedis(t, redis74).Addr + " --state " + t.TempDir()
	importFile(t, c, 1, live+" --as importer --requirepass secret", "~shoal-import:*")
	requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
	runLines(c.instance, 0, "ACL SETUSER importer ~shoal-import:*")
	importFile(t, c, 0, args)
	requireReply(t, c.instance, 0, "v", "GET", "app:1")
}
