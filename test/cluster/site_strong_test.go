package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
	"shoal/internal/node"
	"shoal/internal/stats"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// peersOverTLS makes nodes use TLS with each other.
func (w *world) peersOverTLS() change {
	certs := w.certificates()
	return func(o *node.Options) { o.TLS = node.TLS{Certificates: certs, Cluster: tcp.Required} }
}

func strongSeenBy(m *machine, db int) stats.StrongStatus {
	list := m.status().Strong
	return list[slices.IndexFunc(list, func(d stats.StrongStatus) bool { return d.DB == db })]
}

// wantVoters waits until a database has a leader in a site, and voters such as "eu eu eu us us".
func (x *wan) wantVoters(db int, home, voters string) (leader *machine) {
	x.t.Helper()
	x.eventually(time.Minute, "the voters have settled", func() string {
		time.Sleep(200 * time.Millisecond)
		leader = x.awaitStrongLeader(db, len(strings.Fields(voters)), x.all...)
		var sites []string
		for _, m := range x.all {
			isVoter := func(id ring.NodeID) bool { return id.Hex() == m.status().ID }
			if slices.ContainsFunc(strongSeenBy(leader, db).Voters, isVoter) {
				sites = append(sites, m.opts.Site)
			}
		}
		if got := strings.Join(sites, " "); got != voters || leader.opts.Site != home {
			return fmt.Sprintf("the leader is in %s, and the voters are in %s", leader.opts.Site, got)
		}
		return ""
	})
	return leader
}

func TestDistantPeersConnectOverTLSWithoutSites(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.net.SetLatency(func(string, string) time.Duration { return 150 * time.Millisecond })
		overTLS := w.peersOverTLS()
		for _, name := range []string{"n1", "n2", "n3"} {
			if err := w.machine(name, overTLS, bootstrapping("n1", "n2", "n3")).start(); err != nil {
				t.Fatal(err)
			}
		}
		for _, m := range w.all {
			m.ready(time.Minute)
		}
		w.together(time.Minute, w.all...)
	})
}

func TestALossyLinkCostsNoConnectionAndNoLeader(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x, overTLS := w.distant(250*time.Millisecond), w.peersOverTLS()
		x.loss.Store(10)
		x.bootstrap(threeSites, overTLS)
		w.makeStrong(1, x.all[0])
		time.Sleep(6 * time.Second) // for the first owner to take over
		leader := x.wantVoters(1, "eu", "eu eu sa sa us")
		term, us := strongSeenBy(leader, 1).Term, x.sites["us"][2].client(database(1))
		links := len(x.all) * (len(x.all) - 1)
		for end, n := time.Now().Add(2*time.Minute), 1; time.Now().Before(end); n++ {
			want(t, us, n, "INCR", "n")
			time.Sleep(time.Second)
		}
		if now := strongSeenBy(leader, 1); now.Term != term || !now.Serving {
			t.Errorf("in term %d, %s led; now it has %+v", term, leader.name, now)
		}
		if lasting := x.linksOlderThan(2 * time.Minute); lasting != links {
			t.Errorf("%d of %d links have lasted", lasting, links)
		}
	})
}

// linksOlderThan counts each connection at both of its ends.
func (x *wan) linksOlderThan(age time.Duration) (n int) {
	for _, c := range clients(x.all...) {
		links, err := c.ClusterLinks(background).Result()
		if err != nil {
			x.t.Fatal(err)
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
	inBubble(t, func(t *testing.T, w *world) {
		x, overTLS := w.distant(250*time.Millisecond), w.peersOverTLS()
		x.loss.Store(10)
		x.bootstrap(twoSites, overTLS)
		x.add("us", overTLS, joining("n1")).ready(time.Minute)
		w.together(time.Minute, x.all...)
		c := x.all[0].client()
		w.makeStrong(1, x.all[0])
		x.wantVoters(1, "eu", "eu eu eu us us")
		for i := range 5 {
			want(t, c, "OK", "ACL", "SETUSER", fmt.Sprint("user", i), "on")
			if overview := do(t, c, "RING", "OVERVIEW").(string); strings.Contains(overview, `"reachable":false`) {
				t.Fatal(overview)
			}
			do(t, c, "RING", "NODE", "n7", "CLIENT", "LIST")
		}
	})
}

func TestASwitchOfModesKeepsTheWritesOfAllSites(t *testing.T) {
	inSites(t, func(t *testing.T, x *wan) {
		var written []any
		stop, stopped := make(chan struct{}), make(chan struct{})
		var writers []*redis.Client
		for _, m := range x.all {
			writers = append(writers, m.client(database(1)))
		}
		go func() {
			defer close(stopped)
			for i := 0; ; i++ {
				if writers[i%len(writers)].Set(background, numberedKey(i), i, 0).Err() == nil {
					written = append(written, numberedKey(i))
				}
				select {
				case <-stop:
					return
				case <-time.After(20 * time.Millisecond):
				}
			}
		}()
		for _, change := range []func(int, ...*machine) admin.DatabaseStatus{x.makeStrong, x.makeMerging} {
			time.Sleep(time.Second)
			began := time.Now()
			change(1, x.sites["us"][0])
			t.Log("a switch takes", time.Since(began))
		}
		time.Sleep(time.Second)
		close(stop)
		<-stopped
		time.Sleep(time.Second)
		for _, c := range writers {
			want(t, c, len(written), append([]any{"EXISTS"}, written...)...)
		}
	})
}

func TestAStandaloneClusterOutlivesTheLossOfAnyOfThreeSites(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(80*time.Millisecond, threeSites, standalone)
		x.wantVoters(0, "eu", "eu eu sa sa us")
		for _, m := range x.all {
			m.awaitReadyz(time.Minute)
		}
		us := x.sites["us"][2].client()
		want(t, us, 1, "INCR", "n")
		x.cutOff("eu")
		began := time.Now()
		w.eventually(8*time.Second, "another site leads", func() string {
			if n, err := us.Get(background, "n").Int(); n != 1 {
				return fmt.Sprint(n, err)
			}
			return ""
		})
		t.Log("the failover takes", time.Since(began))
		want(t, us, 2, "INCR", "n")
		w.net.HealAll()
		x.wantVoters(0, "eu", "eu eu sa sa us")
		want(t, us, 3, "INCR", "n")
	})
}
