package sites

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// locally runs a command that must have an answer, without waiting for another site.
func locally(x *WAN, c *redis.Client, answer any, args ...any) {
	x.T.Helper()
	began := time.Now()
	Want(x.T, c, answer, args...)
	if d := time.Since(began); d >= x.RoundTrip/2 {
		x.T.Fatalf("%v takes %v", args, d)
	}
}

// awaitCut waits until all running nodes have noticed that a site of three is cut off.
func awaitCut(x *WAN) {
	x.T.Helper()
	x.Eventually(20*time.Second, "the cut is noticed", func() string {
		for _, m := range x.All {
			if m.Life != nil && m.Status().Live > len(x.All)-3 {
				return m.Name + " reaches the other side"
			}
		}
		return ""
	})
	time.Sleep(2 * time.Second)
}

// transact runs commands between MULTI and EXEC, and returns the reply to EXEC.
func transact(l Line, commands ...string) string {
	l.T.Helper()
	l.Want("MULTI", "+")
	for _, command := range commands {
		l.Want(command, "+")
	}
	return l.Ask("EXEC").String()
}

// keepWriting writes other keys in all sites until stop is called.
func keepWriting(x *WAN) (stop func()) {
	var stopped atomic.Bool
	var all sync.WaitGroup
	for name, machines := range x.Sites {
		c := machines[0].Client()
		all.Go(func() {
			for i := 0; !stopped.Load(); i++ {
				c.Set(Background, fmt.Sprint("{new", i%8, "}", name, i%5), i, 0)
				time.Sleep(x.RoundTrip / 8)
			}
		})
	}
	return func() {
		stopped.Store(true)
		all.Wait()
	}
}

// createIfAbsent sets keys in one transaction if the first is missing.
func createIfAbsent(c *redis.Client, keys ...string) (created bool, err error) {
	err = c.Watch(Background, func(tx *redis.Tx) error {
		if n, err := tx.Exists(Background, keys[0]).Result(); err != nil || n > 0 {
			return err
		}
		_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
			for _, key := range keys {
				p.Incr(Background, key)
			}
			return nil
		})
		created = err == nil
		return err
	}, keys...)
	return created, err
}

func TestAMissingKeyIsCreatedOnceAcrossSites(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		defer keepWriting(x)()
		us := x.ClientsIn("us")
		for i := range 12 {
			keys := []string{fmt.Sprint("{new", i%8, "}alone", i), fmt.Sprint("second", i)}[:1+i%2]
			if created, err := createIfAbsent(us[i%3], keys...); !created {
				t.Fatalf("%v are not created without a rival: %v", keys, err)
			}
		}
		for i := range 6 {
			keys := []string{fmt.Sprint("{new", i, "}raced"), fmt.Sprint("third", i)}[:1+i%2]
			var winners atomic.Int32
			atEachNode(x, func(c *redis.Client) {
				if c.Options().Addr <= ClientAddr("n3") { // or the home site would always be first
					time.Sleep(time.Duration(i) * x.RoundTrip / 2)
				}
				if created, err := createIfAbsent(c, keys...); created {
					winners.Add(1)
				} else if err != nil && err != redis.TxFailedErr {
					t.Error(err)
				}
			})
			if n := winners.Load(); n != 1 {
				t.Fatalf("%v have %d creators", keys, n)
			}
		}
	})
}

func TestWatchSeesAKeyComeAndGoInAnySite(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		watcher := x.Sites["us"][0].Line()
		for _, site := range TwoSites {
			for _, pause := range []time.Duration{0, time.Minute} { // after which the row is collected
				key, c := fmt.Sprint(site, pause), x.ClientsIn(site)[1]
				watcher.Want("WATCH "+key, "+")
				Do(t, c, "SET", key, 1)
				Do(t, c, "DEL", key)
				time.Sleep(pause)
				transact(watcher, "SET "+key+" 2")
				Want(t, c, 0, "EXISTS", key)
				watcher.Want("EXISTS "+key, ":0")
			}
		}
	})
}

