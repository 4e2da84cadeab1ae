package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// WAN is a world whose machines are in several sites.
type WAN struct {
	*World
	SiteOf    sync.Map              // the name of a site, by IP address
	Sites     map[string][]*Machine // by name
	RoundTrip time.Duration
	Loss      atomic.Int64 // per thousand segments between sites, each of which costs a retransmission
}

// retransmission is how long TCP waits for an acknowledgement, beyond the round trip.
const retransmission = 200 * time.Millisecond

// maxLosses is how often one segment can be lost. A third loss is longer than a distant peer may be silent.
const maxLosses = 2

// Distant gives a world a round trip between machines of different sites.
func (w *World) Distant(roundTrip time.Duration) *WAN {
	x := &WAN{World: w, Sites: map[string][]*Machine{}, RoundTrip: roundTrip}
	w.Net.SetLatency(func(from, to string) time.Duration {
		a, isNode := x.SiteOf.Load(from)
		b, isPeer := x.SiteOf.Load(to)
		if !isNode || !isPeer || a == b {
			return 100 * time.Microsecond
		}
		delay := roundTrip / 2
		for losses := 0; losses < maxLosses && x.Loss.Load() > int64(Random()>>32%1000); losses++ {
			delay += (roundTrip + retransmission) << losses
		}
		return delay
	})
	return x
}

// Add makes the next machine, in a site, and starts its node.
func (x *WAN) Add(site string, changes ...Change) *Machine {
	x.T.Helper()
	m := x.Machine(fmt.Sprint("n", len(x.All)+1), append(changes, func(o *node.Options) { o.Site = site })...)
	x.SiteOf.Store(m.IP, site)
	x.Sites[site] = append(x.Sites[site], m)
	if err := m.Start(); err != nil {
		x.T.Fatalf("%s does not start: %v", m.Name, err)
	}
	return m
}

// ThreePerSite bootstraps a cluster with three nodes in each site. The first site by name is home.
func (w *World) ThreePerSite(roundTrip time.Duration, sites []string, changes ...Change) *WAN {
	w.T.Helper()
	x := w.Distant(roundTrip)
	x.Bootstrap(sites, changes...)
	return x
}

// Bootstrap is ThreePerSite for a world whose links are set up.
func (x *WAN) Bootstrap(sites []string, changes ...Change) {
	x.T.Helper()
	var names []string
	for i := range 3 * len(sites) {
		names = append(names, fmt.Sprint("n", i+1))
	}
	for i := range names {
		x.Add(sites[i/3], append(changes, Bootstrapping(names...))...)
	}
	for _, m := range x.All {
		m.Ready(time.Minute)
	}
	x.Together(time.Minute, x.All...)
	time.Sleep(time.Second) // for the elections
}

// ClientsIn returns a client for each node of a site.
func (x *WAN) ClientsIn(site string) (list []*redis.Client) {
	for _, m := range x.Sites[site] {
		list = append(list, m.Client(func(o *redis.Options) { o.PoolSize = 100 }))
	}
	return list
}

// CutOff breaks the links between a site and all others.
func (x *WAN) CutOff(site string) {
	for name, machines := range x.Sites {
		for _, a := range machines {
			for _, b := range x.Sites[site] {
				if name != site {
					x.Net.CutBoth(a.IP, b.IP)
				}
			}
		}
	}
}

var TwoSites, ThreeSites = []string{"eu", "us"}, []string{"eu", "sa", "us"}

// InTwoSites runs a test with the sites eu, which is home, and us, 80 ms apart.
func InTwoSites(t *testing.T, test func(t *testing.T, x *WAN), changes ...Change) {
	InBubble(t, func(t *testing.T, w *World) { test(t, w.ThreePerSite(80*time.Millisecond, TwoSites, changes...)) })
}
