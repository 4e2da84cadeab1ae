package sites

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

const extendLock = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end
return 0`

// The holder is cut off from the home site. It must be told so, because the lock expires there.
func TestALockIsNotExtendedOutsideTheHomeSite(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		const ttl = 3 * time.Second
		holder, rival := x.ClientsIn("us")[0], x.ClientsIn("eu")[0]
		Want(t, holder, "OK", "SET", "lock", "us", "NX", "PX", ttl.Milliseconds())
		var heldUntil time.Time
		for i := range 100 {
			if i == 10 {
				x.CutOff("us")
			}
			sent := time.Now()
			if n, err := holder.Eval(Background, extendLock, []string{"lock"}, "us", ttl.Milliseconds()).Int(); n == 1 {
				heldUntil = sent.Add(ttl)
			} else if i < 10 {
				t.Fatalf("the lock is not extended: %v", err)
			}
			if rival.SetNX(Background, "lock", "eu", 0).Val() {
				if time.Now().Before(heldUntil) {
					t.Fatalf("the lock has two holders for %v", time.Until(heldUntil))
				}
				return
			}
			time.Sleep(100 * time.Millisecond)
		}
		t.Fatal("the home site never gets the lock")
	})
}

func TestExpiredStringsLeaveNoRowsDuringACut(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		x.CutOff("us")
		for _, site := range TwoSites {
			for i, c := range x.ClientsIn(site) {
				for k := range 30 {
					Do(t, c, "SET", fmt.Sprint(site, i, ":", k), "session", "EX", 2)
				}
			}
		}
		x.Eventually(time.Minute, "no node has a row", func() string {
			for _, m := range x.All {
				if rows := m.Status().Rows; rows > 0 {
					return fmt.Sprintf("%s has %d", m.Name, rows)
				}
			}
			return ""
		})
	})
}

func TestACutBeyondTheLogLimitRefusesNothing(t *testing.T) {
	const keys = 400
	expensiveInSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		for i := range keys {
			Do(t, eu[i%3], "SET", fmt.Sprint("old", i), i)
		}
		time.Sleep(time.Second)
		x.CutOff("us")
		for i := range keys {
			c := append(eu[:3:3], us...)[i%6]
			Want(t, c, "1", "DEL", fmt.Sprint("old", i))
			Do(t, c, "SET", fmt.Sprint("new", i), i)
		}
		time.Sleep(30 * time.Second)
		for _, m := range x.All {
			m.Life.Node.ForgetLog()
		}
		x.Net.HealAll()
		for i, end := 0, time.Now().Add(time.Minute); time.Now().Before(end); i++ {
			for _, c := range append(eu[:3:3], us...) {
				Do(t, c, "SET", fmt.Sprint("new", i%keys), i)
				Do(t, c, "GET", fmt.Sprint("new", i%keys))
			}
			time.Sleep(200 * time.Millisecond)
		}
		x.Settled(2*time.Minute, x.All...)
		x.AwaitRows(keys, x.All...)
		if started := x.Sites["us"][0].Status().FullSync.Started; started == 0 {
			t.Error("the cut did not outlast the log")
		}
	})
}

// The home site was down, and not only cut off, so no lock may get a second holder when it returns.
func TestLocksOfATakeoverSurviveTheReturnOfTheHomeSite(t *testing.T) {
	const locks = 60
	for name, headStart := range map[string]time.Duration{"together": 0, "one first": 20 * time.Second} {
		t.Run(name, func(t *testing.T) {
			inSites(t, func(t *testing.T, x *WAN) {
				home, us := x.Sites["eu"], x.ClientsIn("us")
				for _, m := range home {
					m.Kill()
				}
				time.Sleep(5 * time.Second)
				Want(t, us[0], "OK", "RING", "CONFIG", "SET", "site-takeover", "us")
				if headStart > 0 {
					home[0].Up()
					time.Sleep(headStart)
				}
				for i := range locks {
					Want(t, us[i%3], "OK", "SET", fmt.Sprint("lock", i), "first", "NX")
				}
				for _, m := range home[min(1, headStart):] {
					if err := m.Start(); err != nil {
						t.Fatal(err)
					}
				}
				atEachNode(x, func(c *redis.Client) {
					for i, end := 0, time.Now().Add(10*time.Second); time.Now().Before(end); i++ {
						if c.SetNX(Background, fmt.Sprint("lock", i%locks), "second", 0).Val() {
							t.Errorf("lock %d has two holders", i%locks)
							return
						}
						time.Sleep(20 * time.Millisecond)
					}
				})
				Want(t, home[0].Client(), "OK", "SET", "another", 1, "NX")
				Want(t, us[0], nil, "SET", "another", 2, "NX")
			})
		})
	}
}
