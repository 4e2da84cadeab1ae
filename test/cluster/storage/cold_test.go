package storage

import (
	"bytes"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// slowReads delays the background reads of a machine's sorted tables by a millisecond, and can hold them. A read under
// the node's lock is only counted, because waiting there would stop virtual time.
type slowReads struct {
	underLock atomic.Int64
	held      atomic.Pointer[chan struct{}]
}

func (s *slowReads) wrap(disk vfs.FS) vfs.FS {
	return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileReadAt || !strings.HasSuffix(op.Path, ".sst") {
			return nil
		}
		switch stack := debug.Stack(); {
		case bytes.Contains(stack, []byte("executor.(*Executor)")):
			s.underLock.Add(1)
		case bytes.Contains(stack, []byte("engine.(*readPool)")):
			if held := s.held.Load(); held != nil {
				<-*held
			}
			time.Sleep(time.Millisecond)
		}
		return nil
	}))
}

// hold blocks the background reads until release is called.
func (s *slowReads) hold(t *testing.T) (release func()) {
	held := make(chan struct{})
	s.held.Store(&held)
	release = sync.OnceFunc(func() { close(held) })
	t.Cleanup(release)
	return release
}

// coldNodes is a cluster whose keys coldKey(0) to coldKey(coldKeys-1) are on disk only, each in a block of its own.
type coldNodes struct {
	t        *testing.T
	machines []*Machine
	disks    []*slowReads
	blocking []int64 // each node's count at resetCounts
	used     int
	deleted  int
}

const coldKeys = 200

// chainKeys is the number of further cold keys, of which each but the last holds the name of the next.
const chainKeys = 35

func coldKey(i int) string { return fmt.Sprint("{cold}", i) }

func coldValue(key string) string { return key + strings.Repeat(".", 4<<10) }

func newColdNodes(w *World, nodes int) *coldNodes {
	x := &coldNodes{t: w.T}
	names := []string{"n1", "n2", "n3"}[:nodes]
	for _, name := range names {
		m := w.Machine(name, func(o *node.Options) { o.MemoryBytes = 4 << 20 })
		if nodes > 1 {
			Bootstrapping(names...)(&m.Opts)
		}
		disk := &slowReads{}
		m.WrapDisk = disk.wrap
		x.machines, x.disks = append(x.machines, m), append(x.disks, disk)
		if err := m.Start(); err != nil {
			w.T.Fatal(err)
		}
	}
	for _, m := range x.machines {
		m.Ready(20 * time.Second)
	}
	w.Together(5*time.Second, x.machines...)
	c := x.machines[0].Client()
	AddElements(w.T, x.machines[0], "HSET", "{cold}hash", HashField)
	for i := range coldKeys {
		Do(w.T, c, "SET", coldKey(i), coldValue(coldKey(i)))
	}
	AddElements(w.T, x.machines[0], "HSET", "{cold}scripted", HashField)
	AddElements(w.T, x.machines[0], "HSET", "{cold}whole", HashField)
	for i := range chainKeys - 1 {
		Do(w.T, c, "SET", fmt.Sprint("{cold}chain", i), coldValue(fmt.Sprint("{cold}chain", i+1)))
	}
	Do(w.T, c, "SET", fmt.Sprint("{cold}chain", chainKeys-1), coldValue(""))
	// Fill the log until a checkpoint has the keys, displace them from memory, and then make room again.
	filler := strings.Repeat("f", 32<<10)
	for range 450 {
		Do(w.T, c, "SET", "filler0", filler)
	}
	for _, value := range []string{filler, filler, "small"} {
		for i := range 160 {
			Do(w.T, c, "SET", fmt.Sprint("filler", i), value)
		}
	}
	Do(w.T, c, "SET", "{cold}hot", 0)
	time.Sleep(5 * time.Second)
	x.resetCounts()
	return x
}

