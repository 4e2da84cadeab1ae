package topkeys

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"shoal/ring"
)

const (
	pageTime  = 2 * time.Second // after which Largest starts no further partition
	replyTime = 2 * time.Second // that a member has beyond the time of its work
)

// Members reaches the Responders of all nodes, including this one.
type Members interface {
	Map() *ring.Map
	Reachable(ring.NodeID) bool
	Ask(ctx context.Context, to ring.Member, q Request) (Reply, error)
}

// Cluster ranks the keys of all nodes.
type Cluster struct {
	Members Members
	Sampler *Sampler // of this node
}

// Page is the largest keys of some consecutive partitions.
type Page struct {
	Keys []Key
	Next int      // the first partition after them
	Gaps []string // a sentence for each partition that was not read completely
}

// Largest walks partitions, beginning with from, until the last one or for about two seconds.
func (c *Cluster) Largest(ctx context.Context, user string, from, count int) (Page, error) {
	m, page, best := c.Members.Map(), Page{Next: from}, ranking{size: count}
	for began := time.Now(); page.Next < m.Q && time.Since(began) < pageTime && ctx.Err() == nil; {
		round := c.nextRound(m, page.Next)
		keys, gaps := make([][]Key, len(round)), make([]error, len(round))
		var all sync.WaitGroup
		for i, owners := range round {
			q := Request{User: user, Walk: new(ring.Partition(page.Next + i)), Count: count}
			all.Go(func() { keys[i], gaps[i] = c.walk(ctx, owners, q) })
		}
		all.Wait()
		for i := range round {
			best.add(keys[i]...)
			if gaps[i] != nil {
				page.Gaps = append(page.Gaps, fmt.Sprintf("partition %d %v", page.Next+i, gaps[i]))
			}
		}
		page.Next += len(round)
	}
	page.Keys = best.keys
	return page, ctx.Err()
}

// nextRound returns the reachable owners of as many consecutive partitions as can be walked on different nodes. Each
// list begins with the owner to ask first.
func (c *Cluster) nextRound(m *ring.Map, from int) (round [][]ring.Member) {
	busy := map[ring.NodeID]bool{}
	for p := from; p < m.Q; p++ {
		var owners []ring.Member
		for _, id := range m.OwnersOf(ring.Partition(p)) {
			if x, ok := m.Member(id); ok && c.Members.Reachable(id) {
				owners = append(owners, x)
			}
		}
		if idle := slices.IndexFunc(owners, func(x ring.Member) bool { return !busy[x.ID] }); idle >= 0 {
			owners[0], owners[idle] = owners[idle], owners[0]
			busy[owners[0].ID] = true
		} else if len(owners) > 0 {
			break
		}
		round = append(round, owners)
	}
	return round
}

// walk asks one owner after another. The error is the rest of a sentence about the partition, and may come with keys.
func (c *Cluster) walk(ctx context.Context, owners []ring.Member, q Request) ([]Key, error) {
	ctx, cancel := context.WithTimeout(ctx, maxWalkTime+replyTime)
	defer cancel()
	gap := errors.New("has no reachable owner")
	for _, x := range owners {
		switch r, err := c.Members.Ask(ctx, x, q); {
		case err != nil:
			gap = fmt.Errorf("cannot be read from %s: %w", x.Name, err)
		case r.Err != "":
			gap = fmt.Errorf("cannot be read from %s: %s", x.Name, r.Err)
		case r.Unfinished:
			return r.Keys, fmt.Errorf("was not read to its end within %v", maxWalkTime)
		default:
			return r.Keys, nil
		}
	}
	return nil, gap
}

// Busiest samples the commands on all reachable nodes for a time, and returns keys with their estimated calls. It fails
// if one of those nodes cannot sample, because the ranking would be misleading.
func (c *Cluster) Busiest(ctx context.Context, user string, d time.Duration, count int) ([]Key, error) {
	ctx, cancel := context.WithTimeout(ctx, d+replyTime)
	defer cancel()
	members := slices.DeleteFunc(slices.Clone(c.Members.Map().Members),
		func(x ring.Member) bool { return !c.Members.Reachable(x.ID) })
	replies, errs := make([]Reply, len(members)), make([]error, len(members))
	var all sync.WaitGroup
	for i, x := range members {
		q := Request{User: user, SampleMs: d.Milliseconds(), Count: busiestPerNode}
		all.Go(func() { replies[i], errs[i] = c.Members.Ask(ctx, x, q) })
	}
	all.Wait()
	calls := map[name]int64{}
	for i, r := range replies {
		if r.Err != "" {
			errs[i] = errors.New(r.Err)
		}
		if errs[i] != nil {
			return nil, fmt.Errorf("%s cannot sample its commands: %w", members[i].Name, errs[i])
		}
		for _, k := range r.Keys {
			calls[name{k.DB, string(k.Name)}] += k.Amount
		}
	}
	best := ranking{size: count}
	for n, sum := range calls {
		best.add(Key{DB: n.db, Name: []byte(n.key), Amount: sum})
	}
	return best.keys, nil
}
