package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// wan is a world whose machines are in several sites.
type wan struct {
	*world
	siteOf    sync.Map              // the name of a site, by IP address
	sites     map[string][]*machine // by name
	roundTrip time.Duration
	loss      atomic.Int64 // per thousand segments between sites, each of which costs a retransmission
}

// retransmission is how long TCP waits for an acknowledgement, beyond the round trip.
const retransmission = 200 * time.Millisecond

// distant gives a world a round trip between machines of different sites.
func (w *world) distant(roundTrip time.Duration) *wan {
	x := &wan{world: w, sites: map[string][]*machine{}, roundTrip: roundTrip}
	w.net.SetLatency(func(from, to string) time.Duration {
		a, isNode := x.siteOf.Load(from)
		b, isPeer := x.siteOf.Load(to)
		if !isNode || !isPeer || a == b {
			return 100 * time.Microsecond
		}
		delay := roundTrip / 2
		for wait := roundTrip + retransmission; x.loss.Load() > int64(random()>>32%1000); wait *= 2 {
			delay += wait
		}
		return delay
	})
	return x
}

// add makes the next machine, in a site, and starts its node.
func (x *wan) add(site string, changes ...change) *machine {
	x.t.Helper()
	m := x.machine(fmt.Sprint("n", len(x.all)+1), append(changes, func(o *node.Options) { o.Site = site })...)
	x.siteOf.Store(m.ip, site)
	x.sites[site] = append(x.sites[site], m)
	if err := m.start(); err != nil {
		x.t.Fatalf("%s does not start: %v", m.name, err)
	}
	return m
}

// threePerSite bootstraps a cluster with three nodes in each site. The first site by name is home.
func (w *world) threePerSite(roundTrip time.Duration, sites []string, changes ...change) *wan {
	w.t.Helper()
	x := w.distant(roundTrip)
	x.bootstrap(sites, changes...)
	return x
}

// bootstrap is threePerSite for a world whose links are set up.
func (x *wan) bootstrap(sites []string, changes ...change) {
	x.t.Helper()
	var names []string
	for i := range 3 * len(sites) {
		names = append(names, fmt.Sprint("n", i+1))
	}
	for i := range names {
		x.add(sites[i/3], append(changes, bootstrapping(names...))...)
	}
	for _, m := range x.all {
		m.ready(time.Minute)
	}
	x.together(time.Minute, x.all...)
	time.Sleep(time.Second) // for the elections
}

// clientsIn returns a client for each node of a site.
func (x *wan) clientsIn(site string) (list []*redis.Client) {
	for _, m := range x.sites[site] {
		list = append(list, m.client(func(o *redis.Options) { o.PoolSize = 100 }))
	}
	return list
}

// cutOff breaks the links between a site and all others.
func (x *wan) cutOff(site string) {
	for name, machines := range x.sites {
		for _, a := range machines {
			for _, b := range x.sites[site] {
				if name != site {
					x.net.CutBoth(a.ip, b.ip)
				}
			}
		}
	}
}
