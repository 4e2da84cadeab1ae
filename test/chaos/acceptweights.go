package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// weighed is how many nodes it takes for one to hold three times what each other does: a node has at most one of the
// three copies of a key.
const weighed = 7

// weights gives one node the weight 3 and measures its share of partitions, keys and work. Then the nodes get three
// zones, each of which must hold one copy of everything.
func weights(ctx context.Context, h *house) error {
	var nodes []*node
	for i := range weighed {
		nodes = append(nodes, h.node(i, string(rune('a'+i))))
	}
	if err := cluster(ctx, nodes...); err != nil {
		return err
	}
	g := &grower{house: h}
	s, err := stock(ctx, h.some(30_000), nodes...)
	if err = errors.Join(err, g.types(ctx, nodes[1], "WEIGHT", "a", 3)); err != nil {
		return err
	}
	h.measured("SLOTS, SHARDS and NODES of all nodes follow the last move after",
		followed(ctx, nodes).Seconds(), 2, "s")
	if err := h.operate(ctx, nodes[1], nil, "status", "--wait"); err != nil {
		return err
	}
	before := make([]map[string]int64, weighed)
	thrice := func(name string, within float64) {
		var grew [2]float64 // the heavy node, all others
		for i, n := range nodes {
			grew[min(i, 1)] += float64(n.info(ctx, "everything")[name] - before[i][name])
		}
		times := grew[0] / max(1, grew[1]) * (weighed - 1)
		h.measured(fmt.Sprintf("%s is %.2f times that of another node, which misses 3 by", name, times),
			math.Abs(times-3), within, "times")
	}
	thrice("ring_replicas", 0.1)
	thrice("replica_keys", 0.1)
	for i, n := range nodes {
		before[i] = n.info(ctx, "everything")
	}
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{nodes[1].Addr}})
	defer c.Close()
	for batch := range slices.Chunk(upTo(len(s.tried)), pipelineOf) {
		p := c.Pipeline()
		for _, i := range batch {
			p.Set(ctx, s.key(i), s.value(i, 1), 0)
			p.Get(ctx, s.key(i))
		}
		if _, err := p.Exec(ctx); err != nil {
			return err
		}
	}
	thrice("total_commands_processed", 0.3)
	return g.zoned(ctx, nodes)
}

// followed waits until some node knows that no partition is to move any more, and says how long after that any node
// still changed what it tells clients.
func followed(ctx context.Context, nodes []*node) (lag time.Duration) {
	told := make([]string, len(nodes))
	var ended time.Time
	begun := nodes[1].field(ctx, "ring", "ring_epoch")
	for ; ctx.Err() == nil && (ended.IsZero() || time.Since(ended) < 2*noticeAfter); sleep.For(ctx, 2*lookEvery) {
		for i, n := range nodes {
			if x := n.info(ctx, "ring"); ended.IsZero() && x["ring_epoch"] > int64(begun) && x["ring_moving"] == 0 {
				ended = time.Now()
			}
			if now := n.topology(ctx); now != told[i] {
				told[i] = now
				if !ended.IsZero() {
					lag = time.Since(ended)
				}
			}
		}
	}
	if len(slices.Compact(told)) > 1 {
		return time.Since(ended) // and they differ still
	}
	return lag
}

// topology is who has which slots, as a node tells it to clients in each of the three ways.
func (n *node) topology(ctx context.Context) string {
	lines := []string{fmt.Sprint(n.client.Do(ctx, "CLUSTER", "SLOTS").Val())}
	for _, shard := range n.client.ClusterShards(ctx).Val() {
		lines = append(lines, fmt.Sprint(shard.Nodes[0].Port, shard.Slots))
	}
	for line := range strings.Lines(n.client.ClusterNodes(ctx).Val()) {
		if words := strings.Fields(line); len(words) > 8 {
			lines = append(lines, fmt.Sprint(words[1], words[8:]))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// zoned puts the nodes into three zones and wants the owners of each slot to be in all three.
func (g *grower) zoned(ctx context.Context, nodes []*node) error {
	zones := map[string]int{}
	for i, n := range nodes {
		zones[n.Addr] = (i + 2) / 3 // the heavy node is one by itself
		if err := g.types(ctx, nodes[1], "ZONE", n.Name, fmt.Sprint("z", zones[n.Addr])); err != nil {
			return err
		}
	}
	if err := g.settles(ctx, nodes...); err != nil {
		return err
	}
	//lint:ignore SA1019 SHARDS lists each range with one node only
	ranges, err := nodes[0].client.ClusterSlots(ctx).Result()
	crowded := 0
	for _, r := range ranges {
		in := map[int]bool{}
		for _, n := range r.Nodes {
			in[zones[n.Addr]] = true
		}
		if len(in) < ownersOf {
			crowded++
		}
	}
	g.measured("not in all three zones", float64(crowded), 0, fmt.Sprintf("of %d ranges of slots", len(ranges)))
	return err
}
