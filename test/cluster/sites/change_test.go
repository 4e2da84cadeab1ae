package sites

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
	. "shoal/test/cluster"
)

// siteLoad writes through some nodes, which also race for one lock after another.
type siteLoad struct {
	t       *testing.T
	stop    context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	acked   []string
	winners map[string]int
	failed  map[*Machine]error
}

// lockEvery is how often the racers turn to a new lock. Each tries the last few, as a client that retries does.
const lockEvery = 100 * time.Millisecond

func startSiteLoad(t *testing.T, at ...*Machine) *siteLoad {
	ctx, stop := context.WithCancel(Background)
	l := &siteLoad{t: t, stop: stop, winners: map[string]int{}, failed: map[*Machine]error{}}
	began := time.Now()
	at[0].W.AtEnd(l.halt)
	for _, m := range at {
		c := m.Client()
		l.running.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				key := fmt.Sprint(m.Name, "-", i)
				written := c.Set(Background, key, key, 0).Err()
				lock := fmt.Sprint("lock", int(time.Since(began)/lockEvery)-i%3)
				won := c.SetNX(Background, lock, m.Name, 0).Val()
				l.record(m, key, written, lock, won)
				time.Sleep(lockEvery / 4)
			}
		})
	}
	return l
}

func (l *siteLoad) record(at *Machine, key string, written error, lock string, won bool) {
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
func (l *siteLoad) end(at ...*Machine) {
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
			l.t.Errorf("a SET through %s has failed: %v", m.Name, err)
		}
		if n, err := m.Client(Patient).Exists(Background, l.acked...).Result(); int(n) != len(l.acked) {
			l.t.Errorf("%s has %d of %d acknowledged writes: %v", m.Name, n, len(l.acked), err)
		}
	}
}

func TestASiteIsAddedUnderLoad(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, []string{"eu"})
		us := join(x, "us", 3)
		load := startSiteLoad(t, x.All...)
		time.Sleep(2 * time.Second)
		Want(t, us[0].Client(), "OK", "SITE", "ADD", "us")
		if why := us[0].Life.Node.NotReady(); !strings.Contains(why, "the site us has no replica of") {
			t.Errorf("a node of the new site says %q", why)
		}
		w.AwaitSettled(us[0])
		for _, m := range us {
			if st, why := m.Status(), m.Life.Node.NotReady(); st.ReplicasInSync != st.Partitions || why != "" {
				t.Errorf("%s has %d replicas, and says %q", m.Name, st.ReplicasInSync, why)
			}
		}
		load.end(x.All...)
	})
}

func TestTheDataOfANewSiteCrossesOnce(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, []string{"eu"})
		// Heartbeats and ring maps cross on each thread's connection, whatever the size of the data.
		keys, size := 4000, 2000*max(1, w.MostThreads())
		c := x.All[0].Client()
		for i := range keys {
			value := make([]byte, 0, size)
			for len(value) < size {
				value = binary.BigEndian.AppendUint64(value, Random())
			}
			Do(t, c, "SET", i, value)
		}
		us := join(x, "us", 3)
		Want(t, c, "OK", "SITE", "ADD", "us")
		w.AwaitSettled(x.All[0])
		crossed := int64(0)
		for _, a := range x.Sites["eu"] {
			for _, b := range us {
				crossed += w.Net.Written(a.IP, b.IP) + w.Net.Written(b.IP, a.IP)
			}
		}
		times := float64(crossed) / float64(keys*size)
		t.Logf("the data crosses %.2f times", times)
		if times < 1 || times > 1.5 {
			t.Fail()
		}
	})
}

func TestASiteIsRemovedUnderLoad(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		load := startSiteLoad(t, x.All...)
		time.Sleep(2 * time.Second)
		Want(t, x.All[3].Client(), "OK", "SITE", "REMOVE", "us")
		WantText(t, x.All[3].Client(), "site us is being removed", "SITE", "STATUS")
		w.AwaitSettled(x.All[0])
		if st := x.All[0].Status(); st.Members != 3 || st.N != 3 {
			t.Errorf("%d members remain, with N=%d", st.Members, st.N)
		}
		load.end(x.Sites["eu"]...)
	})
}

