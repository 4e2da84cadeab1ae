package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// siteLoad writes through some nodes, which also race for one lock after another.
type siteLoad struct {
	t       *testing.T
	stop    context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	acked   []string
	winners map[string]int
	failed  map[*machine]error
}

// lockEvery is how often the racers turn to a new lock. Each tries the last few, as a client that retries does.
const lockEvery = 100 * time.Millisecond

func startSiteLoad(t *testing.T, at ...*machine) *siteLoad {
	ctx, stop := context.WithCancel(background)
	l := &siteLoad{t: t, stop: stop, winners: map[string]int{}, failed: map[*machine]error{}}
	began := time.Now()
	at[0].w.atEnd(l.halt)
	for _, m := range at {
		c := m.client()
		l.running.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				key := fmt.Sprint(m.name, "-", i)
				written := c.Set(background, key, key, 0).Err()
				lock := fmt.Sprint("lock", int(time.Since(began)/lockEvery)-i%3)
				won := c.SetNX(background, lock, m.name, 0).Val()
				l.record(m, key, written, lock, won)
				time.Sleep(lockEvery / 4)
			}
		})
	}
	return l
}

func (l *siteLoad) record(at *machine, key string, written error, lock string, won bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if written == nil {
		l.acked = append(l.acked, key)
	} else {
		l.failed[at] = written
	}
	if won {
		l.winners[lock]++
	}
}

func (l *siteLoad) halt() {
	l.stop()
	l.running.Wait()
}

// end stops the load, and checks that no lock was given twice and that the given nodes have failed no write and
// have every acknowledged one.
func (l *siteLoad) end(at ...*machine) {
	l.t.Helper()
	l.halt()
	time.Sleep(3 * time.Second)
	if len(l.winners) < 10 {
		l.t.Errorf("only %d locks were won", len(l.winners))
	}
	for lock, n := range l.winners {
		if n > 1 {
			l.t.Errorf("%s was given %d times", lock, n)
		}
	}
	for _, m := range at {
		if err := l.failed[m]; err != nil {
			l.t.Errorf("a SET through %s has failed: %v", m.name, err)
		}
		if n, err := m.client(patient).Exists(background, l.acked...).Result(); int(n) != len(l.acked) {
			l.t.Errorf("%s has %d of %d acknowledged writes: %v", m.name, n, len(l.acked), err)
		}
	}
}

func TestASiteIsAddedUnderLoad(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, []string{"eu"})
		us := x.join("us", 3)
		load := startSiteLoad(t, x.all...)
		time.Sleep(2 * time.Second)
		want(t, us[0].client(), "OK", "SITE", "ADD", "us")
		if why := us[0].life.node.NotReady(); !strings.Contains(why, "the site us has no replica of") {
			t.Errorf("a node of the new site says %q", why)
		}
		w.awaitSettled(us[0])
		for _, m := range us {
			if st, why := m.status(), m.life.node.NotReady(); st.ReplicasInSync != st.Partitions || why != "" {
				t.Errorf("%s has %d replicas, and says %q", m.name, st.ReplicasInSync, why)
			}
		}
		load.end(x.all...)
	})
}

func TestTheDataOfANewSiteCrossesOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const keys, size = 4000, 2000
		x := w.threePerSite(oceanTrip, []string{"eu"})
		c := x.all[0].client()
		for i := range keys {
			value := make([]byte, 0, size)
			for len(value) < size {
				value = binary.BigEndian.AppendUint64(value, random())
			}
			do(t, c, "SET", i, value)
		}
		us := x.join("us", 3)
		want(t, c, "OK", "SITE", "ADD", "us")
		w.awaitSettled(x.all[0])
		crossed := int64(0)
		for _, a := range x.sites["eu"] {
			for _, b := range us {
				crossed += w.net.Written(a.ip, b.ip) + w.net.Written(b.ip, a.ip)
			}
		}
		times := float64(crossed) / (keys * size)
		t.Logf("the data crosses %.2f times", times)
		if times < 1 || times > 1.5 {
			t.Fail()
		}
	})
}