func TestCommandsOverSeveralSlotsRunInOneSite(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		const jobs = 18
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		for i := range jobs {
			Do(t, us[i%3], "RPUSH", "waiting", i)
		}
		time.Sleep(x.RoundTrip)
		var claimed atomic.Int32
		atEachNode(x, func(c *redis.Client) {
			for i := range jobs / len(x.All) {
				if err := c.LMove(Background, "waiting", "active", "LEFT", "RIGHT").Err(); err != nil {
					t.Error(err)
				}
				if ok, err := c.MSetNX(Background, fmt.Sprint("a", i), 1, fmt.Sprint("b", i), 1).Result(); err != nil {
					t.Error(err)
				} else if ok {
					claimed.Add(1)
				}
			}
		})
		time.Sleep(x.RoundTrip)
		Want(t, us[0], jobs, "LLEN", "active")
		Want(t, eu[0], 0, "LLEN", "waiting")
		if n := int(claimed.Load()); n != jobs/len(x.All) {
			t.Fatalf("MSETNX has %d winners", n)
		}

		l := x.Sites["us"][1].Line()
		checkLocal := func() {
			t.Helper()
			began := time.Now()
			l.Want("WATCH missing", "+")
			l.Want("UNWATCH", "+")
			if got := transact(l, "SET from 1", "INCRBY other 0", "RENAME from to"); got != "*[+OK :0 +OK]" {
				t.Fatal(got)
			}
			if d := time.Since(began); d >= x.RoundTrip/2 {
				t.Fatalf("local commands over several slots take %v", d)
			}
		}
		checkLocal()
		Want(t, us[0], 1, "RENAMENX", "to", "renamed")
		Want(t, us[1], 1, "MOVE", "renamed", 3)
		Want(t, us[2], 0, "EXISTS", "to", "renamed")

		x.CutOff("us")
		checkLocal()
		awaitCut(x)
		const refusal = "NOREPLICAS this command runs in the home site eu"
		WantError(t, us[0], refusal, "MSETNX", "c", 1, "d", 1)
		WantError(t, us[0], refusal, "RENAMENX", "to", "c")
		for watched, commands := range map[string][]string{
			"missing": {"SET c 1"}, "to": {"SET c 1", "SET d 1"}, "": {"SET c 1", "RENAME to e", "SET d 1 NX"},
		} {
			if watched != "" {
				l.Want("WATCH "+watched, "+")
			}
			if got := transact(l, commands...); !strings.Contains(got, refusal) {
				t.Fatalf("%v answers %s", commands, got)
			}
		}
		Want(t, us[0], 0, "EXISTS", "c", "d", "e")
		Do(t, us[0], "LMOVE", "active", "waiting", "LEFT", "RIGHT")
		Want(t, us[1], 1, "LLEN", "waiting")
	})
}

func TestWatchIgnoresTheRemovalOfAnExpiredCollectionInAnySite(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		for _, site := range TwoSites {
			c, watcher := x.ClientsIn(site)[0], x.Sites[site][0].Line()
			for wait := time.Second; wait < 12*time.Second; wait += time.Second {
				key := fmt.Sprint(site, wait.Seconds())
				Do(t, c, "SADD", key, "m")
				Do(t, c, "PEXPIRE", key, 50)
				time.Sleep(500 * time.Millisecond)
				watcher.Want("WATCH "+key, "+")
				time.Sleep(wait)
				transact(watcher, "SADD "+key+" new")
				watcher.Want("EXISTS "+key, ":1")
			}
		}
	})
}

// A new value carries the TTL version of its key's earlier one, but only on the owners that have not collected that
// yet. The sites can differ in this for as long as the key lives, and a client that retries would never commit.
func TestWatchIgnoresTheTTLOfAnEarlierValue(t *testing.T) {
	for name, create := range map[string]string{
		"stream":         "XADD {%d} * f v",
		"renamed stream": "RENAME {%d}old {%[1]d}",
		"hash":           "HSET {%d} f v",
		"string":         "SET {%d} v",
	} {
		t.Run(name, func(t *testing.T) {
			InTwoSites(t, func(t *testing.T, x *WAN) {
				const keys = 80
				l := x.Sites["us"][0].Line()
				for i := range keys {
					l.Want(fmt.Sprintf("XADD {%d}old 1-1 f v", i), "$")
				}
				for i := range keys {
					l.Want(fmt.Sprintf("HSET {%d} f v", i), ":1")
					l.Want(fmt.Sprintf("EXPIRE {%d} 600", i), ":1")
					l.Want(fmt.Sprintf("DEL {%d}", i), ":1")
				}
				for i := range keys { // some during garbage collection
					time.Sleep(100 * time.Millisecond)
					l.Want(fmt.Sprintf(create, i), "")
				}
				time.Sleep(time.Second)
				for i := range keys {
					l.Want(fmt.Sprintf("WATCH {%d}", i), "+")
					if got := transact(l, fmt.Sprintf("DEL {%d}", i)); got != "*[:1]" {
						t.Errorf("EXEC on key %d returns %s", i, got)
					}
				}
			})
		})
	}
}
