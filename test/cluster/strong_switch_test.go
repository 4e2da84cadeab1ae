package cluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
	"shoal/internal/node"
	"shoal/ring"
)

// fillWithEveryType returns the reads that show all that it has written.
func fillWithEveryType(t *testing.T, c *redis.Client) (reads [][]any) {
	runAll(t, c, "SET string v EX 5000; INCRBY counter 7; HSET hash a 1 b 2 c 3; HEXPIRE hash 4000 FIELDS 1 b;"+
		"HINCRBY hash a 5; RPUSH list a b c; EXPIRE list 3000; SADD set x; ZADD zset 1 a 2.5 b; PFADD hll a b c;"+
		"SETBIT bits 100 1; GEOADD geo 13.3 38.1 p; XADD stream 1-1 f v; XADD stream 2-1 f w;"+
		"XGROUP CREATE stream g 0; XREADGROUP GROUP g me COUNT 1 STREAMS stream >; XGROUP CREATE empty g $ MKSTREAM")
	do(t, c, "SET", "long", strings.Repeat("0123456789", 150_000))
	heavy := []any{"RPUSH", "heavy"}
	for i := range 5000 {
		heavy = append(heavy, i)
	}
	do(t, c, heavy...)
	for read := range strings.SplitSeq("GET string; PEXPIRETIME string; GET counter; HMGET hash a b c;"+
		"HPEXPIRETIME hash FIELDS 3 a b c; LRANGE list 0 -1; PEXPIRETIME list; SMEMBERS set; PFCOUNT hll;"+
		"ZRANGE zset 0 -1 WITHSCORES; BITPOS bits 1; GEOHASH geo p; XRANGE stream - +; XPENDING stream g;"+
		"XINFO GROUPS stream; XINFO GROUPS empty; GET long; LRANGE heavy 0 -1", ";") {
		var args []any
		for _, word := range strings.Fields(read) {
			args = append(args, word)
		}
		reads = append(reads, args)
	}
	return reads
}

func TestASwitchKeepsEveryTypeAndEveryAcknowledgedWrite(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		c, other := n2.client(database(1)), n2.client()
		reads, replies := fillWithEveryType(t, c), []any{}
		for _, read := range reads {
			replies = append(replies, do(t, c, read...))
		}
		for i := range 100 { // some are in the partition of database 1
			do(t, other, "SET", fmt.Sprint("k", i), i)
		}
		load := startTickets(t, 1, n1, n2, n3)
		for _, switchMode := range []func(int, ...*machine) admin.DatabaseStatus{w.makeStrong, w.makeMerging} {
			time.Sleep(300 * time.Millisecond)
			switchMode(1, n1, n2, n3)
			for i, read := range reads {
				want(t, c, replies[i], read...)
			}
			want(t, other, 100, "DBSIZE")
		}
		time.Sleep(300 * time.Millisecond)
		for _, failure := range load.end(n3) {
			if !strings.HasPrefix(failure, "LOADING ") {
				t.Errorf("a command has failed with %s", failure)
			}
		}
	})
}

// fillDatabase writes keys k0, k1 and so on, in enough batches for a test to interrupt their copy.
func fillDatabase(t *testing.T, c *redis.Client) (keys int) {
	args := []any{"MSET"}
	for keys = range 600 {
		args = append(args, fmt.Sprint("k", keys), keys)
	}
	do(t, c, args...)
	return keys + 1
}

// awaitStep returns while the switch of database 1 is at a step.
func (w *world) awaitStep(step admin.SwitchStep, switcher *machine) {
	w.t.Helper()
	for end := time.Now().Add(20 * time.Second); switcher.life.node.Switches()[1].Step != step; {
		time.Sleep(100 * time.Microsecond)
		if time.Now().After(end) {
			w.t.Fatalf("the switch never was at the step %q", step)
		}
	}
}

func TestASwitchContinuesAfterAPowerFailureAtEachStep(t *testing.T) {
	steps := map[string][]admin.SwitchStep{
		"ON":  {admin.StepWaiting, admin.StepClearing, admin.StepCopying, admin.StepDeleting},
		"OFF": {admin.StepWaiting, admin.StepCopying, admin.StepSyncing, admin.StepDone},
	}
	for _, victims := range variants([]string{"all"}, "the switcher", "another") {
		t.Run(victims, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, _, _ := w.three()
				all, c := w.ownersOf(1, n1), n1.client(database(1))
				down := map[string][]*machine{"all": all, "the switcher": all[:1], "another": all[1:2]}[victims]
				keys := fillDatabase(t, c)
				for i := range steps["ON"] {
					for _, x := range [][2]string{{"ON", "strong"}, {"OFF", "merging"}} {
						want(t, all[0].client(), "OK", "STRONG", x[0], 1)
						w.awaitStep(steps[x[0]][i], all[0])
						powerCut(0, down...)
						for _, m := range down {
							m.up()
						}
						w.awaitMode(1, x[1], all...)
						w.inSync(10*time.Second, all...) // GETDEL needs a vote
						c := all[2].client(database(1))
						want(t, c, keys, "DBSIZE")
						keys--
						want(t, c, keys, "GETDEL", fmt.Sprint("k", keys)) // which must not come back
					}
				}
			})
		})
	}
}