func TestASiteIsRemovedUnderLoad(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		load := startSiteLoad(t, x.all...)
		time.Sleep(2 * time.Second)
		want(t, x.all[3].client(), "OK", "SITE", "REMOVE", "us")
		wantText(t, x.all[3].client(), "site us is being removed", "SITE", "STATUS")
		w.awaitSettled(x.all[0])
		if st := x.all[0].status(); st.Members != 3 || st.N != 3 {
			t.Errorf("%d members remain, with N=%d", st.Members, st.N)
		}
		load.end(x.sites["eu"]...)
	})
}

func TestTheHomeSiteMovesUnderLoad(t *testing.T) {
	inSites(t, func(t *testing.T, x *wan) {
		eu, us := x.sites["eu"][0], x.sites["us"][0]
		load := startSiteLoad(t, x.all...)
		for _, home := range []string{"us", "eu"} {
			time.Sleep(2 * time.Second)
			want(t, eu.client(), "OK", "SITE", "HOME", home)
			x.awaitSettled(eu)
			wantText(t, us.client(), fmt.Sprintf(`"home": %q`, home), "SITE", "STATUS", "JSON")
		}
		load.end(eu, us)
	})
}

func TestMovesBetweenSlotsKeepTheirLocksWhileTheHomeSiteMoves(t *testing.T) {
	for _, threads := range []int{1, 4} {
		t.Run(fmt.Sprint(threads), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				x := w.threePerSite(80*time.Millisecond, twoSites, withThreads(threads))
				keys := keyOfEachThread("list")
				from, to, c := keys[0], keys[len(keys)-1], x.all[0].client(patient)
				want(t, c, 6, "RPUSH", from, 1, 2, 3, 4, 5, 6)
				var stop atomic.Bool
				var running sync.WaitGroup
				for i, m := range x.all {
					own, ends := m.client(patient), []string{from, to}
					running.Go(func() {
						for ; !stop.Load(); time.Sleep(300 * time.Millisecond) {
							err := own.LMove(background, ends[i%2], ends[1-i%2], "LEFT", "RIGHT").Err()
							if err != nil && err != redis.Nil {
								t.Errorf("at %s: %v", m.name, err)
							}
						}
					})
				}
				for _, home := range []string{"us", "eu", "us"} {
					time.Sleep(2 * time.Second)
					want(t, c, "OK", "SITE", "HOME", home)
					x.awaitSettled(x.all[0])
				}
				stop.Store(true)
				running.Wait()
				time.Sleep(time.Second)
				if n := c.LLen(background, from).Val() + c.LLen(background, to).Val(); n != 6 {
					t.Errorf("the lists have %d elements, want 6", n)
				}
			})
		})
	}
}

func TestAStalledMoveOfTheHomeSiteIsShownAndCancelled(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		c := x.all[0].client()
		want(t, c, "OK", "SITE", "HOME", "us")
		x.all[2].kill()
		time.Sleep(20 * time.Second)
		wantText(t, c, "the home site is moving from eu to us, and awaits n", "SITE", "STATUS")
		wantText(t, c, "n3: until then", "SITE", "STATUS")
		want(t, c, "OK", "SITE", "HOME", "eu")
		want(t, c, 1, "SETNX", "lock", 1)
		wantError(t, c, "ERR the move needs every node of both sites", "SITE", "HOME", "us")
	})
}

// The retired replicas become learners that are behind. Each node's full syncs must not wait for another's in a circle.
func TestASiteGetsItsReplicasBack(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		c := x.all[0].client(patient)
		stop := x.fillAllPartitions()
		want(t, c, "OK", "RING", "REPLICAS", 0, "SITE", "us")
		time.Sleep(25 * time.Second)
		want(t, c, "OK", "SITE", "ADD", "us")
		time.Sleep(10 * time.Second)
		stop()
		x.awaitSettled(x.all[0])
	}, func(o *node.Options) { o.Partitions = 128 })
}

// fillAllPartitions keeps writing keys of all partitions in the home site.
func (x *wan) fillAllPartitions() (stop func()) {
	ctx, cancel := context.WithCancel(background)
	var running sync.WaitGroup
	c := x.all[0].client()
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			c.Set(background, numberedKey(i), i, 0)
			time.Sleep(5 * time.Millisecond)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
