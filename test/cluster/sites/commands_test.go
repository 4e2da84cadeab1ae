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

// inSites runs a test with two sites 80 ms apart, and with three that are 250 ms apart. The home site is eu.
func inSites(t *testing.T, test func(t *testing.T, x *WAN), changes ...Change) {
	t.Run("two sites", func(t *testing.T) { InTwoSites(t, test, changes...) })
	t.Run("three sites", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) {
			test(t, w.ThreePerSite(250*time.Millisecond, ThreeSites, changes...))
		})
	})
}

// expensiveInSites is inSites for a test that has three sites only with -long.
func expensiveInSites(t *testing.T, test func(t *testing.T, x *WAN), changes ...Change) {
	if *Long {
		inSites(t, test, changes...)
		return
	}
	InTwoSites(t, test, changes...)
}

// took runs a command that must succeed, and returns how long that took.
func took(t *testing.T, c *redis.Client, args ...any) time.Duration {
	t.Helper()
	began := time.Now()
	Do(t, c, args...)
	return time.Since(began)
}

func TestOnlyHomeCommandsWaitForAnotherSite(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		checkLocal := func(i int) {
			for _, c := range []*redis.Client{eu[i%3], us[i%3]} {
				key := fmt.Sprint(i % 7)
				for _, args := range [][]any{
					{"SET", "s" + key, i}, {"GET", "s" + key}, {"INCR", "n" + key}, {"HSET", "h" + key, i, i},
					{"EXPIRE", "h" + key, 100}, {"RPUSH", "l" + key, i}, {"DEL", "s" + key},
				} {
					if d := took(t, c, args...); d > x.RoundTrip/4 {
						t.Fatalf("%v takes %v", args, d)
					}
				}
			}
		}
		for i := range 30 {
			checkLocal(i)
			for _, args := range [][]any{
				{"SET", fmt.Sprint("lock", i), 1, "NX"}, {"LPOP", fmt.Sprint("l", i%7)},
				{"EVAL", "return redis.call('incr', KEYS[1])", 1, "counted"},
			} {
				if d := took(t, us[i%3], args...); d < x.RoundTrip || d > x.RoundTrip*5/4 {
					t.Fatalf("%v takes %v outside the home site", args, d)
				}
			}
			if d := took(t, eu[i%3], "SET", fmt.Sprint("own", i), 1, "NX"); d > x.RoundTrip/4 {
				t.Fatalf("SET NX takes %v in the home site", d)
			}
		}
		Want(t, eu[0], "OK", "SITE", "RULE", "id:", "home")
		time.Sleep(2 * x.RoundTrip)
		x.CutOff("us")
		for i := range 60 {
			checkLocal(i)
			time.Sleep(50 * time.Millisecond)
		}
		WantError(t, us[0], `NOREPLICAS this command runs in the home site eu, which cannot be reached: see SITE `+
			`STATUS. To run it in each site next time, `+
			`with one winner per site: shoal site rule "lock:" local`, "SET", "lock:a", 1, "NX")
		WantError(t, us[0], "CLUSTERDOWN this command runs in the home site eu, which cannot be reached: see SITE "+
			"STATUS. A home rule sends it there", "GET", "id:a")
		Want(t, eu[0], "OK", "SET", "lock:a", 1, "NX")
		Do(t, us[0], "RPUSH", "queue", "job")
		Want(t, us[1], "job", "LPOP", "queue")
	})
}

// atEachNode calls f at once with a client of each node, and waits for all.
func atEachNode(x *WAN, f func(c *redis.Client)) {
	var all sync.WaitGroup
	for _, m := range x.All {
		c := m.Client()
		all.Go(func() { f(c) })
	}
	all.Wait()
}

func TestAllSitesHaveOneWinner(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		const locks, jobs = 100, 60
		var won [locks]atomic.Int32
		var popped [jobs]atomic.Int32
		for i := range jobs {
			Do(t, x.All[i%len(x.All)].Client(), "RPUSH", "jobs", i)
		}
		time.Sleep(x.RoundTrip)
		atEachNode(x, func(c *redis.Client) {
			for i := range locks {
				time.Sleep(time.Until(time.Now().Truncate(2 * x.RoundTrip).Add(2 * x.RoundTrip)))
				if ok, err := c.SetNX(Background, fmt.Sprint("lock", i), 1, 0).Result(); err != nil {
					t.Error(err)
				} else if ok {
					won[i].Add(1)
				}
				if job, err := c.LPop(Background, "jobs").Int(); err == nil {
					popped[job].Add(1)
				}
			}
		})
		for i := range won {
			if n := won[i].Load(); n != 1 {
				t.Errorf("lock %d has %d winners", i, n)
			}
		}
		for i := range popped {
			if n := popped[i].Load(); n != 1 {
				t.Errorf("job %d was popped %d times", i, n)
			}
		}
	})
}

func TestWatchLosesNoIncrementAcrossSites(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		const each = 3
		Do(t, x.All[0].Client(), "SET", "n", 0)
		time.Sleep(x.RoundTrip)
		atEachNode(x, func(c *redis.Client) {
			increment := func(tx *redis.Tx) error {
				n, _ := tx.Get(Background, "n").Int()
				_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
					return p.Set(Background, "n", n+1, 0).Err()
				})
				return err
			}
			for done := 0; done < each && !t.Failed(); {
				if err := c.Watch(Background, increment, "n"); err == nil {
					done++
				} else if err != redis.TxFailedErr {
					t.Error(err)
				}
			}
		})
		time.Sleep(x.RoundTrip)
		for _, m := range x.All {
			Want(t, m.Client(), each*len(x.All), "GET", "n")
		}
	})
}

// A large copy is overtaken by the command or the result that follows it.
func TestASiteSeesItsOwnCommandsInOrder(t *testing.T) {
	expensiveInSites(t, func(t *testing.T, x *WAN) {
		us := x.ClientsIn("us")
		next := func() *redis.Client { return us[Random()>>32%3] }
		for i, size := range []int{1, 1, 1, 1, 1, 1, 600 << 10, 2 << 20} {
			key, value := fmt.Sprint("k", i), strings.Repeat("v", size)
			Want(t, next(), 1, "RPUSH", key, value)
			if Do(t, next(), "LPOP", key) != value {
				t.Fatalf("LPOP misses a push of %d bytes", size)
			}
			Want(t, next(), "OK", "SET", key, value, "NX")
			Want(t, next(), size, "STRLEN", key)
			Want(t, next(), 1, "DEL", key)
			Want(t, next(), "OK", "SET", key, value, "NX")
			Want(t, next(), "OK", "SET", key, value+"w")
			Want(t, next(), size+2, "APPEND", key, "x")
			Want(t, next(), "wx", "GETRANGE", key, -2, -1)
		}
	})
}