func TestTheOppositeCommandCancelsASwitchThatWaitsForANode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		all := w.ownersOf(1, n1)
		c := all[1].client(database(1))
		keys := fillDatabase(t, c)
		for _, x := range [][3]string{{"ON", "OFF", "merging"}, {"OFF", "ON", "strong"}} {
			want(t, all[0].client(), "OK", "STRONG", x[0], 1)
			w.awaitStep(admin.StepCopying, all[0])
			all[0].kill()
			time.Sleep(time.Second)
			wantError(t, c, "LOADING", "GET", "k1")
			wantError(t, c, "LOADING", "FLUSHALL")
			wantError(t, c, "ERR database 1 is switching", "IMPORT", "BEGIN", 1)
			do(t, all[1].client(), "FLUSHDB")
			if st := do(t, c, "STRONG", "STATUS").(string); !strings.Contains(st, all[0].name+" cannot be reached") {
				t.Error(st)
			}
			want(t, c, "OK", "STRONG", x[1], 1)
			want(t, c, keys, "DBSIZE")
			keys--
			want(t, c, keys, "GETDEL", fmt.Sprint("k", keys))
			all[0].up()
			w.awaitMode(1, x[2], all...)
			w.makeStrong(1, all...)
			want(t, c, keys, "DBSIZE")
		}
		w.makeMerging(1, all...)
		want(t, c, keys, "DBSIZE")
	})
}

func TestOperatorsWhoContradictEachOtherLoseNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		load := startTickets(t, 1, n1, n2, n3)
		var operators sync.WaitGroup
		for _, c := range clients(n1, n2, n3) {
			operators.Go(func() {
				for range 10 {
					c.Do(background, "STRONG", []string{"ON", "OFF"}[random()>>32%2], 1) // it may be refused
					time.Sleep(time.Duration(random()>>32%400) * time.Millisecond)
				}
			})
		}
		operators.Wait()
		w.makeStrong(1, n1, n2, n3)
		load.end(n1)
	})
}

func TestConflictingValuesNeedConfirmationAndCollapse(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(writeAlone)
		w.diverge(t, n1, n2, n3, "SET a left; HSET h f left; SADD s x", "SET a right; HSET h f right; SADD s y", 1)
		w.together(10*time.Second, n1, n2, n3)
		c := n1.client(database(1))
		wantError(t, c, "ERR database 1 has 2 keys with conflicting values", "STRONG", "ON", 1)
		if p := w.makeStrong(1, n1, n2, n3).Switch; p.Copied != 3 || p.Collapsed != 2 {
			t.Errorf("the switch has ended with %+v", p)
		}
		w.makeMerging(1, n1, n2, n3)
		want(t, c, "right", "GET", "a")
		want(t, c, "right", "HGET", "h", "f")
		want(t, c, 2, "SCARD", "s")
		want(t, c, 1, "SIBLINGS", "a")
	})
}

func TestASwitchIsRefusedUnlessItCanFinish(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(atLevel2)
		wantError(t, n1.client(), "ERR strong databases need feature level 3", "STRONG", "ON", 1)
		for _, m := range []*machine{n1, n2, n3} {
			m.stop()
			m.opts.FeatureLevel = 0
			m.up()
		}
		w.awaitLevel(ring.LatestLevel, n1)
		c := n1.client()
		wantError(t, c, "ERR database 0 keeps the mode", "STRONG", "ON", 0)
		wantError(t, c, `ERR "16" is not a database`, "STRONG", "ON", 16)
		wantError(t, c, "ERR database 1 is merging", "STRONG", "RECOVER", 1)
		want(t, c, "OK", "IMPORT", "BEGIN", 2)
		wantError(t, c, "ERR database 2 is being imported", "STRONG", "ON", 2)
		n3.kill()
		wantError(t, c, "ERR database 1 cannot be switched while n3 cannot be reached", "STRONG", "ON", 1)
		want(t, c, "all databases are merging\n", "STRONG", "STATUS")
	})
}

func TestMergingKeysOnARestoredDiskDoNotReappear(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		c := n1.client(database(1))
		runAll(t, c, "SET deleted v; SET changed old; SADD set a b")
		time.Sleep(time.Second)
		old := n3.snapshot()
		w.makeStrong(1, n1, n2, n3)
		runAll(t, c, "DEL deleted; SET changed new; SREM set a")
		for _, switchMode := range []func(int, ...*machine) admin.DatabaseStatus{w.makeStrong, w.makeMerging} {
			switchMode(1, n1, n2, n3)
			n3.restoreFrom(old)
			w.awaitSettled(n1)
			c := n3.client(database(1))
			want(t, c, []any{nil, "new"}, "MGET", "deleted", "changed")
			want(t, c, []any{"b"}, "SMEMBERS", "set")
		}
	})
}

func TestASwitchIgnoresMaxmemoryAndPublishesNoEvents(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", func(o *node.Options) { o.MaxMemory = 1 << 20 }).up()
		c := n1.client(database(1))
		do(t, c, "SET", "large", strings.Repeat("x", 700<<10))
		do(t, c, "CONFIG", "SET", "notify-keyspace-events", "KA")
		events := c.PSubscribe(background, "__keyspace@1__:*")
		defer events.Close()
		popped := make(chan any)
		go func() { popped <- c.BLPop(background, 0, "queue").String() }()
		w.makeStrong(1, n1)
		w.makeMerging(1, n1)
		want(t, c, 700<<10, "STRLEN", "large")
		do(t, c, "RPUSH", "queue", "job")
		if m, err := events.ReceiveMessage(background); err != nil || m.Payload != "rpush" {
			t.Errorf("the first event is %v, and the error %v", m, err)
		}
		if got := fmt.Sprint(<-popped); !strings.Contains(got, "job") && !strings.Contains(got, "LOADING") {
			t.Errorf("the blocked client gets %s", got)
		}
	})
}
