package sites

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
	"shoal/internal/node"
	"shoal/internal/stats"
	"shoal/internal/transport/tcp"
	"shoal/ring"
	. "shoal/test/cluster"
)

// peersOverTLS makes nodes use TLS with each other.
func peersOverTLS(w *World) Change {
	certs := w.Certificates()
	return func(o *node.Options) { o.TLS = node.TLS{Certificates: certs, Cluster: tcp.Required} }
}

func strongSeenBy(m *Machine, db int) stats.StrongStatus {
	list := m.Status().Strong
	return list[slices.IndexFunc(list, func(d stats.StrongStatus) bool { return d.DB == db })]
}

// wantVoters waits until a database has a leader in a site, and voters such as "eu eu eu us us".
func wantVoters(x *WAN, db int, home, voters string) (leader *Machine) {
	x.T.Helper()
	x.Eventually(time.Minute, "the voters have settled", func() string {
		time.Sleep(200 * time.Millisecond)
		leader = x.AwaitStrongLeader(db, len(strings.Fields(voters)), x.All...)
		var sites []string
		for _, m := range x.All {
			isVoter := func(id ring.NodeID) bool { return id.Hex() == m.Status().ID }
			if slices.ContainsFunc(strongSeenBy(leader, db).Voters, isVoter) {
				sites = append(sites, m.Opts.Site)
			}
		}
		if got := strings.Join(sites, " "); got != voters || leader.Opts.Site != home {
			return fmt.Sprintf("the leader is in %s, and the voters are in %s", leader.Opts.Site, got)
		}
		return ""
	})
	return leader
}

func TestDistantPeersConnectOverTLSWithoutSites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Net.SetLatency(func(string, string) time.Duration { return 150 * time.Millisecond })
		overTLS := peersOverTLS(w)
		for _, name := range []string{"n1", "n2", "n3"} {
			if err := w.Machine(name, overTLS, Bootstrapping("n1", "n2", "n3")).Start(); err != nil {
				t.Fatal(err)
			}
		}
		for _, m := range w.All {
			m.Ready(time.Minute)
		}
		w.Together(time.Minute, w.All...)
	})
}

func TestALossyLinkCostsNoConnectionAndNoLeader(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x, overTLS := w.Distant(250*time.Millisecond), peersOverTLS(w)
		x.Loss.Store(10)
		x.Bootstrap(ThreeSites, overTLS)
		makeStrongOverALossyLink(x)
		time.Sleep(6 * time.Second) // for the first owner to take over
		leader := wantVoters(x, 1, "eu", "eu eu sa sa us")
		term, us := strongSeenBy(leader, 1).Term, x.Sites["us"][2].Client(Database(1))
		links := len(x.All) * (len(x.All) - 1)
		for end, n := time.Now().Add(2*time.Minute), 1; time.Now().Before(end); n++ {
			Want(t, us, n, "INCR", "n")
			time.Sleep(time.Second)
		}
		if now := strongSeenBy(leader, 1); now.Term != term || !now.Serving {
			t.Errorf("in term %d, %s led; now it has %+v", term, leader.Name, now)
		}
		if lasting := linksOlderThan(x, 2*time.Minute); lasting != links {
			t.Errorf("%d of %d links have lasted", lasting, links)
		}
	})
}

// makeStrongOverALossyLink switches database 1. A step is repeated until all nodes complete it within three seconds,
// so about one switch in a hundred takes longer than MakeStrong waits.
func makeStrongOverALossyLink(x *WAN) {
	x.T.Helper()
	c := x.All[0].Client()
	Want(x.T, c, "OK", "STRONG", "ON", 1, "YES")
	x.Eventually(5*time.Minute, "database 1 is strong", func() string {
		if d := DatabaseStatus(x.T, c, 1); d.Mode == "strong" && d.Settled {
			return ""
		}
		time.Sleep(80 * time.Millisecond)
		return fmt.Sprint(Do(x.T, c, "STRONG", "STATUS"))
	})
}

// linksOlderThan counts each connection at both of its ends.
func linksOlderThan(x *WAN, age time.Duration) (n int) {
	for _, c := range Clients(x.All...) {
		links, err := c.ClusterLinks(Background).Result()
		if err != nil {
			x.T.Fatal(err)
		}
		for _, l := range links {
			if time.Since(time.UnixMilli(l.CreateTime)) > age {
				n++
			}
		}
	}
	return n
}

func TestJoiningAndOperatorCommandsWorkOverALossyLink(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x, overTLS := w.Distant(250*time.Millisecond), peersOverTLS(w)
		x.Loss.Store(10)
		x.Bootstrap(TwoSites, overTLS)
		x.Add("us", overTLS, Joining("n1")).Ready(time.Minute)
		w.Together(time.Minute, x.All...)
		c := x.All[0].Client()
		makeStrongOverALossyLink(x)
		wantVoters(x, 1, "eu", "eu eu eu us us")
		for i := range 5 {
			Want(t, c, "OK", "ACL", "SETUSER", fmt.Sprint("user", i), "on")
			if overview := Do(t, c, "RING", "OVERVIEW").(string); strings.Contains(overview, `"reachable":false`) {
				t.Fatal(overview)
			}
			Do(t, c, "RING", "NODE", "n7", "CLIENT", "LIST")
		}
	})
}

