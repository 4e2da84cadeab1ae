package cluster

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// inTwoSites runs a test with the sites eu, which is home, and us, 80 ms apart.
func inTwoSites(t *testing.T, test func(t *testing.T, x *wan), changes ...change) {
	inBubble(t, func(t *testing.T, w *world) { test(t, w.threePerSite(80*time.Millisecond, twoSites, changes...)) })
}

// locally runs a command that must have an answer, without waiting for another site.
func (x *wan) locally(c *redis.Client, answer any, args ...any) {
	x.t.Helper()
	began := time.Now()
	want(x.t, c, answer, args...)
	if d := time.Since(began); d >= x.roundTrip/2 {
		x.t.Fatalf("%v takes %v", args, d)
	}
}

// awaitCut waits until all running nodes have noticed that a site of three is cut off.
func (x *wan) awaitCut() {
	x.t.Helper()
	x.eventually(20*time.Second, "the cut is noticed", func() string {
		for _, m := range x.all {
			if m.life != nil && m.status().Live > len(x.all)-3 {
				return m.name + " reaches the other side"
			}
		}
		return ""
	})
	time.Sleep(2 * time.Second)
}

// transact runs commands between MULTI and EXEC, and returns the reply to EXEC.
func (l line) transact(commands ...string) string {
	l.t.Helper()
	l.want("MULTI", "+")
	for _, command := range commands {
		l.want(command, "+")
	}
	return l.ask("EXEC").String()
}

// keepWriting writes other keys in all sites until stop is called.
func (x *wan) keepWriting() (stop func()) {
	var stopped atomic.Bool
	var all sync.WaitGroup
	for name, machines := range x.sites {
		c := machines[0].client()
		all.Go(func() {
			for i := 0; !stopped.Load(); i++ {
				c.Set(background, fmt.Sprint("{new", i%8, "}", name, i%5), i, 0)
				time.Sleep(x.roundTrip / 8)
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
	err = c.Watch(background, func(tx *redis.Tx) error {
		if n, err := tx.Exists(background, keys[0]).Result(); err != nil || n > 0 {
			return err
		}
		_, err := tx.TxPipelined(background, func(p redis.Pipeliner) error {
			for _, key := range keys {
				p.Incr(background, key)
			}
			return nil
		})
		created = err == nil
		return err
	}, keys...)
	return created, err
}

func TestAMissingKeyIsCreatedOnceAcrossSites(t *testing.T) {
	inSites(t, func(t *testing.T, x *wan) {
		defer x.keepWriting()()
		us := x.clientsIn("us")
		for i := range 12 {
			keys := []string{fmt.Sprint("{new", i%8, "}alone", i), fmt.Sprint("second", i)}[:1+i%2]
			if created, err := createIfAbsent(us[i%3], keys...); !created {
				t.Fatalf("%v are not created without a rival: %v", keys, err)
			}
		}
		for i := range 6 {
			keys := []string{fmt.Sprint("{new", i, "}raced"), fmt.Sprint("third", i)}[:1+i%2]
			var winners atomic.Int32
			x.everywhere(func(c *redis.Client) {
				if c.Options().Addr <= clientAddr("n3") { // or the home site would always be first
					time.Sleep(time.Duration(i) * x.roundTrip / 2)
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
	inTwoSites(t, func(t *testing.T, x *wan) {
		watcher := x.sites["us"][0].line()
		for _, site := range twoSites {
			for _, pause := range []time.Duration{0, time.Minute} { // after which the row is collected
				key, c := fmt.Sprint(site, pause), x.clientsIn(site)[1]
				watcher.want("WATCH "+key, "+")
				do(t, c, "SET", key, 1)
				do(t, c, "DEL", key)
				time.Sleep(pause)
				watcher.transact("SET " + key + " 2")
				want(t, c, 0, "EXISTS", key)
				watcher.want("EXISTS "+key, ":0")
			}
		}
	})
}

func TestCommandsOverSeveralSlotsRunInOneSite(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		const jobs = 18
		eu, us := x.clientsIn("eu"), x.clientsIn("us")
		for i := range jobs {
			do(t, us[i%3], "RPUSH", "waiting", i)
		}
		time.Sleep(x.roundTrip)
		var claimed atomic.Int32
		x.everywhere(func(c *redis.Client) {
			for i := range jobs / len(x.all) {
				if err := c.LMove(background, "waiting", "active", "LEFT", "RIGHT").Err(); err != nil {
					t.Error(err)
				}
				if ok, err := c.MSetNX(background, fmt.Sprint("a", i), 1, fmt.Sprint("b", i), 1).Result(); err != nil {
					t.Error(err)
				} else if ok {
					claimed.Add(1)
				}
			}
		})
		time.Sleep(x.roundTrip)
		want(t, us[0], jobs, "LLEN", "active")
		want(t, eu[0], 0, "LLEN", "waiting")
		if n := int(claimed.Load()); n != jobs/len(x.all) {
			t.Fatalf("MSETNX has %d winners", n)
		}

		l := x.sites["us"][1].line()
		checkLocal := func() {
			t.Helper()
			began := time.Now()
			l.want("WATCH missing", "+")
			l.want("UNWATCH", "+")
			if got := l.transact("SET from 1", "INCRBY other 0", "RENAME from to"); got != "*[+OK :0 +OK]" {
				t.Fatal(got)
			}
			if d := time.Since(began); d >= x.roundTrip/2 {
				t.Fatalf("local commands over several slots take %v", d)
			}
		}
		checkLocal()
		want(t, us[0], 1, "RENAMENX", "to", "renamed")
		want(t, us[1], 1, "MOVE", "renamed", 3)
		want(t, us[2], 0, "EXISTS", "to", "renamed")

		x.cutOff("us")
		checkLocal()
		x.awaitCut()
		const refusal = "NOREPLICAS this command runs in the home site eu"
		wantError(t, us[0], refusal, "MSETNX", "c", 1, "d", 1)
		wantError(t, us[0], refusal, "RENAMENX", "to", "c")
		for watched, commands := range map[string][]string{
			"missing": {"SET c 1"}, "to": {"SET c 1", "SET d 1"}, "": {"SET c 1", "RENAME to e", "SET d 1 NX"},
		} {
			if watched != "" {
				l.want("WATCH "+watched, "+")
			}
			if got := l.transact(commands...); !strings.Contains(got, refusal) {
				t.Fatalf("%v answers %s", commands, got)
			}
		}
		want(t, us[0], 0, "EXISTS", "c", "d", "e")
		do(t, us[0], "LMOVE", "active", "waiting", "LEFT", "RIGHT")
		want(t, us[1], 1, "LLEN", "waiting")
	})
}
