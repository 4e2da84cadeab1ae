package strong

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
	. "shoal/test/cluster"
)

// fillWithEveryType returns the reads that show all that it has written.
func fillWithEveryType(t *testing.T, c *redis.Client) (reads [][]any) {
	RunAll(t, c, "SET string v EX 5000; INCRBY counter 7; HSET hash a 1 b 2 c 3; HEXPIRE hash 4000 FIELDS 1 b;"+
		"HINCRBY hash a 5; RPUSH list a b c; EXPIRE list 3000; SADD set x; ZADD zset 1 a 2.5 b; PFADD hll a b c;"+
		"SETBIT bits 100 1; GEOADD geo 13.3 38.1 p; XADD stream 1-1 f v; XADD stream 2-1 f w;"+
		"XGROUP CREATE stream g 0; XREADGROUP GROUP g me COUNT 1 STREAMS stream >; XGROUP CREATE empty g $ MKSTREAM")
	Do(t, c, "SET", "long", strings.Repeat("0123456789", 150_000))
	heavy := []any{"RPUSH", "heavy"}
	for i := range 5000 {
		heavy = append(heavy, i)
	}
	Do(t, c, heavy...)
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
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c, other := n2.Client(Database(1)), n2.Client()
		reads, replies := fillWithEveryType(t, c), []any{}
		for _, read := range reads {
			replies = append(replies, Do(t, c, read...))
		}
		for i := range 100 { // some are in the partition of database 1
			Do(t, other, "SET", fmt.Sprint("k", i), i)
		}
		load := StartTickets(t, 1, n1, n2, n3)
		for _, switchMode := range []func(int, ...*Machine) admin.DatabaseStatus{w.MakeStrong, w.MakeMerging} {
			time.Sleep(300 * time.Millisecond)
			switchMode(1, n1, n2, n3)
			for i, read := range reads {
				Want(t, c, replies[i], read...)
			}
			Want(t, other, 100, "DBSIZE")
		}
		time.Sleep(300 * time.Millisecond)
		for _, failure := range load.End(n3) {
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
	Do(t, c, args...)
	return keys + 1
}

// awaitStep returns while the switch of database 1 is at a step.
func awaitStep(w *World, step admin.SwitchStep, switcher *Machine) {
	w.T.Helper()
	for end := time.Now().Add(20 * time.Second); switcher.Life.Node.Switches()[1].Step != step; {
		time.Sleep(100 * time.Microsecond)
		if time.Now().After(end) {
			w.T.Fatalf("the switch never was at the step %q", step)
		}
	}
}

func TestASwitchContinuesAfterAPowerFailureAtEachStep(t *testing.T) {
	steps := map[string][]admin.SwitchStep{
		"ON":  {admin.StepWaiting, admin.StepClearing, admin.StepCopying, admin.StepDeleting},
		"OFF": {admin.StepWaiting, admin.StepCopying, admin.StepSyncing, admin.StepDone},
	}
	for _, victims := range Variants([]string{"all"}, "the switcher", "another") {
		t.Run(victims, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, _, _ := w.Three()
				all, c := w.OwnersOf(1, n1), n1.Client(Database(1))
				down := map[string][]*Machine{"all": all, "the switcher": all[:1], "another": all[1:2]}[victims]
				keys := fillDatabase(t, c)
				for i := range steps["ON"] {
					for _, x := range [][2]string{{"ON", "strong"}, {"OFF", "merging"}} {
						Want(t, all[0].Client(), "OK", "STRONG", x[0], 1)
						awaitStep(w, steps[x[0]][i], all[0])
						PowerCut(0, down...)
						for _, m := range down {
							m.Up()
						}
						w.AwaitMode(1, x[1], all...)
						w.InSync(10*time.Second, all...) // GETDEL needs a vote
						c := all[2].Client(Database(1))
						Want(t, c, keys, "DBSIZE")
						keys--
						Want(t, c, keys, "GETDEL", fmt.Sprint("k", keys)) // which must not come back
					}
				}
			})
		})
	}
}

func TestTheOppositeCommandCancelsASwitchThatWaitsForANode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		all := w.OwnersOf(1, n1)
		c := all[1].Client(Database(1))
		keys := fillDatabase(t, c)
		for _, x := range [][3]string{{"ON", "OFF", "merging"}, {"OFF", "ON", "strong"}} {
			Want(t, all[0].Client(), "OK", "STRONG", x[0], 1)
			awaitStep(w, admin.StepCopying, all[0])
			all[0].Kill()
			time.Sleep(time.Second)
			WantError(t, c, "LOADING", "GET", "k1")
			WantError(t, c, "LOADING", "FLUSHALL")
			WantError(t, c, "ERR database 1 is switching", "IMPORT", "BEGIN", 1)
			Do(t, all[1].Client(), "FLUSHDB")
			if st := Do(t, c, "STRONG", "STATUS").(string); !strings.Contains(st, all[0].Name+" cannot be reached") {
				t.Error(st)
			}
			Want(t, c, "OK", "STRONG", x[1], 1)
			Want(t, c, keys, "DBSIZE")
			keys--
			Want(t, c, keys, "GETDEL", fmt.Sprint("k", keys))
			all[0].Up()
			w.AwaitMode(1, x[2], all...)
			w.MakeStrong(1, all...)
			Want(t, c, keys, "DBSIZE")
		}
		w.MakeMerging(1, all...)
		Want(t, c, keys, "DBSIZE")
	})
}

