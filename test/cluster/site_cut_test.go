package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const extendLock = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end
return 0`

// The holder is cut off from the home site. It must be told so, because the lock expires there.
func TestALockIsNotExtendedOutsideTheHomeSite(t *testing.T) {
	inSites(t, func(t *testing.T, x *wan) {
		const ttl = 3 * time.Second
		holder, rival := x.clientsIn("us")[0], x.clientsIn("eu")[0]
		want(t, holder, "OK", "SET", "lock", "us", "NX", "PX", ttl.Milliseconds())
		var heldUntil time.Time
		for i := range 100 {
			if i == 10 {
				x.cutOff("us")
			}
			sent := time.Now()
			if n, err := holder.Eval(background, extendLock, []string{"lock"}, "us", ttl.Milliseconds()).Int(); n == 1 {
				heldUntil = sent.Add(ttl)
			} else if i < 10 {
				t.Fatalf("the lock is not extended: %v", err)
			}
			if rival.SetNX(background, "lock", "eu", 0).Val() {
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
	inSites(t, func(t *testing.T, x *wan) {
		x.cutOff("us")
		for _, site := range twoSites {
			for i, c := range x.clientsIn(site) {
				for k := range 30 {
					do(t, c, "SET", fmt.Sprint(site, i, ":", k), "session", "EX", 2)
				}
			}
		}
		x.eventually(time.Minute, "no node has a row", func() string {
			for _, m := range x.all {
				if rows := m.status().Rows; rows > 0 {
					return fmt.Sprintf("%s has %d", m.name, rows)
				}
			}
			return ""
		})
	})
}

func TestACutBeyondTheLogLimitRefusesNothing(t *testing.T) {
	const keys = 400
	inSites(t, func(t *testing.T, x *wan) {
		eu, us := x.clientsIn("eu"), x.clientsIn("us")
		for i := range keys {
			do(t, eu[i%3], "SET", fmt.Sprint("old", i), i)
		}
		time.Sleep(time.Second)
		x.cutOff("us")
		for i := range keys {
			c := append(eu[:3:3], us...)[i%6]
			want(t, c, "1", "DEL", fmt.Sprint("old", i))
			do(t, c, "SET", fmt.Sprint("new", i), i)
		}
		time.Sleep(30 * time.Second)
		for _, m := range x.all {
			m.life.node.ForgetLog()
		}
		x.net.HealAll()
		for i, end := 0, time.Now().Add(time.Minute); time.Now().Before(end); i++ {
			for _, c := range append(eu[:3:3], us...) {
				do(t, c, "SET", fmt.Sprint("new", i%keys), i)
				do(t, c, "GET", fmt.Sprint("new", i%keys))
			}
			time.Sleep(200 * time.Millisecond)
		}
		x.settled(2*time.Minute, x.all...)
		x.awaitRows(keys, x.all...)
		if started := x.sites["us"][0].status().FullSync.Started; started == 0 {
			t.Error("the cut did not outlast the log")
		}
	})
}

// The home site was down, and not only cut off, so no lock may get a second holder when it returns.
func TestLocksOfATakeoverSurviveTheReturnOfTheHomeSite(t *testing.T) {
	const locks = 60
	for name, headStart := range map[string]time.Duration{"together": 0, "one first": 20 * time.Second} {
		t.Run(name, func(t *testing.T) {
			inSites(t, func(t *testing.T, x *wan) {
				home, us := x.sites["eu"], x.clientsIn("us")
				for _, m := range home {
					m.kill()
				}
				time.Sleep(5 * time.Second)
				want(t, us[0], "OK", "RING", "CONFIG", "SET", "site-takeover", "us")
				if headStart > 0 {
					home[0].up()
					time.Sleep(headStart)
				}
				for i := range locks {
					want(t, us[i%3], "OK", "SET", fmt.Sprint("lock", i), "first", "NX")
				}
				for _, m := range home[min(1, headStart):] {
					if err := m.start(); err != nil {
						t.Fatal(err)
					}
				}
				x.everywhere(func(c *redis.Client) {
					for i, end := 0, time.Now().Add(10*time.Second); time.Now().Before(end); i++ {
						if c.SetNX(background, fmt.Sprint("lock", i%locks), "second", 0).Val() {
							t.Errorf("lock %d has two holders", i%locks)
							return
						}
						time.Sleep(20 * time.Millisecond)
					}
				})
				want(t, home[0].client(), "OK", "SET", "another", 1, "NX")
				want(t, us[0], nil, "SET", "another", 2, "NX")
			})
		})
	}
}
