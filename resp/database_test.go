package resp

import (
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Database 1 behaves like a single Redis, whatever its keys are named. The replies are those of Redis 7.0.15.
func TestADatabaseIsLikeOneRedis(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{
		{"SET a zero", "+OK"}, {"SELECT 1", "+OK"}, {"GET a", "nil"}, {"SET a 1", "+OK"}, {"GET a", `"1"`},
		{"MSET a 1 b 2 {t}c 3", "+OK"}, {"MGET a b nosuch {t}c", `["1" "2" nil "3"]`}, {"EXISTS a a b nosuch", ":3"},
		{"MSET a 1 b", "-ERR wrong number of arguments for 'mset' command"},
		{"MSETNX x 1 a 2", ":0"}, {"MSETNX x 1 y 2", ":1"}, {"RENAME x z", "+OK"}, {"GET z", `"1"`},
		{"DEL x y z {t}c", ":3"},
		{"RPUSH q 1 2", ":2"}, {"RPOPLPUSH q done", `"2"`}, {"LMPOP 2 none q LEFT", `["q" ["1"]]`},
		{"BLPOP none done 0", `["done" "2"]`},
		{"ZADD z 1 m", ":1"}, {"BZPOPMIN none z 0", `["z" "m" "1"]`}, {"ZADD z 1 m", ":1"},
		{"ZMPOP 2 none z MIN", `["z" [["m" "1"]]]`},
		{"SADD ids 2 1", ":2"}, {"MSET name_1 x name_2 y", "+OK"},
		{"SORT ids BY nosort GET # GET name_*", `["1" "x" "2" "y"]`}, {"DEL ids name_1 name_2", ":3"},
		{"SCAN 0 COUNT 1000", `["0" ["a" "b"]]`}, {"KEYS a*", `["a"]`}, {"KEYS a", `["a"]`}, {"DBSIZE", ":2"},
		{"DEL b", ":1"}, {"RANDOMKEY", `"a"`},
		{"SELECT 0", "+OK"}, {"KEYS *", `["a"]`}, {"DBSIZE", ":1"}, {"RANDOMKEY", `"a"`}, {"GET a", `"zero"`},
	})
}

func TestScriptsOfADatabase(t *testing.T) {
	c := cmdConnect(t, scripted())
	c.dialogue([]cmdCase{
		{"SELECT 2", "+OK"},
		{"EVAL " + lua(`redis.call('set', KEYS[1], 1) redis.call('set', KEYS[2], 2) return KEYS`) + " 2 a b",
			`["a" "b"]`},
		{
			"EVAL " + lua(`for i = 1, 3 do redis.call('rpush', 'jobs:' .. i, i) end return redis.call('lmpop', 2, `+
				`'none', 'jobs:2', 'left')`) + " 0", `["jobs:2" ["2"]]`,
		},
		{"KEYS *", `["jobs:3" "a" "jobs:1" "b"]`},
		{"EVAL " + lua(`redis.call('select', 0) return redis.call('select', 2)`) + " 0", "+OK"},
		{"EVAL " + lua(`redis.call('select', 1) return redis.pcall('get', 'a')`) + " 0",
			"-ERR a script cannot use the keys of another database: send SELECT before the script"},
		{"GET a", `"1"`},
		{"EVAL " + lua(`return redis.pcall('copy', 'a', 'c', 'DB', 1)`) + " 0",
			"-ERR a script cannot copy to another database"},
		{"MULTI", "+OK"}, {"EVAL " + lua(`return redis.call('incr', 'a')`) + " 0", "+QUEUED"}, {"GET a", "+QUEUED"},
		{"EXEC", `[:2 "2"]`},
		{"SELECT 0", "+OK"}, {"KEYS *", "[]"},
	})
}