// resetCounts makes checkNothingBlocked ignore the reads so far.
func (x *coldNodes) resetCounts() {
	x.blocking = nil
	for i, m := range x.machines {
		x.disks[i].underLock.Store(0)
		x.blocking = append(x.blocking, m.Status().BlockingReads)
	}
}

// key returns a key that is still cold.
func (x *coldNodes) key() string {
	x.used++
	return coldKey(x.used - 1)
}

// checkNothingBlocked fails if a node has read a table under its lock.
func (x *coldNodes) checkNothingBlocked(what string) {
	x.t.Helper()
	for i, m := range x.machines {
		if seen, counted := x.disks[i].underLock.Load(), m.Status().BlockingReads-x.blocking[i]; seen+counted > 0 {
			x.t.Fatalf("%s: %s read %d blocks under its lock, and counts %d reads", what, m.Name, seen, counted)
		}
	}
}

// whileHeld runs a request with all disks held. It must wait, while a hot key of the same slot is read and written
// through every node.
func (x *coldNodes) whileHeld(what string, request func() (got any, err error), answer any) {
	x.t.Helper()
	var releases []func()
	for _, disk := range x.disks {
		releases = append(releases, disk.hold(x.t))
	}
	done := make(chan string, 1)
	go func() { done <- fmt.Sprint(request()) }()
	time.Sleep(5 * time.Millisecond)
	for _, c := range Clients(x.machines...) {
		Want(x.t, c, "OK", "SET", "{cold}hot", what)
		Want(x.t, c, what, "GET", "{cold}hot")
	}
	if len(done) > 0 {
		x.t.Fatalf("%s did not wait for the disk: %.80s", what, <-done)
	}
	for _, release := range releases {
		release()
	}
	if got := <-done; got != fmt.Sprint(answer, nil) {
		x.t.Fatalf("%s answers %.80s", what, got)
	}
	time.Sleep(50 * time.Millisecond) // the last replica stores it
	x.checkNothingBlocked(what)
}

func (x *coldNodes) command(c *redis.Client, answer any, args ...any) {
	x.t.Helper()
	x.whileHeld(fmt.Sprintf("%v", args), func() (any, error) { return c.Do(Background, args...).Result() }, answer)
}

func (x *coldNodes) checkCommands(c *redis.Client) {
	key := x.key()
	x.command(c, coldValue(key), "GET", key)
	x.command(c, "OK", "SET", x.key(), "blind")
	a, b := x.key(), x.key()
	x.command(c, []any{coldValue(a), nil, coldValue(b)}, "MGET", a, a+"absent", b)
	a, b = x.key(), x.key()
	x.command(c, len(coldValue(a)+coldValue(b)), "EVAL",
		"return redis.call('STRLEN', KEYS[1]) + redis.call('STRLEN', KEYS[2])", 2, a, b)
	for _, pipeline := range []redis.Pipeliner{c.TxPipeline(), c.Pipeline()} {
		a, b = x.key(), x.key()
		x.deleted++
		x.whileHeld("several commands", func() (any, error) {
			pipeline.Set(Background, a, "first", 0)
			pipeline.Del(Background, b)
			pipeline.Append(Background, a, " second")
			got := pipeline.Get(Background, a)
			_, err := pipeline.Exec(Background)
			return got.Val(), err
		}, "first second")
	}
	Want(x.t, c, "OK", "SET", key+"absent", "created")
	Want(x.t, c, "created", "GET", key+"absent")
	time.Sleep(50 * time.Millisecond)
	x.checkNothingBlocked("a SET of an absent key")
}

// checkPages reads and writes fields that are on different pages of a hash.
func (x *coldNodes) checkPages(c *redis.Client) {
	x.command(c, Opaque(1), "HGET", "{cold}hash", "f1")
	x.command(c, Opaque(2000), "HGET", "{cold}hash", "f2000")
	x.command(c, 0, "HSET", "{cold}hash", "f500", "new")
	x.whileHeld("HDEL in a transaction", func() (any, error) {
		tx := c.TxPipeline()
		tx.Set(Background, "{cold}hot", "deleting", 0)
		deleted := tx.HDel(Background, "{cold}hash", "f900")
		_, err := tx.Exec(Background)
		return deleted.Val(), err
	}, 1)
	Want(x.t, c, "new", "HGET", "{cold}hash", "f500")
}