func TestASwitchOfModesKeepsTheWritesOfAllSites(t *testing.T) {
	expensiveInSites(t, func(t *testing.T, x *WAN) {
		var written []any
		stop, stopped := make(chan struct{}), make(chan struct{})
		var writers []*redis.Client
		for _, m := range x.All {
			writers = append(writers, m.Client(Database(1)))
		}
		go func() {
			defer close(stopped)
			for i := 0; ; i++ {
				if writers[i%len(writers)].Set(Background, NumberedKey(i), i, 0).Err() == nil {
					written = append(written, NumberedKey(i))
				}
				select {
				case <-stop:
					return
				case <-time.After(20 * time.Millisecond):
				}
			}
		}()
		for _, change := range []func(int, ...*Machine) admin.DatabaseStatus{x.MakeStrong, x.MakeMerging} {
			time.Sleep(time.Second)
			began := time.Now()
			change(1, x.Sites["us"][0])
			t.Log("a switch takes", time.Since(began))
		}
		time.Sleep(time.Second)
		close(stop)
		<-stopped
		time.Sleep(time.Second)
		for _, c := range writers {
			Want(t, c, len(written), append([]any{"EXISTS"}, written...)...)
		}
	})
}

func TestAStandaloneClusterOutlivesTheLossOfAnyOfThreeSites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(80*time.Millisecond, ThreeSites, Standalone)
		wantVoters(x, 0, "eu", "eu eu sa sa us")
		for _, m := range x.All {
			m.AwaitReadyz(time.Minute)
		}
		us := x.Sites["us"][2].Client()
		Want(t, us, 1, "INCR", "n")
		x.CutOff("eu")
		began := time.Now()
		w.Eventually(8*time.Second, "another site leads", func() string {
			if n, err := us.Get(Background, "n").Int(); n != 1 {
				return fmt.Sprint(n, err)
			}
			return ""
		})
		t.Log("the failover takes", time.Since(began))
		Want(t, us, 2, "INCR", "n")
		w.Net.HealAll()
		wantVoters(x, 0, "eu", "eu eu sa sa us")
		Want(t, us, 3, "INCR", "n")
	})
}

// The value occupies the link for about three seconds, twice the silence after which a leader is replaced.
func TestAStrongDatabaseOutlastsALargeWriteOnTheLink(t *testing.T) {
	for name, db := range map[string]int{"in a merging database": 0, "in that database": 1} {
		t.Run(name, func(t *testing.T) {
			InTwoSites(t, func(t *testing.T, x *WAN) {
				const bandwidth, valueSize = 1 << 20, 3 << 20
				x.MakeStrong(1, x.All[0])
				leader := wantVoters(x, 1, "eu", "eu eu eu us us")
				term := strongSeenBy(leader, 1).Term
				limitLink(x, bandwidth)
				var clients sync.WaitGroup
				for _, m := range x.Sites["us"] {
					patient := func(o *redis.Options) { o.ReadTimeout = time.Minute }
					c, writer := m.Client(Database(1), patient), m.Client(Database(db), patient)
					clients.Go(func() {
						if err := writer.Set(Background, m.Name, RandomValue(valueSize), 0).Err(); err != nil {
							t.Errorf("the large write at %s: %v", m.Name, err)
						}
					})
					clients.Go(func() {
						for want := int64(1); want <= 30; want++ {
							if got, err := c.Incr(Background, "count:"+m.Name).Result(); got != want {
								t.Errorf("INCR %d at %s: %d, %v", want, m.Name, got, err)
								return
							}
						}
					})
				}
				clients.Wait()
				if now := strongSeenBy(leader, 1); now.Term != term || !now.Serving {
					t.Errorf("in term %d, %s led; now it has %+v", term, leader.Name, now)
				}
			})
		})
	}
}

func TestARecoveryThatMustGiveUpTheHomeSiteChangesNothingBeforeThat(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		join(x, "tie", 1)
		w.MakeStrong(1, x.All...)
		at := x.Sites["us"][0]
		Want(t, at.Client(Database(1)), "OK", "SET", "k", "v")
		time.Sleep(time.Second)
		for _, m := range x.Sites["eu"] {
			m.Stop()
		}
		time.Sleep(2 * time.Second)
		c := at.Client(Patient)
		for _, last := range []string{"JSON", "YES"} {
			WantError(t, c, "ERR nothing was changed, because n1, n2, n3 must be removed first, and n3 is the last "+
				"node of the home site eu", "STRONG", "RECOVER", "ALL", last)
		}
		Want(t, c, "OK", "SITE", "REMOVE", "eu", "SWITCHED-OFF")
		Want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		w.AwaitSettled(at)
		Want(t, at.Client(Database(1)), "v", "GET", "k")
		Want(t, at.Client(), "OK", "SET", "lock", 1, "NX")
	})
}
