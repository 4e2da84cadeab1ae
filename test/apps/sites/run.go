//go:build unix

package sites

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"shoal/test/apps/drivers"
)

const limiterPrefix = "rl:"

// Rules are the site rules that the cluster must have, by prefix.
var Rules = map[string]string{limiterPrefix: "local", "bull:": "home"}

var scripts = map[string]string{"limit": limitScript, "extend": extendScript, "release": releaseScript}

// relays are the client libraries other than go-redis.
var relays = []*drivers.Library{drivers.IORedisRelay, drivers.RedisPyRelay, drivers.RedisRbRelay}

// Node is a server.
type Node struct{ Site, Addr string }

// Config describes a run.
type Config struct {
	Nodes []Node // those of a site are adjacent
	Dir   string // for the drivers and their logs
	Seed  uint64
}

func sitesOf(nodes []Node) (sites []string) {
	for _, n := range nodes {
		sites = append(sites, n.Site)
	}
	return slices.Compact(sites)
}

// Run is the running applications.
type Run struct {
	Config
	alive context.Context // ends if a driver fails
	abort context.CancelCauseFunc

	clients []*client
	webs    []*web
	lockers []*locker
	queue   queue

	stopClients context.CancelFunc
	running     sync.WaitGroup
}

// Start starts the applications. The caller must call Close.
func Start(ctx context.Context, config Config) (*Run, error) {
	r := &Run{Config: config}
	r.alive, r.abort = context.WithCancelCause(ctx)
	going, stop := context.WithCancel(r.alive)
	r.stopClients = stop
	if err := r.connect(); err != nil {
		r.Close()
		return nil, err
	}
	for i, w := range r.webs {
		r.running.Go(func() { w.run(going, rand.New(rand.NewPCG(r.Seed, uint64(2*i)))) })
	}
	for i, l := range r.lockers {
		r.running.Go(func() { l.run(going, rand.New(rand.NewPCG(r.Seed, uint64(2*i+1)))) })
	}
	return r, nil
}

func (r *Run) connect() error {
	for _, site := range sitesOf(r.Nodes) {
		forWebs, err := r.newClients(site)
		if err != nil {
			return err
		}
		forLockers, err := r.newClients(site)
		if err != nil {
			return err
		}
		for i := range forWebs {
			r.webs = append(r.webs, &web{forWebs[i], map[string]string{}, map[string]int{}})
			r.lockers = append(r.lockers, &locker{client: forLockers[i]})
		}
	}
	return r.queue.start(r.alive, r.Config)
}

// newClients returns a client of each library, once each has made a call.
func (r *Run) newClients(site string) ([]*client, error) {
	config := drivers.Config{Scripts: scripts}
	for _, n := range r.Nodes {
		config.URLs = append(config.URLs, drivers.URL(n.Addr, 0))
	}
	clients := []*client{r.newClient(newGoRedis(r.alive, r.Nodes), "go-redis", site)}
	for _, library := range relays {
		relay, err := drivers.StartRelay(r.alive, r.Dir, library, config)
		if err != nil {
			return nil, err
		}
		clients = append(clients, r.newClient(relay, library.Name, site))
	}
	for _, c := range clients {
		c.expect("", drivers.Get, "absent")
	}
	return clients, context.Cause(r.alive)
}

func (r *Run) newClient(l library, name, site string) *client {
	c := &client{library: l, name: name, site: site, answered: map[int]time.Time{}, abort: r.abort}
	for i, n := range r.Nodes {
		if n.Site == site {
			c.nodes = append(c.nodes, i)
		}
	}
	r.clients = append(r.clients, c)
	return c
}

// Err says why the applications have ended early, or is nil.
func (r *Run) Err() error {
	select {
	case <-r.queue.process.Exited():
		return r.queue.process.Wait()
	default:
		return context.Cause(r.alive)
	}
}

// Stop ends the load. The cluster must have recovered, so that BullMQ can run its remaining jobs.
func (r *Run) Stop() error {
	r.stopClients()
	r.running.Wait()
	if err := r.Err(); err != nil {
		return err
	}
	return r.queue.stop(r.alive)
}

// Close ends all drivers.
func (r *Run) Close() {
	r.abort(nil)
	r.running.Wait()
	for _, c := range r.clients {
		c.Close()
	}
	if r.queue.process != nil {
		r.queue.process.Kill()
	}
}

// Judge applies the rules in the package comment. It must follow Stop, once the sites have exchanged all writes.
func (r *Run) Judge(ctx context.Context, faults Faults) (*Report, error) {
	report := &Report{}
	for _, w := range r.webs {
		judgeLocal(w.client, r.Nodes, faults, report)
	}
	var holds []hold
	for _, l := range r.lockers {
		holds = append(holds, l.holds...)
		report.note("locks, %s: %d held, %d calls, %d failed", l, len(l.holds), len(l.calls), countFailed(l.calls))
		if len(l.holds) == 0 {
			report.violate(noProgress, "%s never had a lock", l)
		}
	}
	judgeHolds(holds, report)
	for _, c := range r.clients {
		for _, text := range c.wrong {
			report.violate(wrongReply, "%s", text)
		}
	}
	r.queue.judge(r.Nodes, report)
	for i, n := range r.Nodes {
		if i > 0 && n.Site == r.Nodes[i-1].Site {
			continue
		}
		if err := r.readBack(ctx, n, report); err != nil {
			return report, err
		}
	}
	return report, nil
}