func TestTheHomeSiteMovesUnderLoad(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.Sites["eu"][0], x.Sites["us"][0]
		load := startSiteLoad(t, x.All...)
		for _, home := range []string{"us", "eu"} {
			time.Sleep(2 * time.Second)
			Want(t, eu.Client(), "OK", "SITE", "HOME", home)
			x.AwaitSettled(eu)
			WantText(t, us.Client(), fmt.Sprintf(`"home": %q`, home), "SITE", "STATUS", "JSON")
		}
		load.end(eu, us)
	})
}

func TestMovesBetweenSlotsKeepTheirLocksWhileTheHomeSiteMoves(t *testing.T) {
	for _, threads := range []int{1, 4} {
		t.Run(fmt.Sprint(threads), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				x := w.ThreePerSite(80*time.Millisecond, TwoSites, WithThreads(threads))
				keys := KeyOfEachThread("list")
				from, to, c := keys[0], keys[len(keys)-1], x.All[0].Client(Patient)
				Want(t, c, 6, "RPUSH", from, 1, 2, 3, 4, 5, 6)
				var stop atomic.Bool
				var running sync.WaitGroup
				for i, m := range x.All {
					own, ends := m.Client(Patient), []string{from, to}
					running.Go(func() {
						for ; !stop.Load(); time.Sleep(300 * time.Millisecond) {
							err := own.LMove(Background, ends[i%2], ends[1-i%2], "LEFT", "RIGHT").Err()
							if err != nil && err != redis.Nil {
								t.Errorf("at %s: %v", m.Name, err)
							}
						}
					})
				}
				for _, home := range []string{"us", "eu", "us"} {
					time.Sleep(2 * time.Second)
					Want(t, c, "OK", "SITE", "HOME", home)
					x.AwaitSettled(x.All[0])
				}
				stop.Store(true)
				running.Wait()
				time.Sleep(time.Second)
				if n := c.LLen(Background, from).Val() + c.LLen(Background, to).Val(); n != 6 {
					t.Errorf("the lists have %d elements, want 6", n)
				}
			})
		})
	}
}

func TestAStalledMoveOfTheHomeSiteIsShownAndCancelled(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		c := x.All[0].Client()
		Want(t, c, "OK", "SITE", "HOME", "us")
		x.All[2].Kill()
		time.Sleep(20 * time.Second)
		WantText(t, c, "the home site is moving from eu to us, and awaits n", "SITE", "STATUS")
		WantText(t, c, "n3: until then", "SITE", "STATUS")
		Want(t, c, "OK", "SITE", "HOME", "eu")
		Want(t, c, 1, "SETNX", "lock", 1)
		WantError(t, c, "ERR the move needs every node of both sites", "SITE", "HOME", "us")
	})
}

func TestTheHomeSiteDoesNotMoveToAFullDisk(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		x.FillUp(x.Sites["us"][0])
		c := x.All[0].Client()
		WantError(t, c, "ERR the move would wait for the full disk of n4", "SITE", "HOME", "us")
		Want(t, c, 1, "SETNX", "lock", 1)
	})
}

// A member of the old site hands over only when it is in sync and can store a ring map.
func TestTheHomeSiteDoesNotMoveFromAFullDisk(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		x.FillUp(x.Sites["eu"][2])
		c := x.All[0].Client()
		WantError(t, c, "ERR the move would wait for the full disk of n3", "SITE", "HOME", "us")
		Want(t, c, 1, "SETNX", "lock", 1)
	})
}

// The retired replicas become learners that are behind. Each node's full syncs must not wait for another's in a circle.
func TestASiteGetsItsReplicasBack(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		c := x.All[0].Client(Patient)
		stop := fillAllPartitions(x)
		Want(t, c, "OK", "RING", "REPLICAS", 0, "SITE", "us")
		time.Sleep(25 * time.Second)
		Want(t, c, "OK", "SITE", "ADD", "us")
		time.Sleep(10 * time.Second)
		stop()
		x.AwaitSettled(x.All[0])
	}, func(o *node.Options) { o.Partitions = 128 })
}

// fillAllPartitions keeps writing keys of all partitions in the home site.
func fillAllPartitions(x *WAN) (stop func()) {
	ctx, cancel := context.WithCancel(Background)
	var running sync.WaitGroup
	c := x.All[0].Client()
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			c.Set(Background, NumberedKey(i), i, 0)
			time.Sleep(5 * time.Millisecond)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
