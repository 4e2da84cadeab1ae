package migration

import (
	"path/filepath"
	"testing"
	"time"
)

// Tests of how the import of a file treats keys with TTLs.

func TestKeysThatHaveExpiredInTheSourceDoNotReplaceTheClustersKeys(t *testing.T) {
	t.Parallel()
	source, c := startLogging(t, redis74, "--enable-debug-command", "yes"), startCluster(t, 1)
	source.do(0, "DEBUG", "SET-ACTIVE-EXPIRE", 0)
	expireFields := func(key string, fields, expiring int, at int64) {
		var writes [][]any
		for i := range fields {
			writes = append(writes, []any{"HSET", key, i, "source"})
		}
		for i := range expiring {
			writes = append(writes, []any{"HPEXPIREAT", key, at, "FIELDS", 1, i})
		}
		pipelined(t, source.client(0), writes)
	}
	deadline := time.Now().Add(2 * time.Second)
	at := deadline.UnixMilli()
	source.do(0, "SET", "string", "source", "PXAT", at)
	expireFields("small", 1, 1, at)
	expireFields("large", 1500, 1500, at)
	expireFields("partly", 1500, 1499, at)
	rewriteLog(source)
	expireFields("logged", 1, 1, at)
	dump := saved(source)
	time.Sleep(time.Until(deadline))

	for _, path := range []string{dump, filepath.Join(source.Data, "appendonlydir")} {
		emptyCluster(c.instance)
		runLines(c.instance, 0, "MSET string own small own large own partly own logged own")
		importFile(t, c, 0, path+" --replace")
		requireReply(t, c.instance, 0, "[own own own own]", "MGET", "string", "small", "large", "logged")
		requireReply(t, c.instance, 0, "[1499]", "HKEYS", "partly")
		requireReply(t, c.instance, 0, "[]", "KEYS", "shoal-import:*")
	}
}

func TestAnImportNoticesThatKeysWithDistantDeadlinesAreMissing(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	runLines(source, 0, "SET session v EX 86400\nHSET cart f v\nHEXPIRE cart 86400 FIELDS 1 f\nSET brief v EX 30")
	dump, client := saved(source), c.client(0)
	deleting := func(keys ...string) string {
		return interposed(t, c.instance, "session dbsize", func() { client.Del(t.Context(), keys...) })
	}
	runShoal(t, 0, "import", dump, "--at", deleting("brief"))
	output := runShoal(t, 1, "import", dump, "--replace", "--at", deleting("brief", "cart"))
	requireText(t, output, "database 0 has 1 key, although 2 keys went into it")
}