func TestTransactionsOfADatabase(t *testing.T) {
	b := newCmdBackend()
	_, address := cmdServe(t, b)
	c, other := cmdDial(t, address), cmdDial(t, address)
	c.dialogue([]cmdCase{{"SELECT 1", "+OK"}, {"MSET a 1 b 1", "+OK"}, {"WATCH a b", "+OK"}})
	other.dialogue([]cmdCase{{"SET a 5", "+OK"}, {"SELECT 1", "+OK"}, {"SET b 2", "+OK"}})
	c.dialogue([]cmdCase{{"MULTI", "+OK"}, {"SET a 2", "+QUEUED"}, {"EXEC", "nil"}, {"MGET a b", `["1" "2"]`}})
	b.seen = nil
	c.dialogue([]cmdCase{
		{"WATCH a c", "+OK"}, {"MULTI", "+OK"}, {"INCR a", "+QUEUED"}, {"SET c 7", "+QUEUED"},
		{"MGET a b c", "+QUEUED"}, {"DEL a b", "+QUEUED"}, {"RENAME c d", "+QUEUED"},
		{"EXEC", `[:2 +OK ["2" "2" "7"] :2 +OK]`},
	})
	if len(b.seen) != 3 { // WATCH asks for each key
		t.Errorf("%d operations, want a transaction to be one", len(b.seen)-2)
	}
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"GET d", "+QUEUED"}, {"SELECT 0", "+QUEUED"}, {"GET a", "+QUEUED"}, {"SELECT 16", "+QUEUED"},
		{"SELECT 3", "+QUEUED"}, {"SET x 1", "+QUEUED"},
		{"EXEC", `["7" +OK "5" -ERR DB index is out of range +OK +OK]`}, {"GET x", `"1"`}, {"SELECT 0", "+OK"},
		{"GET x", "nil"},
	})
}

func TestKeysMoveBetweenDatabases(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{
		{"SET a 1 EX 100", "+OK"}, {"MOVE a 1", ":1"}, {"MOVE a 1", ":0"}, {"GET a", "nil"}, {"SET a 2", "+OK"},
		{"MOVE a 1", ":0"}, {"GET a", `"2"`},
		{"MOVE a 0", "-ERR source and destination objects are the same"},
		{"MOVE a 16", "-ERR DB index is out of range"}, {"MOVE a x", "-ERR value is not an integer or out of range"},
		{"COPY a b DB 1", ":1"}, {"COPY a a DB 1", ":0"}, {"COPY a a DB 1 REPLACE", ":1"},
		{"COPY a a", "-ERR source and destination objects are the same"},
		{"SELECT 1", "+OK"}, {"MGET a b", `["2" "2"]`}, {"TTL a", ":-1"}, {"COPY a c DB 1", ":1"},
		{"COPY a a DB 1", "-ERR source and destination objects are the same"},
		{"MULTI", "+OK"}, {"MOVE b 2", "+QUEUED"}, {"COPY a c DB 2", "+QUEUED"}, {"EXEC", "[:1 :1]"},
		{"SELECT 2", "+OK"}, {"KEYS *", `["c" "b"]`},
	})
}

func TestFlushLeavesOtherDatabases(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	fill := []cmdCase{
		{"SELECT 0", "+OK"}, {"MSET a 1 b 1 c 1 d 1 e 1 f 1 g 1 h 1", "+OK"}, {"SELECT 1", "+OK"},
		{"MSET a 1 b 1", "+OK"}, {"SELECT 2", "+OK"}, {"SET a 1", "+OK"},
	}
	c.dialogue(append(fill,
		cmdCase{"SELECT 1", "+OK"}, cmdCase{"FLUSHDB", "+OK"}, cmdCase{"DBSIZE", ":0"}, cmdCase{"SELECT 0", "+OK"},
		cmdCase{"DBSIZE", ":8"}, cmdCase{"SELECT 2", "+OK"}, cmdCase{"DBSIZE", ":1"}))
	c.dialogue(append(fill,
		cmdCase{"SELECT 0", "+OK"}, cmdCase{"FLUSHDB ASYNC", "+OK"}, cmdCase{"DBSIZE", ":0"},
		cmdCase{"SELECT 1", "+OK"}, cmdCase{"DBSIZE", ":2"}, cmdCase{"SELECT 2", "+OK"}, cmdCase{"DBSIZE", ":1"},
		cmdCase{"FLUSHALL", "+OK"}, cmdCase{"DBSIZE", ":0"}, cmdCase{"SELECT 1", "+OK"}, cmdCase{"DBSIZE", ":0"}))
}

