package migration

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"
)

// replicated holds commands that servers replicate in another form, or that need a barrier. A server that lacks one
// refuses it. Each database gets them all.
const replicated = `
	hset h a 1 b 2 c 3 d 4; hincrbyfloat h a 1.5; hexpire h 900 NX FIELDS 1 a; hincrbyfloat h a 1.5
	hsetex h FNX EX 900 FIELDS 1 z 1; hgetex h EX 900 FIELDS 1 b; hgetex h PERSIST FIELDS 1 b; hgetdel h FIELDS 1 c
	hexpire h 0 FIELDS 1 d; hsetnx h n 1
	set s 1; set s 2 IFEQ 1 EX 900 GET; set s 3 XX KEEPTTL; set n 3 NX; setnx n2 3; delifeq n 3; delex n2 IFEQ 3
	msetex 2 a 1 b 2 NX EX 900; msetnx c 1 d 2; mset e 1 f 2 g 3; del e g; expire f 900; getex f PX 500000; getdel d
	getset c 4; incrbyfloat c 1.5; append c 0; setrange r 5 x; bitfield bits incrby u8 0 7; bitop xor bits bits c
	xadd x MAXLEN ~ 2 LIMIT 5 * f 1; xadd x * f 2; xadd x * f 3; xadd x * f 4; xtrim x MINID ~ 1 LIMIT 5
	xgroup create x g 0; xreadgroup group g c count 2 streams x >; xreadgroup group g c2 count 1 noack streams x >
	xautoclaim x g c3 0 0 count 1; rename x x2; xadd y 1-1 f v; xgroup create y g $; xdel y 1-1
	rpush l 1 2 3 4 5 6 7; blmove l l2 left right 0; brpoplpush l l2 0; lmpop 2 none l left count 2; rpoplpush l l
	mset w1 9 w7 8; sort l2 by w* get # get w* store l2; sort l store l3; copy l l4; copy l l5 db 2; move l4 2
	zadd z 1 a 2 b 3 c 4 d; zmpop 2 none z min; bzpopmin z 0; zincrby z 1.1 q; zunionstore z2 2 z z2; zunionstore z2 2 z z2
	zinterstore z 2 z none; zrangestore z3 z2 0 1; geoadd geo 1 1 a; georadius geo 1 1 100 km store geo2
	geosearchstore geo3 geo frommember a byradius 1 km
	sadd set a b c d; smove set set2 a; spop set; sunionstore set3 set set2; sdiffstore set3 set3 set2; renamenx set set4
	pfadd {p}1 a; pfcount {p}1; pfadd {p}2 b; pfmerge {p}3 {p}1 {p}2; publish channel message`

func sendAll(t *testing.T, c *redis.Client, commands string) {
	for _, command := range strings.FieldsFunc(commands, func(r rune) bool { return r == ';' || r == '\n' }) {
		var args []any
		for word := range strings.FieldsSeq(command) {
			args = append(args, word)
		}
		if err := c.Do(t.Context(), args...).Err(); err != nil {
			t.Logf("the source refuses%s: %v", command, err)
		}
	}
}

