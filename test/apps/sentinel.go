//go:build unix

package apps

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/test/apps/drivers"
)

const (
	sharedKey = "incr"
	incrPause = 20 * time.Millisecond
)

// DefaultGoRedis names the go-redis client without options. If the Sentinel that it uses fails together with the
// master, it tries that one eight times before it asks another. Each try takes 0.4 s after a kill, and 5 s in a pause.
const DefaultGoRedis = "go-redis, defaults"

// sentinel returns Config.Sentinel with the database, or nil.
func (e *env) sentinel() *drivers.Sentinel {
	if e.Sentinel == nil {
		return nil
	}
	s := *e.Sentinel
	s.Database = e.Database
	return &s
}

// sharedCounter has one client of each library. They increment the same key, and follow a new master at different
// moments, so the key has writers on both sides of a network partition.
type sharedCounter struct {
	*env
	drivers     []*driver
	stopGoRedis []func()
}

func (a *sharedCounter) start(ctx context.Context) error {
	if a.Sentinel == nil {
		return errors.New("it needs Sentinel ports")
	}
	config := drivers.Config{Sentinel: a.sentinel(), Counter: sharedKey, PauseMs: incrPause.Milliseconds()}
	for _, library := range []*drivers.Library{drivers.IORedis, drivers.RedisPy, drivers.RedisRb} {
		d := &driver{env: a.env, library: library}
		if err := d.startWith(ctx, config); err != nil {
			return err
		}
		a.drivers = append(a.drivers, d)
	}
	a.startGoRedis(ctx, DefaultGoRedis, &redis.FailoverOptions{})
	a.startGoRedis(ctx, "go-redis", &redis.FailoverOptions{
		MaxRetries: -1, DialerRetries: 1, ReadTimeout: time.Duration(a.Sentinel.TimeoutMs) * time.Millisecond,
	})
	return nil
}

func (a *sharedCounter) startGoRedis(ctx context.Context, name string, options *redis.FailoverOptions) {
	options.MasterName, options.DB = a.Sentinel.Name, a.Database
	for _, n := range a.Sentinel.Nodes {
		options.SentinelAddrs = append(options.SentinelAddrs, n.Host+":"+strconv.Itoa(n.Port))
	}
	client, stopped := redis.NewFailoverClient(options), make(chan struct{})
	going, stop := context.WithCancel(ctx)
	a.running.Go(func() {
		defer close(stopped)
		defer client.Close()
		for sleep.For(going, incrPause) {
			c := call{op: opIncr, library: name, from: time.Now()}
			c.value, c.err = client.Incr(ctx, sharedKey).Result()
			a.record(c)
		}
	})
	a.stopGoRedis = append(a.stopGoRedis, func() {
		stop()
		<-stopped
	})
}

func (a *sharedCounter) finish(ctx context.Context) (verdict, error) {
	for _, stop := range a.stopGoRedis {
		stop()
	}
	for _, d := range a.drivers {
		if err := d.stopProducers(); err != nil {
			return verdict{}, err
		}
		d.process.Kill()
	}
	last := call{op: opGet, from: time.Now()}
	if last.value, last.err = a.clients[0].Get(ctx, sharedKey).Int64(); last.err != nil {
		return verdict{}, last.err
	}
	a.record(last)
	v := judgeCounter(a.sorted())
	// The libraries resend a command without telling, so the calls set no upper limit for the counter.
	v.findings = slices.DeleteFunc(v.findings, func(f finding) bool { return f.anomaly == refusedApplied })
	return v, nil
}

// Pause is the longest time for which a client made no progress because of one fault.
type Pause struct {
	Client string // a library, or the workers of one
	Worker bool
	Fault  Fault
	Length time.Duration
	Errors int  // failed calls
	Stuck  bool // it made no progress in the last moments of the fault
}

// stuckWithin is the time before the end of a fault in which a client that has found the new master makes progress.
const stuckWithin = time.Second

// Pauses returns a Pause for each library and fault. A pause belongs to the fault in which, or after which, it ended.
func (r *Report) Pauses() (pauses []Pause) {
	type client struct {
		name   string
		worker bool
	}
	var clients []client
	calls := map[client][]call{}
	for _, row := range r.rows {
		for _, c := range row.calls {
			by := client{cmp.Or(c.library, row.app), c.op == opClaim}
			if !by.worker && c.op != opAdd && c.op != opIncr {
				continue
			}
			if by.worker {
				by.name += " workers"
			}
			if calls[by] == nil {
				clients = append(clients, by)
			}
			calls[by] = append(calls[by], c)
		}
	}
	slices.SortFunc(clients, func(a, b client) int { return cmp.Compare(a.name, b.name) })
	for _, by := range clients {
		for _, p := range r.pausesOf(calls[by]) {
			p.Client, p.Worker = by.name, by.worker
			pauses = append(pauses, p)
		}
	}
	return pauses
}

// pausesOf takes the calls of one client, in the order in which they ended.
func (r *Report) pausesOf(calls []call) []Pause {
	pauses := make([]Pause, len(r.faults))
	for i, f := range r.faults {
		pauses[i] = Pause{Fault: f, Stuck: true}
	}
	var last time.Time
	for _, c := range calls {
		p := &pauses[r.faultBefore(c.to)]
		if c.err != nil {
			p.Errors++
			continue
		}
		if !last.IsZero() && c.to.After(p.Fault.From) {
			p.Length = max(p.Length, c.to.Sub(last))
		}
		if left := p.Fault.To.Sub(c.to); left >= 0 && left < stuckWithin {
			p.Stuck = false
		}
		last = c.to
	}
	return pauses
}