func TestAFlushIsRefusedOnlyIfItHasRemovedNothing(t *testing.T) {
	down, readOnly := wire.Result{Status: wire.NoReplicas}, wire.Result{Status: wire.Failed, Err: "READONLY importing"}
	inOne := string(ring.InDatabase(1, []byte("a")))
	for _, x := range []struct {
		db, keys, failing string
		failure           wire.Result
		want              string
	}{
		{"1", "a 1", inOne, down, "-NOREPLICAS"},
		{"1", "a 1 b 1", inOne, down, "-UNCERTAIN"},
		{"1", "a 1", "flush", down, "+OK"},
		{"0", "a 1 b 1 c 1 d 1", "list", down, "-UNCERTAIN"},
		{"0", "", "flush", readOnly, "-READONLY"},
	} {
		b := newCmdBackend()
		b.ring = ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 32, b.ring.Members[0])
		c := cmdConnect(t, b)
		c.ask("SELECT " + x.db)
		c.ask("MSET " + x.keys)
		b.mu.Lock()
		b.fails[x.failing] = x.failure
		b.mu.Unlock()
		c.wantPrefixes([]cmdCase{{"FLUSHDB", x.want}})
	}
}

// A client of database 0 cannot reach a key of another database by any name.
func TestDatabase0CannotNameKeysOfOthers(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{{"SELECT 1", "+OK"}, {"SET a 1", "+OK"}, {"SELECT 0", "+OK"}})
	const refused = "-ERR keys of database 0 cannot begin with the five-byte prefix of another database: choose " +
		"another name"
	key := `"` + strings.NewReplacer("\xff", `\xff`, "\x01", `\x01`).Replace(string(ring.InDatabase(1, []byte("a")))) +
		`"`
	for _, command := range []string{
		"GET ", "SET x 1\r\nMGET x ", "DEL ", "RENAME x ", "WATCH ", "LPUSH ", "EVAL " + lua(`return 1`) + " 1 ",
	} {
		command, rest, _ := strings.Cut(command, "\r\n")
		if rest != "" {
			c.ask(command)
			command = rest
		}
		if strings.HasPrefix(command, "LPUSH") {
			key += " x"
		}
		if got := c.ask(command + key); got != refused {
			t.Errorf("%s: %s", command, got)
		}
		key = strings.TrimSuffix(key, " x")
	}
	if got := c.ask("EVAL " + lua(`return redis.call('get', ARGV[1])`) + " 0 " + key); !strings.HasPrefix(got,
		refused[:40]) {
		t.Errorf("a key that a script computes: %s", got)
	}
	c.dialogue([]cmdCase{{"SET x " + key, "+OK"}, {`SET "{\xff\x01" 1`, "+OK"}, {`GET "{\xff\x01"`, `"1"`}})
}

func TestAnotherDatabaseCannotPassSuchANameToDatabase0(t *testing.T) {
	const refused = "-" + types.ErrForeignKey
	key := lua(string(ring.InDatabase(1, []byte("a"))))
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"SELECT 2", "+OK"}, {"SET " + key + " 1", "+OK"},
		{"COPY " + key + " " + key + " DB 0", refused}, {"MOVE " + key + " 0", refused},
		{"COPY " + key + " " + key + " DB 3", ":1"}, {"MOVE " + key + " 4", ":1"},
		{"MULTI", "+OK"}, {"SELECT 0", "+QUEUED"}, {"SET " + key + " 2", "+QUEUED"}, {"EXEC", "[+OK " + refused + "]"},
		{"SELECT 1", "+OK"}, {"GET a", "nil"},
	})
}

func TestTheSelectedDatabaseIsConnectionState(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend())
	c, watcher := cmdDial(t, address), cmdDial(t, address)
	watcher.ask("MONITOR")
	c.dialogue([]cmdCase{{"SELECT 3", "+OK"}, {"HELLO 2", c.ask("HELLO 2")}})
	if got := c.ask("CLIENT INFO"); !strings.Contains(got, " db=3 ") {
		t.Errorf("CLIENT INFO: %s", got)
	}
	c.ask("GET a")
	for line := ""; !strings.Contains(line, `"GET" "a"`); {
		line = watcher.read()
		if line == "closed" || strings.Contains(line, `"GET"`) && !strings.Contains(line, " [3 127.0.0.1:") {
			t.Fatalf("MONITOR: %s", line)
		}
	}
	c.dialogue([]cmdCase{{"CONFIG SET slowlog-log-slower-than 0", "+OK"}, {"GET a", "nil"}})
	if got := c.ask("SLOWLOG GET"); !strings.Contains(got, `["GET" "a"]`) {
		t.Errorf("SLOWLOG: %s", got)
	}
	c.dialogue([]cmdCase{{"SET a 1", "+OK"}, {"RESET", "+RESET"}, {"GET a", "nil"}})
}