func TestLiveImportRewritesCommands(t *testing.T) {
	const library = "#!lua name=%\nredis.register_function('f%', function() return % end)"
	target := startCluster(t, 1)
	for _, p := range []program{redis70, redis88, valkey} {
		t.Run(p.name, func(t *testing.T) {
			target.do(0, "FLUSHALL")
			target.do(0, "FUNCTION", "FLUSH")
			target.do(9, "SET", "other", "application")
			source := startRedis(t, p, "--repl-diskless-sync", map[bool]string{true: "no", false: "yes"}[p == redis70])
			source.do(0, "SET", "flushed", 1)
			l := startLiveImport(t, "redis://"+source.Addr, target, "--db", "1=3,2=4")
			l.catchUp(source.client(0), 0)
			source.do(0, "FLUSHALL")
			for _, name := range []string{"1", "2"} {
				source.do(0, "FUNCTION", "LOAD", strings.ReplaceAll(library, "%", name))
			}
			source.do(0, "FUNCTION", "DELETE", "1")
			sendAll(t, source.client(0), replicated)
			sendAll(t, source.client(1), replicated+"; flushdb;"+replicated)
			l.finish("--freeze")
			if err := source.client(0).Incr(t.Context(), "n").Err(); !redis.HasErrorPrefix(err, "NOREPLICAS") {
				t.Errorf("a write to the source after the cut-over: %v", err)
			}
			if target.do(0, "FCALL", "f2", 0) != int64(2) || len(target.do(0, "FUNCTION", "LIST").([]any)) != 1 ||
				target.do(3, "GET", "c") != "5.50" || target.do(9, "GET", "other") != "application" {
				t.Error("a function, a mapped key or a key of another application is wrong")
			}
		})
	}
}

func requireText(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Fatalf("%q is missing in:\n%s", text, out)
		}
	}
}

// asImporter runs a command on the target behind the importer's back.
func asImporter(t *testing.T, target *cluster, args ...any) {
	conn := target.client(0).Conn()
	defer conn.Close()
	must(t, conn.Do(t.Context(), "CLIENT", "IMPORT-SOURCE", "ON").Err())
	must(t, conn.Do(t.Context(), args...).Err())
	must(t, conn.Do(t.Context(), "CLIENT", "IMPORT-SOURCE", "OFF").Err())
}

func TestLiveImportStopsAndRecovers(t *testing.T) {
	const secret = "s3cr3t"
	source, target := startRedis(t, redis88, "--user", "mover", "on", ">"+secret, "~*", "+@all"), startCluster(t, 1)
	url := "redis://mover:" + secret + "@" + source.Addr
	source.do(0, "SET", "early", 1)
	l := startLiveImport(t, url, target)
	l.catchUp(source.client(0), 0)
	if err := target.client(0).Set(t.Context(), "k", 1, 0).Err(); !redis.HasErrorPrefix(err, "READONLY") {
		t.Errorf("another client's write during the import: %v", err)
	}
	requireText(t, runShoal(t, 1, l.Args...), "another shoal import is using")

	// A source that has lost its data sends a new snapshot, which replaces the first if the user allows that.
	source.restart()
	l.wait()
	l.Args = append(l.Args, "--allow-loss")
	l.start()
	source.do(0, "INCR", "probe") // so that the first snapshot's value is not taken for the new one
	l.catchUp(source.client(0), 0)
	if target.do(0, "EXISTS", "early") != int64(0) {
		t.Error("a key of the first snapshot is left")
	}

	// A command of a class that shoal lacks stops the import, until the user skips the class.
	source.do(0, "ARSET", "array", 0, "x")
	l.wait()
	requireText(t, l.Output(), `cannot apply ARSET to key "array"`, "--skip arrays")
	l.Args = append(l.Args, "--skip", "arrays")
	l.start()
	l.catchUp(source.client(0), 0)

	// A difference that cannot be repaired fails the cut-over, thaws the source and leaves the import running.
	asImporter(t, target, "SET", "stray", 1)
	source.do(0, "ACL", "SETUSER", "mover", "-dump")
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state), `key "stray" in database 0`,
		"DUMP: NOPERM")
	source.do(0, "ACL", "SETUSER", "mover", "+dump")
	l.catchUp(source.client(0), 0)

	// A mark that has gone back shows lost writes, and a restart must not pass over that.
	for _, mark := range target.do(0, "KEYS", "shoal-import:*").([]any) {
		asImporter(t, target, "DEL", mark)
	}
	source.do(0, "INCR", "probe")
	l.wait()
	requireText(t, runShoal(t, 1, l.Args...), "the cluster has lost acknowledged writes", "--abort")
	runShoal(t, 0, "import", "--abort", "--state", l.state, "--at", target.Addr)
	l.requireNoTraces()
	snapshots := source.info("stats", "sync_full")
	requireText(t, runShoal(t, 1, l.Args...), "database 0 of the cluster is not empty")
	if source.info("stats", "sync_full") != snapshots {
		t.Error("the source has sent a snapshot for a target that is not empty")
	}

	// The operator freezes the source when told to.
	target.do(0, "FLUSHDB")
	l.Args = append(l.Args, "--finish")
	l.start()
	l.await("CONFIG SET min-replicas-to-write 99", 1)
	source.do(0, "SET", "last", 1)
	source.do(0, "CONFIG", "SET", "min-replicas-to-write", 99)
	if status := l.wait(); status != 0 || target.do(0, "INCR", "last") != int64(2) {
		t.Errorf("exit status %d, or the last write is missing", status)
	}
	requireText(t, runShoal(t, 1, l.Args...), "already finished")

	state, err := os.ReadFile(filepath.Join(l.state, "state.json"))
	must(t, err)

	// A cut-over that was interrupted at its very end counts only while both sides are still equal.
	interrupted := strings.Replace(string(state), `"finished"`, `"verified"`, 1)
	must(t, os.WriteFile(filepath.Join(l.state, "state.json"), []byte(interrupted), 0o600))
	requireText(t, runShoal(t, 1, l.Args...), "cannot be confirmed", `key "last"`)
	target.do(0, "DECR", "last")
	requireText(t, runShoal(t, 0, l.Args...), "The import is finished")

	wrong := runShoal(t, 1, "import", "redis://mover:x"+secret+"@"+source.Addr, "--at", target.Addr)
	malformed := runShoal(t, 2, "import", "redis://mover:"+secret+"%@"+source.Addr, "--at", target.Addr)
	requireText(t, wrong, "refuses the user or password")
	if all := string(state) + l.Output() + wrong + malformed; strings.Contains(all, secret) {
		t.Errorf("the password shows in:\n%s", all)
	}
}

