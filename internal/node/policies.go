package node

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/conflict/policy"
	"shoal/internal/loglimit"
	"shoal/internal/process"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

const (
	resolveWidth      = 16  // keys that are resolved together
	sweepPageKeys     = 256 // that a sweep lists at once
	policyReviewEvery = time.Second
	policyLogEvery    = time.Minute // for the failures of one policy
)

// conflictSource is the resolver's access to the data of the cluster.
type conflictSource interface {
	Ring() *ring.Map
	Exec(ops []wire.Op, out []wire.Result)
	PolicyRoles() []policy.Role
}

// resolver applies the merge policies to the conflicts of the partitions that this node leads. It has one goroutine,
// which works outside the executor's lock and sleeps while there are no policies.
type resolver struct {
	env
	data      conflictSource
	search    resp.Conflicts
	policies  *catalog.Policies
	libraries *catalog.Libraries
	work      chan struct{} // holds a token if a key was queued or the policies have changed

	resolved, failures atomic.Int64 // conflicts, since the start
	logged             loglimit.Kinds

	mu      sync.Mutex
	backlog policy.Backlog
}

func newResolver(e env, data conflictSource, search resp.Conflicts, c *catalog.Catalog) *resolver {
	r := &resolver{
		env: e, data: data, search: search, policies: c.Policies, libraries: c.Functions, work: make(chan struct{}, 1),
	}
	r.policies.Changed = func() { process.Wake(r.work) }
	return r
}

func (r *resolver) withBacklog(f func(*policy.Backlog)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(&r.backlog)
}

// found takes a new conflict. It runs under the executor's lock, so it leaves the matching of patterns to run.
func (r *resolver) found(p ring.Partition, key []byte, leads bool) {
	switch {
	case !r.policies.Current().Active():
	case leads:
		r.withBacklog(func(b *policy.Backlog) { b.Add(key, p) })
		process.Wake(r.work)
	default: // this node may lead again before its next review of the roles
		r.withBacklog(func(b *policy.Backlog) { b.Missed(p) })
	}
}

// run resolves conflicts until the node stops. The node has a ring map.
func (r *resolver) run(merger policy.Merger) {
	var (
		swept      *policy.Set // the policies and the libraries for which the sweeps were started
		sweptCode  string
		nextReview int64
	)
	for !r.tasks.Stopping() {
		set, now := r.policies.Current(), r.clock.Now()
		if !set.Active() {
			r.wait(nil)
			continue
		}
		if set != swept || now >= nextReview {
			roles, code := r.data.PolicyRoles(), r.libraries.Digest()
			r.withBacklog(func(b *policy.Backlog) {
				b.SetRoles(roles)
				if set != swept || code != sweptCode {
					b.SweepAll()
				}
			})
			swept, sweptCode, nextReview = set, code, now+policyReviewEvery.Milliseconds()
		}
		if r.resolveQueued(set, merger) {
			continue
		}
		until := nextReview
		if at := r.sweep(); at != 0 {
			until = min(until, at)
		}
		r.wait(time.After(time.Duration(until-r.clock.Now()) * time.Millisecond))
	}
}

func (r *resolver) wait(timeout <-chan time.Time) {
	select {
	case <-r.tasks.Ctx.Done():
	case <-r.work:
	case <-timeout:
	}
}

// sweep queues the keys of the next page, if one is due. It returns when to call it again, or 0 if no sweep is wanted.
func (r *resolver) sweep() (at int64) {
	var page policy.Page
	began, due := r.clock.Now(), false
	r.withBacklog(func(b *policy.Backlog) { page, at, due = b.NextPage(began) })
	if !due {
		return at
	}
	m := r.data.Ring()
	from, to := page.Range(m)
	listed, result := r.search.List(page.DB, from, to, sweepPageKeys)
	r.withBacklog(func(b *policy.Backlog) {
		for _, key := range listed.Keys {
			b.Add(key.Name, page.Partition)
		}
		if result.Status != wire.OK || listed.Next <= from {
			b.ListFailed(r.clock.Now())
		} else {
			b.Listed(began, r.clock.Now(), page.After(m, listed.Next))
		}
	})
	return began
}

// resolveQueued resolves some keys of the queue, whose operations share batches. It reports whether there were any.
func (r *resolver) resolveQueued(set *policy.Set, merger policy.Merger) bool {
	var keys [][]byte
	r.withBacklog(func(b *policy.Backlog) { keys = b.Take(resolveWidth) })
	if len(keys) == 0 {
		return false
	}
	// The backlog must know the roles that decide here, so that it sweeps again when one of them rises.
	m, roles := r.data.Ring(), r.data.PolicyRoles()
	r.withBacklog(func(b *policy.Backlog) { b.SetRoles(roles) })
	type step struct {
		*policy.Resolution
		ops int // in the last batch
	}
	var open []step
	for _, key := range keys {
		if p, resolves := set.For(key); resolves {
			complete := roles[m.PartitionOfSlot(ring.SlotOf(key))] == policy.LeadsAll
			resolution := &policy.Resolution{Key: key, Policy: p, Level: m.Level(), Complete: complete}
			open = append(open, step{Resolution: resolution})
		}
	}
	var results []wire.Result
	for len(open) > 0 && !r.tasks.Stopping() {
		var batch []wire.Op
		for i, s := range open {
			ops := s.Next(results[:s.ops], merger)
			results, batch, open[i].ops = results[s.ops:], append(batch, ops...), len(ops)
			if len(ops) == 0 {
				r.finish(s.Resolution)
			}
		}
		if open = slices.DeleteFunc(open, func(s step) bool { return s.ops == 0 }); len(open) > 0 {
			results = make([]wire.Result, len(batch))
			r.data.Exec(batch, results)
		}
	}
	return true
}

// finish counts and logs the outcome of a resolution, and arranges a retry if it needs one.
func (r *resolver) finish(done *policy.Resolution) {
	r.resolved.Add(int64(done.Resolved))
	r.failures.Add(int64(done.Failures))
	if done.Retry {
		p := r.data.Ring().PartitionOfSlot(ring.SlotOf(done.Key))
		r.withBacklog(func(b *policy.Backlog) { b.Retry(r.clock.Now(), p) })
	}
	if done.Failures == 0 || r.tasks.Stopping() {
		return
	}
	if skipped, due := r.logged.Of(done.Policy.Pattern).Due(policyLogEvery); due {
		db, key := ring.DatabaseOf(done.Key)
		r.log.Warn("a merge policy failed; the key keeps its siblings", "pattern", done.Policy.Pattern,
			"function", done.Policy.Function, "db", db, "key", fmt.Sprintf("%.200s", key),
			"cause", fmt.Sprintf("%.500s", done.Cause), "skipped", skipped)
	}
}
