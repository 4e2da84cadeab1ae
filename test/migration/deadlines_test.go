package migration

import (
	"path/filepath"
	"slices"
	"strings"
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
	addPieces(source, func(word string) []any { return []any{"XADD", "stream", "*", "f", word} })
	source.do(0, "XGROUP", "CREATE", "stream", "group", 0)
	source.do(0, "PEXPIREAT", "stream", at)
	rewriteLog(source)
	expireFields("logged", 1, 1, at)
	dump := saved(source)
	time.Sleep(time.Until(deadline))

	for _, path := range []string{dump, filepath.Join(source.Data, "appendonlydir")} {
		emptyCluster(c.instance)
		runLines(c.instance, 0, "MSET string own small own large own partly own logged own stream own")
		importFile(t, c, 0, path+" --replace")
		requireReply(t, c.instance, 0, "[own own own own own]", "MGET", "string", "small", "large", "logged", "stream")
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

// addPieces writes a key whose three pieces consist of the words first, second and third.
func addPieces(source *instance, add func(word string) []any) {
	var writes [][]any
	for _, word := range []string{"first", "second", "third"} {
		writes = append(writes, slices.Repeat([][]any{add(word)}, 1000)...)
	}
	pipelined(source.t, source.client(0), writes)
}

func TestAPartOfALargeKeyHasItsTTL(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	client, deadline := c.client(0), time.Now().Add(time.Hour).UnixMilli()
	for name, check := range map[string]struct {
		add   func(word string) []any
		until string // the request that is held back
	}{
		"list":   {func(word string) []any { return []any{"RPUSH", "large", word} }, "third"},
		"stream": {func(word string) []any { return []any{"XADD", "large", "*", "f", word} }, "first"},
	} {
		source.do(0, "FLUSHALL")
		addPieces(source, check.add)
		source.do(0, "PEXPIREAT", "large", deadline)
		seen := make(chan time.Duration, 1)
		at := interposed(t, c.instance, check.until, func() { seen <- client.PExpireTime(t.Context(), "large").Val() })
		runShoal(t, 0, "import", saved(source), "--replace", "--at", at)
		if got := (<-seen).Milliseconds(); got != deadline {
			t.Errorf("a part of a %s expires at %d, want %d", name, got, deadline)
		}
	}
}

// The TTLs of a piece's fields take more than one read of the proxy, which holds back the second.
func TestNoFieldOfALargeHashArrivesWithoutItsTTL(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	var writes [][]any
	for i := range 1500 {
		writes = append(writes, []any{"HSET", "large", i, "v"}, []any{"HEXPIRE", "large", 3600, "FIELDS", 1, i})
	}
	pipelined(t, source.client(0), writes)
	client, seen := c.client(0), make(chan int64, 1)
	at := interposed(t, c.instance, "HSET HPEXPIREAT", func() {
		time.Sleep(200 * time.Millisecond) // for the node to apply what it has
		seen <- client.HLen(t.Context(), "large").Val()
	})
	runShoal(t, 0, "import", saved(source), "--at", at)
	if got := <-seen; got != 0 {
		t.Errorf("%d fields have arrived before their TTLs", got)
	}
	requireSameContent(t, source, 0, c, 0, true)
}

func TestALargeKeyMayExpireBetweenItsPieces(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	addPieces(source, func(word string) []any { return []any{"XADD", "large", "*", "f", word} })
	runLines(source, 0, "XGROUP CREATE large group 0\nSET lasting v")
	deadline := time.Now().Add(3 * time.Second)
	source.do(0, "PEXPIREAT", "large", deadline.UnixMilli())
	dump := saved(source)
	at := interposed(t, c.instance, "third", func() { time.Sleep(time.Until(deadline)) })
	runShoal(t, 0, "import", dump, "--at", at)
	requireReply(t, c.instance, 0, "0", "EXISTS", "large")
}

func TestAPieceWithTTLsThatATransactionCannotTake(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	field := strings.Repeat("f", 1500<<10)
	source.do(0, "HSET", "large", field, "v", "other", "v")
	source.do(0, "HEXPIRE", "large", 3600, "FIELDS", 1, field)
	dump := saved(source)
	runLines(c.instance, 0, "ACL SETUSER importer on >secret ~* +@all -hpexpireat")
	importFile(t, c, 1, dump+" --as importer --requirepass secret", "no permissions to run the 'hpexpireat' command")
	runLines(c.instance, 0, "CONFIG SET client-query-buffer-limit 2mb")
	importFile(t, c, 0, dump+" --replace")
	requireSameContent(t, source, 0, c, 0, true)
}