// checkScripts runs scripts on keys that they do not declare, and on pages.
func (x *coldNodes) checkScripts(c *redis.Client) {
	key := x.key()
	x.command(c, coldValue(key), "EVAL_RO", "return redis.call('GET', ARGV[1])", 1, "{cold}hot", key)
	key = x.key()
	x.command(c, len(coldValue(key))+1, "EVAL",
		"redis.call('INCR', ARGV[1] .. 'runs'); return redis.pcall('APPEND', ARGV[1], '!')", 1, "{cold}hot", key)
	Want(x.t, c, "1", "GET", key+"runs")

	// More keys than a request may wait for one by one.
	args, size := []any{"EVAL", `local n = 0
		for _, key in ipairs(ARGV) do n = n + redis.call('STRLEN', key) end
		return n`, 1, "{cold}hot"}, 0
	for range 40 {
		key = x.key()
		args, size = append(args, key), size+len(coldValue(key))
	}
	x.command(c, size, args...)

	x.command(c, Opaque(1), "EVAL", "return redis.call('HGET', KEYS[1], 'f1')", 1, "{cold}scripted")
	x.command(c, 0, "EVAL", "return redis.pcall('HSET', KEYS[1], 'f1500', 'new')", 1, "{cold}scripted")
	Want(x.t, c, "new", "HGET", "{cold}scripted", "f1500")
	x.command(c, Do(x.t, c, "HLEN", "{cold}scripted"), "EVAL", "return #redis.call('HVALS', KEYS[1])", 1, "{cold}whole")

	// A long script reads its rows outside the lock too.
	key = x.key()
	Want(x.t, c, coldValue(key), "EVAL",
		"for i = 1, 4e6 do end; return redis.call('GET', ARGV[1])", 1, "{cold}hot", key)
	x.checkNothingBlocked("a long script")

	// The first miss after a pause.
	time.Sleep(11 * time.Second)
	x.command(c, Opaque(700), "HGET", "{cold}scripted", "f700")
}

// checkQueue has more workers take a cold job each than a request may wait for.
func (x *coldNodes) checkQueue(c *redis.Client) {
	const workers = 40
	size := 0
	for range workers {
		key := x.key()
		Do(x.t, c, "RPUSH", "{cold}queue", key)
		size += len(coldValue(key))
	}
	x.whileHeld("workers of a queue", func() (any, error) {
		var taken atomic.Int64
		var all errgroup.Group
		for range workers {
			all.Go(func() error {
				n, err := c.Eval(Background, "return redis.call('STRLEN', redis.call('LPOP', KEYS[1]))",
					[]string{"{cold}queue"}).Int64()
				taken.Add(n)
				return err
			})
		}
		err := all.Wait()
		return taken.Load(), err
	}, size)
}

func (x *coldNodes) checkOverlap(c *redis.Client) {
	args := []any{"MGET"}
	for range 64 {
		args = append(args, x.key())
	}
	began := time.Now()
	Do(x.t, c, args...)
	if took := time.Since(began); took > 20*time.Millisecond {
		x.t.Errorf("64 reads of 1 ms took %v of virtual time", took)
	}
}

func (x *coldNodes) checkListing(c *redis.Client) {
	for range 10 {
		if err := c.RandomKey(Background).Err(); err != nil {
			x.t.Fatal(err)
		}
	}
	x.checkNothingBlocked("RANDOMKEY")
	x.whileHeld("KEYS", func() (any, error) {
		keys, err := c.Keys(Background, "{cold}*[0-9]").Result()
		return len(keys), err
	}, coldKeys+chainKeys-x.deleted)
}

func TestColdKeysDoNotStopOneNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := newColdNodes(w, 1)
		n1, disk := x.machines[0], x.disks[0]
		c := n1.Client(func(o *redis.Options) { o.ReadTimeout = time.Minute })
		x.checkCommands(c)
		x.checkPages(c)
		x.checkScripts(c)
		x.checkQueue(n1.Client(ManyConnections))
		x.checkOverlap(c)

		key, release := x.key(), disk.hold(t)
		WantError(t, c, "TRYAGAIN the node's disk is too slow", "SET", key, "late")
		release()
		Want(t, c, coldValue(key), "GET", key)

		// A script that finds each key in the previous one waits 32 times, and reads the other keys under the lock.
		Want(t, c, chainKeys, "EVAL", `local n, key = 0, '{cold}chain0'
			while key do n, key = n + 1, string.match(redis.call('GET', key), '^[^.]+') end
			return n`, 1, "{cold}hot")
		if got := InfoField(t, c, "stats", "disk_reads_blocking"); got != fmt.Sprint(x.blocking[0]+chainKeys-32) {
			t.Errorf("disk_reads_blocking went from %d to %s", x.blocking[0], got)
		}
		x.resetCounts()
		x.checkListing(c)

		// A node that stops finishes the batches that wait for the disk.
		time.AfterFunc(100*time.Millisecond, disk.hold(t))
		done := make(chan error)
		go func() { done <- c.Set(Background, x.key(), "last", 0).Err() }()
		time.Sleep(5 * time.Millisecond)
		n1.Stop()
		if err := <-done; err != nil {
			t.Errorf("a SET during the stop: %v", err)
		}
	})
}

func TestColdKeysDoNotStopThreeNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := newColdNodes(w, 3)
		for _, c := range Clients(x.machines...) {
			x.checkCommands(c)
		}
		x.checkPages(x.machines[1].Client())
		x.checkScripts(x.machines[2].Client())
		x.checkQueue(x.machines[0].Client(ManyConnections))
		x.checkOverlap(x.machines[0].Client())
		for i := range x.machines {
			x.checkSlowReplica(i)
		}
		x.checkListing(x.machines[0].Client())
	})
}

// checkSlowReplica holds one disk. Unless that node coordinates, it must keep the copies of cold keys in order, serve
// other keys meanwhile, and have the last values when its disk answers.
func (x *coldNodes) checkSlowReplica(slow int) {
	t, m := x.t, x.machines[slow]
	c, local := x.machines[(slow+1)%3].Client(), m.Client()
	//lint:ignore SA1019 CLUSTER SLOTS lists the owners of a slot in order
	slots, err := c.ClusterSlots(Background).Result()
	if err != nil {
		t.Fatal(err)
	}
	slot := int(c.ClusterKeySlot(Background, "{cold}").Val())
	for _, s := range slots {
		if s.Start <= slot && slot <= s.End && s.Nodes[0].Addr == ClientAddr(m.Name) {
			return
		}
	}
	conn := local.Conn()
	defer conn.Close()
	if err := conn.ReadOnly(Background).Err(); err != nil {
		t.Fatal(err)
	}
	cold, warm := x.key(), x.key()
	Want(t, c, "OK", "SET", warm, "before")
	time.Sleep(50 * time.Millisecond)

	release := x.disks[slow].hold(t)
	Want(t, c, "OK", "EVAL",
		"redis.call('SET', KEYS[1], 'one'); return redis.call('SET', KEYS[2], 'one')", 2, cold, warm)
	Want(t, c, 6, "APPEND", warm, "two")
	Want(t, c, "OK", "SET", "{cold}hot", "passes")
	time.Sleep(20 * time.Millisecond)
	Want(t, conn, "passes", "GET", "{cold}hot")
	Want(t, conn, "before", "GET", warm) // no part of the transaction shows
	release()
	time.Sleep(20 * time.Millisecond)
	Want(t, conn, "one", "GET", cold)
	Want(t, conn, "onetwo", "GET", warm)
	x.checkNothingBlocked("a slow replica")
}
