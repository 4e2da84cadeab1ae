package sites

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// overtaken is a value whose copy crosses between sites after the commands that follow its write.
var overtaken = strings.Repeat("v", 600<<10)

// lengthAfter returns the length of a string, as a transaction reads it after another command.
func lengthAfter(t *testing.T, c *redis.Client, key string, first ...any) int64 {
	t.Helper()
	tx := c.TxPipeline()
	tx.Do(Background, first...)
	length := tx.StrLen(Background, key)
	if _, err := tx.Exec(Background); err != nil {
		t.Fatal(err)
	}
	return length.Val()
}

// Each of these commands reads a key in the home site, although the writes of that key are local.
func TestAReadAtHomeFollowsTheWritesOfItsSite(t *testing.T) {
	type read func(t *testing.T, c *redis.Client, key string) (length int64)
	script := func(source string, declaresHomeKey bool) read {
		return func(t *testing.T, c *redis.Client, key string) int64 {
			keys := []string{key}
			if declaresHomeKey {
				keys = append(keys, "home:"+key)
			}
			length, err := c.EvalRO(Background, source+" return redis.call('STRLEN', KEYS[1])", keys).Int64()
			if err != nil {
				t.Fatal(err)
			}
			return length
		}
	}
	toOtherSlot := func(command string) read {
		return func(t *testing.T, c *redis.Client, key string) int64 {
			Want(t, c, 1, command, key, "{other}"+key)
			return c.StrLen(Background, "{other}"+key).Val()
		}
	}
	cases := []struct {
		name string
		read read
	}{
		{"a transaction that writes another slot", func(t *testing.T, c *redis.Client, key string) int64 {
			return lengthAfter(t, c, key, "APPEND", "other", "x")
		}},
		{"a transaction that reads a home key of another slot", func(t *testing.T, c *redis.Client, key string) int64 {
			return lengthAfter(t, c, key, "EXISTS", "home:other")
		}},
		{"a transaction that reads a home key of its slot", func(t *testing.T, c *redis.Client, key string) int64 {
			return lengthAfter(t, c, key, "EXISTS", "home:"+key)
		}},
		{"a script that declares a home key", script("", true)},
		{"a script that computes a home key", script("redis.call('GET', 'home:' .. KEYS[1])", false)},
		{"RENAMENX", toOtherSlot("RENAMENX")},
		{"COPY", toOtherSlot("COPY")},
		{"MOVE", func(t *testing.T, c *redis.Client, key string) int64 {
			Want(t, c, 1, "MOVE", key, 2)
			conn := c.Conn()
			defer conn.Close()
			defer conn.Select(Background, 0)
			conn.Select(Background, 2)
			return conn.StrLen(Background, key).Val()
		}},
	}
	InTwoSites(t, func(t *testing.T, x *WAN) {
		us := x.ClientsIn("us")
		Want(t, us[0], "OK", "SITE", "RULE", "home:", "home")
		time.Sleep(time.Second)
		limitLink(x, 2<<20) // so that a copy outlasts the round trip for locks
		for i, test := range cases {
			for node, c := range us {
				key := fmt.Sprintf("{%d}%d", i, node)
				Want(t, c, "OK", "SET", key, "old")
				time.Sleep(2 * x.RoundTrip)
				Want(t, c, "OK", "SET", key, overtaken)
				if got := test.read(t, c, key); got != int64(len(overtaken)) {
					t.Errorf("%s, at node %d, sees %d bytes of %d", test.name, node, got, len(overtaken))
				}
			}
		}
	})
}

func TestASiteKeepsWhatItHasReadAtHome(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		Want(t, us[0], "OK", "SITE", "RULE", "home:", "home")
		time.Sleep(time.Second)
		for node, c := range us {
			key := fmt.Sprint("{k}", node)
			Want(t, eu[0], "OK", "SET", key, overtaken+overtaken)
			length := lengthAfter(t, c, key, "EXISTS", "home:"+key)
			if length == 0 {
				t.Fatal("the transaction has not run in the home site")
			}
			Want(t, c, length, "STRLEN", key)
		}
	})
}

// Such a site has no writes of its own to follow, so a read goes home directly.
func TestASiteWithoutReplicasReadsAHomeKeyTogetherWithAnother(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		join(x, "tie", 1)
		eu, tie := x.All[0].Client(Patient), x.All[6].Client()
		Want(t, eu, "OK", "SITE", "ADD", "tie", "REPLICAS", 0)
		Want(t, eu, "OK", "SITE", "RULE", "home:", "home")
		time.Sleep(time.Second)
		for i := range 10 {
			key := fmt.Sprintf("{%d}", i)
			Want(t, tie, "OK", "SET", key, overtaken)
			if got := lengthAfter(t, tie, key, "EXISTS", "home:"+key); got != int64(len(overtaken)) {
				t.Errorf("the transaction sees %d bytes of %d", got, len(overtaken))
			}
		}
	})
}