func TestOperatorsWhoContradictEachOtherLoseNothing(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		load := StartTickets(t, 1, n1, n2, n3)
		var operators sync.WaitGroup
		for _, c := range Clients(n1, n2, n3) {
			operators.Go(func() {
				for range 10 {
					c.Do(Background, "STRONG", []string{"ON", "OFF"}[Random()>>32%2], 1) // it may be refused
					time.Sleep(time.Duration(Random()>>32%400) * time.Millisecond)
				}
			})
		}
		operators.Wait()
		w.MakeStrong(1, n1, n2, n3)
		load.End(n1)
	})
}

func TestConflictingValuesNeedConfirmationAndCollapse(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(WriteAlone)
		w.Diverge(t, n1, n2, n3, "SET a left; HSET h f left; SADD s x", "SET a right; HSET h f right; SADD s y", 1)
		w.Together(10*time.Second, n1, n2, n3)
		c := n1.Client(Database(1))
		WantError(t, c, "ERR database 1 has 2 keys with conflicting values", "STRONG", "ON", 1)
		if p := w.MakeStrong(1, n1, n2, n3).Switch; p.Copied != 3 || p.Collapsed != 2 {
			t.Errorf("the switch has ended with %+v", p)
		}
		w.MakeMerging(1, n1, n2, n3)
		Want(t, c, "right", "GET", "a")
		Want(t, c, "right", "HGET", "h", "f")
		Want(t, c, 2, "SCARD", "s")
		Want(t, c, 1, "SIBLINGS", "a")
	})
}

func TestASwitchIsRefusedUnlessItCanFinish(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(AtLevel2)
		WantError(t, n1.Client(), "ERR strong databases need feature level 3", "STRONG", "ON", 1)
		for _, m := range []*Machine{n1, n2, n3} {
			m.Stop()
			m.Opts.FeatureLevel = 0
			m.Up()
		}
		w.AwaitLevel(ring.LatestLevel, n1)
		c := n1.Client()
		WantError(t, c, "ERR database 0 keeps the mode", "STRONG", "ON", 0)
		WantError(t, c, `ERR "16" is not a database`, "STRONG", "ON", 16)
		WantError(t, c, "ERR database 1 is merging", "STRONG", "RECOVER", 1)
		Want(t, c, "OK", "IMPORT", "BEGIN", 2)
		WantError(t, c, "ERR database 2 is being imported", "STRONG", "ON", 2)
		n3.Kill()
		WantError(t, c, "ERR database 1 cannot be switched while n3 cannot be reached", "STRONG", "ON", 1)
		Want(t, c, "all databases are merging\n", "STRONG", "STATUS")
	})
}

func TestMergingKeysOnARestoredDiskDoNotReappear(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := n1.Client(Database(1))
		RunAll(t, c, "SET deleted v; SET changed old; SADD set a b")
		time.Sleep(time.Second)
		old := n3.Snapshot()
		w.MakeStrong(1, n1, n2, n3)
		RunAll(t, c, "DEL deleted; SET changed new; SREM set a")
		for _, switchMode := range []func(int, ...*Machine) admin.DatabaseStatus{w.MakeStrong, w.MakeMerging} {
			switchMode(1, n1, n2, n3)
			n3.RestoreFrom(old)
			w.AwaitSettled(n1)
			c := n3.Client(Database(1))
			Want(t, c, []any{nil, "new"}, "MGET", "deleted", "changed")
			Want(t, c, []any{"b"}, "SMEMBERS", "set")
		}
	})
}

func TestTheCopyOfASwitchEvictsNoKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.MaxMemory = 1 << 20 })
		for _, m := range []*Machine{n1, n2, n3} {
			Do(t, m.Client(), "CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
		}
		other, switched := n1.Client(), n1.Client(Database(1))
		for i := range 50 {
			Do(t, other, "SET", i, strings.Repeat("x", 4<<10))
			Do(t, switched, "SET", i, strings.Repeat("x", 12<<10))
		}
		w.MakeStrong(1, n1, n2, n3)
		time.Sleep(5 * time.Second)
		w.MakeMerging(1, n1, n2, n3)
		time.Sleep(5 * time.Second)
		Want(t, other, 50, "DBSIZE")
		Want(t, switched, 50, "DBSIZE")
	})
}

func TestASwitchIgnoresMaxmemoryAndPublishesNoEvents(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", func(o *node.Options) { o.MaxMemory = 1 << 20 }).Up()
		c := n1.Client(Database(1))
		Do(t, c, "SET", "large", strings.Repeat("x", 700<<10))
		Do(t, c, "CONFIG", "SET", "notify-keyspace-events", "KA")
		events := c.PSubscribe(Background, "__keyspace@1__:*")
		defer events.Close()
		popped := make(chan any)
		go func() { popped <- c.BLPop(Background, 0, "queue").String() }()
		Do(t, c, "CONFIG", "SET", "maxmemory", "100kb")
		w.MakeStrong(1, n1)
		w.MakeMerging(1, n1)
		Do(t, c, "CONFIG", "SET", "maxmemory", "1mb")
		Want(t, c, 700<<10, "STRLEN", "large")
		Do(t, c, "RPUSH", "queue", "job")
		if m, err := events.ReceiveMessage(Background); err != nil || m.Payload != "rpush" {
			t.Errorf("the first event is %v, and the error %v", m, err)
		}
		if got := fmt.Sprint(<-popped); !strings.Contains(got, "job") && !strings.Contains(got, "LOADING") {
			t.Errorf("the blocked client gets %s", got)
		}
	})
}