func TestLiveImportFromAReplica(t *testing.T) {
	primary, target := startRedis(t, valkey), startCluster(t, 1)
	host, port, _ := strings.Cut(primary.Addr, ":")
	replica := startRedis(t, valkey, "--replicaof", host, port)
	primary.do(5, "SET", "k", 0)
	primary.do(5, "WAIT", 1, 0)

	// A replica passes on its primary's stream, which does not select database 5 again.
	l := startLiveImport(t, "redis://"+replica.Addr, target, "--spool-size", "1MiB")
	l.await("Loaded the snapshot", 1)
	target.signal(syscall.SIGSTOP)
	for range 30 {
		primary.do(5, "APPEND", "k", strings.Repeat("x", 100_000)) // three times what the spool holds
	}
	target.signal(syscall.SIGCONT)

	// A replica without a link may lack acknowledged writes.
	primary.do(0, "ACL", "SETUSER", "default", "-psync", "-sync")
	primary.do(0, "CLIENT", "KILL", "TYPE", "replica")
	linkIs := func(want string) {
		eventually(t, "the link to be "+want, func() error {
			if replica.info("replication", "master_link_status") != want {
				return errors.New("it is not")
			}
			return nil
		})
	}
	linkIs("down")
	for _, how := range []string{"--frozen", "--freeze"} {
		requireText(t, runShoal(t, 1, "import", "--finish", how, "--state", l.state), "has no link to its primary")
	}
	primary.do(0, "ACL", "SETUSER", "default", "+psync")
	linkIs("up")
	l.finish("--freeze")
	if got := target.do(5, "STRLEN", "k"); got != int64(3_000_001) {
		t.Errorf("the key has %v bytes", got)
	}
	if err := primary.client(0).Incr(t.Context(), "n").Err(); !redis.HasErrorPrefix(err, "NOREPLICAS") {
		t.Errorf("a write to the primary after the cut-over: %v", err)
	}
}