// The links do not all return at once, so a command may reach its coordinator in the home site through another owner.
func TestHomeCommandsFollowTheWritesOfACutWhileTheLinksReturn(t *testing.T) {
	const queues, jobs = 12, 400
	InTwoSites(t, func(t *testing.T, x *WAN) {
		c := x.Sites["us"][0].Client(Patient)
		x.CutOff("us")
		time.Sleep(6 * time.Second)
		for q := range queues {
			push := append([]any{"RPUSH", q}, slices.Repeat([]any{strings.Repeat("j", 1000)}, jobs)...)
			Want(t, c, jobs, push...)
		}
		x.Net.HealAll()
		for _, a := range x.Sites["eu"][1:] {
			for _, b := range x.Sites["us"] {
				x.Net.CutBoth(a.IP, b.IP)
			}
		}
		var workers sync.WaitGroup
		for q := range queues {
			workers.Go(func() { popAtHome(t, c, strconv.Itoa(q), jobs) })
		}
		workers.Wait()
	})
}

// The backlog before the flush keeps it from crossing as soon as the link is back.
func TestHomeCommandsFollowTheFlushOfACut(t *testing.T) {
	const queues, backlog = 12, 400
	InTwoSites(t, func(t *testing.T, x *WAN) {
		c := x.Sites["us"][0].Client(Patient)
		for q := range queues {
			Want(t, c, 5, "RPUSH", q, "a", "b", "c", "d", "e")
		}
		time.Sleep(time.Second)
		x.CutOff("us")
		time.Sleep(6 * time.Second)
		for q := range queues {
			for i := range backlog {
				Do(t, c, "SET", fmt.Sprintf("{%d}%d", q, i), i)
			}
		}
		Want(t, c, "OK", "FLUSHALL")
		x.Net.HealAll()
		var workers sync.WaitGroup
		for q := range queues {
			workers.Go(func() {
				if length, err := lengthAtHome(c, strconv.Itoa(q)); length != 0 || err != nil {
					t.Errorf("list %d has %d elements: %v", q, length, err)
				}
			})
		}
		workers.Wait()
	})
}

// lengthAtHome returns the length that a script finds as soon as it can run.
func lengthAtHome(c *redis.Client, key string) (int64, error) {
	for limit := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		length, err := c.Eval(Background, "return redis.call('LLEN', KEYS[1])", []string{key}).Int64()
		refused := redis.HasErrorPrefix(err, "NOREPLICAS") || redis.HasErrorPrefix(err, "TRYAGAIN")
		if !refused || time.Now().After(limit) {
			return length, err
		}
	}
}

// popAtHome pops a few elements with a script as soon as it can, and checks the length that it and the next read find.
func popAtHome(t *testing.T, c *redis.Client, key string, length int64) {
	const script = "redis.call('LPOP', KEYS[1]) return redis.call('LLEN', KEYS[1])"
	limit := time.Now().Add(30 * time.Second)
	for last := length - 3; length > last; time.Sleep(20 * time.Millisecond) {
		left, err := c.Eval(Background, script, []string{key}).Int64()
		refused := redis.HasErrorPrefix(err, "NOREPLICAS") || redis.HasErrorPrefix(err, "TRYAGAIN")
		if refused && time.Now().Before(limit) {
			continue
		}
		length--
		if read := c.LLen(Background, key).Val(); left != length || read != length {
			t.Errorf("list %s: the script leaves %d (%v), and LLEN finds %d; want %d", key, left, err, read, length)
			return
		}
	}
}

// The network's buffers hold seconds of traffic from the home site, as they may after a cut. A pipeline on one key goes
// home as a whole, and so does its SET.
func TestASiteReadsItsHomeWritesBehindLongQueues(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(80*time.Millisecond, TwoSites)
		limitLink(x, 100<<10)
		delayFrom(x, "eu", 3500*time.Millisecond)
		var clients sync.WaitGroup
		end := time.Now().Add(25 * time.Second)
		for _, site := range []string{"eu", "us"} {
			clients.Go(func() { writeBulk(t, x.Sites[site][0].Client(Patient), site, end) })
		}
		time.Sleep(15 * time.Second)
		var replaced atomic.Int32
		for i := range 12 {
			c := x.Sites["us"][i%3].Client(Patient)
			clients.Go(func() {
				if replaceAtHome(t, c, fmt.Sprint("small", i)) {
					replaced.Add(1)
				}
			})
		}
		clients.Wait()
		if replaced.Load() < 6 {
			t.Errorf("only %d of 12 pipelines have succeeded", replaced.Load())
		}
	})
}

func writeBulk(t *testing.T, c *redis.Client, prefix string, end time.Time) {
	for i := 0; time.Now().Before(end); i++ {
		if err := c.Set(Background, fmt.Sprint(prefix, i), RandomValue(16<<10), 0).Err(); err != nil {
			t.Error(err)
		}
		time.Sleep(15 * time.Millisecond)
	}
}

// replaceAtHome reports whether a pipeline of GETDEL and SET has succeeded, and then checks the replies.
func replaceAtHome(t *testing.T, c *redis.Client, key string) bool {
	c.Set(Background, key, "old", 0)
	pipe := c.Pipeline()
	taken := pipe.GetDel(Background, key)
	pipe.Set(Background, key, "new", 0)
	if _, err := pipe.Exec(Background); err != nil {
		t.Logf("%s: %v", key, err)
		return false
	}
	if read := c.Get(Background, key).Val(); taken.Val() != "old" || read != "new" {
		t.Errorf("%s: GETDEL returns %q, and GET then %q", key, taken.Val(), read)
	}
	return true
}
