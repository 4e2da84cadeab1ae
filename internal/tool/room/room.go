package room

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dustin/go-humanize"

	"shoal/internal/snapshot"
	"shoal/internal/tool/remote"
)

// Eviction follows the writes that cause it, so Evicted waits this long for a node that is above its limit.
const (
	evictionWait = 5 * time.Second
	evictionPoll = 50 * time.Millisecond
)

// crossingWait is how long Evicted waits for the writes to reach the other sites.
const crossingWait = time.Minute

// Reading is the state of a cluster's memory at one moment.
type Reading struct {
	// Unchecked says why some or all nodes are missing from the reading. It is nil if none is.
	Unchecked error

	at    remote.Options
	nodes []node
	taken time.Time
}

// Measure reads the memory of all nodes of the cluster that a node belongs to. It needs the permissions +info and,
// for the other nodes' addresses, +snapshot|info. Without them it returns what it could learn. It asks the nodes of all
// sites, because an eviction in one deletes the key in all.
func Measure(ctx context.Context, at remote.Options) Reading {
	first, err := ask(ctx, at)
	if err != nil {
		return Reading{Unchecked: err}
	}
	r := Reading{at: at, nodes: []node{first}}
	if first.members > 1 {
		r.Unchecked = r.addOthers(ctx, at)
	}
	r.taken = time.Now()
	return r
}

// addOthers adds the nodes that the first one knows.
func (r *Reading) addOthers(ctx context.Context, at remote.Options) error {
	limited, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	info, err := remote.Snapshots{Options: at}.Info(limited)
	if err != nil {
		return fmt.Errorf("only %s was asked, because it does not name the other nodes (%w)", at.Addr, err)
	}
	first := r.nodes[0]
	addresses, members := holders(info, first)
	var others []remote.Options
	for _, addr := range addresses {
		other := at
		other.Addr = addr
		others = append(others, other)
	}
	answers, err := askAll(ctx, others)
	for _, n := range answers {
		// The first node's address may be a load balancer's, so the node's own one replaces it.
		r.nodes = slices.DeleteFunc(r.nodes, func(known node) bool { return known.id == n.id })
		r.nodes = append(r.nodes, n)
	}
	for _, site := range info.Sites {
		r.placeIn(site)
	}
	if first.site != "" && len(info.Sites) == 0 { // an earlier version
		return cmp.Or(err, fmt.Errorf("only the nodes of the site %s were asked", first.site))
	}
	if int64(len(r.nodes)) < members {
		return cmp.Or(err, fmt.Errorf("only %d of %d nodes are up", len(r.nodes), members))
	}
	return nil
}

// holders returns the addresses of the live nodes that hold data, and how many such nodes there are, live or not.
func holders(info snapshot.Info, first node) (addresses []string, members int64) {
	if len(info.Sites) == 0 {
		return info.Addresses, first.members
	}
	for _, site := range info.Sites {
		if site.Replicas > 0 {
			addresses = append(addresses, site.Addresses...)
			members += int64(site.Nodes)
		}
	}
	return addresses, members
}

// placeIn corrects the share of the data that a site's nodes get, because each site has its own replicas. The nodes
// of a site without replicas leave the reading.
func (r *Reading) placeIn(site snapshot.Site) {
	if site.Replicas == 0 {
		r.nodes = slices.DeleteFunc(r.nodes, func(n node) bool { return n.site == site.Name })
	}
	for i, n := range r.nodes {
		if n.site == site.Name {
			r.nodes[i].members, r.nodes[i].replicas = int64(site.Nodes), int64(site.Replicas)
		}
	}
}

// askAll returns the answers of the nodes that give one, and the first failure.
func askAll(ctx context.Context, all []remote.Options) ([]node, error) {
	answers := make([]node, len(all))
	failures := make([]error, len(all))
	var asking sync.WaitGroup
	for i, o := range all {
		asking.Go(func() { answers[i], failures[i] = ask(ctx, o) })
	}
	asking.Wait()
	answers = slices.DeleteFunc(answers, func(n node) bool { return n.Addr == "" })
	return answers, cmp.Or(failures...)
}

// Fits returns an error that names the cause and the remedy if so many more bytes, counted once and not for each
// replica, would take a node above its maxmemory. It assumes that the data spreads evenly over the nodes.
func (r Reading) Fits(bytes int64) error {
	limited := slices.DeleteFunc(slices.Clone(r.nodes), func(n node) bool { return n.limit == 0 })
	if len(limited) == 0 {
		return nil
	}
	fullest := slices.MinFunc(limited, func(a, b node) int { return cmp.Compare(a.free(), b.free()) })
	if float64(bytes) <= fullest.free() {
		return nil
	}
	outcome := "refuse writes"
	if fullest.evicts() {
		outcome = "evict keys"
	}
	return fmt.Errorf("the data needs about %s, but the cluster has room for %s, and would then %s (%s has "+
		"maxmemory %s and the policy %s): raise maxmemory on every node", size(bytes), size(int64(fullest.free())),
		outcome, fullest.Addr, size(fullest.limit), fullest.policy)
}

func size(bytes int64) string { return humanize.IBytes(uint64(bytes)) }

// Evicted counts the keys that the nodes of the reading have evicted since it was taken, whoever wrote those keys. If
// unchecked is not nil, it says why there may be more. It does not repeat Unchecked.
func (r Reading) Evicted(ctx context.Context) (keys int64, unchecked error) {
	uncrossed := r.awaitCrossing(ctx)
	elapsed := int64(time.Since(r.taken) / time.Second)
	answers, unchecked := r.askAfterEviction(ctx)
	for _, now := range answers {
		i := slices.IndexFunc(r.nodes, func(n node) bool { return n.id == now.id })
		switch {
		case i < 0:
			unchecked = fmt.Errorf("another node now answers at %s", now.Addr)
		case now.uptime < r.nodes[i].uptime+elapsed || now.evicted < r.nodes[i].evicted:
			keys += now.evicted
			if now.limit > 0 {
				unchecked = fmt.Errorf("%s has restarted or reset its statistics", now.Addr)
			}
		default:
			keys += now.evicted - r.nodes[i].evicted
		}
	}
	return keys, cmp.Or(unchecked, uncrossed)
}

// awaitCrossing waits until every site has the writes so far, if a site may evict keys to make room for them.
func (r Reading) awaitCrossing(ctx context.Context) error {
	if !slices.ContainsFunc(r.nodes, func(n node) bool { return n.site != "" && n.mayEvict() }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, crossingWait+askTimeout)
	defer cancel()
	options := r.at.Redis(0)
	options.ReadTimeout = crossingWait + askTimeout
	client := remote.NewClient(options)
	defer client.Close()
	if err := client.Do(ctx, "IMPORT", "SETTLE", crossingWait.Milliseconds()).Err(); err != nil {
		return fmt.Errorf("some keys may not have reached every site yet (%w)", err)
	}
	return nil
}

// askAfterEviction asks the nodes of the reading again, until none has keys left to evict.
func (r Reading) askAfterEviction(ctx context.Context) ([]node, error) {
	var all []remote.Options
	for _, n := range r.nodes {
		all = append(all, n.Options)
	}
	deadline := time.Now().Add(evictionWait)
	for {
		answers, err := askAll(ctx, all)
		i := slices.IndexFunc(answers, node.isEvicting)
		if i < 0 {
			return answers, err
		}
		if time.Now().After(deadline) {
			return answers, fmt.Errorf("%s is still above its maxmemory", answers[i].Addr)
		}
		select {
		case <-ctx.Done():
			return answers, ctx.Err()
		case <-time.After(evictionPoll):
		}
	}
}
