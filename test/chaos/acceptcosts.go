package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
)

const (
	costClients = 50
	costTurns   = 5
	tickMicros  = 10_000 // of the times in /proc
)

// commandCosts measures the CPU of all nodes for a SET, a SET NX that wins, a release by script that removes that lock,
// an INCR, and a release by a script that is none of the usual ones: in turn, on new keys, by plain clients,
// one command at a time and in pipelines of 16.
func commandCosts(ctx context.Context, h *house) error {
	nodes, err := h.three(ctx)
	if err != nil {
		return err
	}
	if err := releaseScript.Load(ctx, nodes[0].client).Err(); err != nil {
		return err
	}
	interpreted, err := nodes[0].client.ScriptLoad(ctx, `return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])`).Result()
	if err != nil {
		return err
	}
	conns := make([]*bare, costClients)
	for i := range conns {
		if conns[i], err = dialBare(ctx, nodes[i%len(nodes)].addr); err != nil {
			return err
		}
	}
	const token = "0123456789abcdef0123456789abcdef"
	commands := []struct {
		reply string
		add   func(b *bare, key string)
	}{
		{"+OK", func(b *bare, key string) { b.add("SET", "s"+key, token) }},
		{"+OK", func(b *bare, key string) { b.add("SET", "l"+key, token, "NX") }},
		{":1", func(b *bare, key string) { b.add("EVALSHA", releaseScript.Hash(), "1", "l"+key, token) }},
		{":1", func(b *bare, key string) { b.add("INCR", "n"+key) }},
		{":1", func(b *bare, key string) { b.add("EVALSHA", interpreted, "1", "s"+key, token) }},
	}
	for _, depth := range []int{1, 16} {
		var claim, release, count []float64
		for turn := range costTurns {
			var us []float64
			for _, c := range commands {
				cost, err := cpuOfEach(nodes, conns, h.some(40_000), slices.Repeat([]string{c.reply}, depth), fmt.Sprint(depth, ":", turn, ":"), c.add)
				if err != nil {
					return err
				}
				us = append(us, cost)
			}
			h.say("%2d at a time: SET %.1f, SET NX %.1f, release %.1f, INCR %.1f, interpreted release %.1f µs", depth, us[0], us[1], us[2], us[3], us[4])
			claim, release, count = append(claim, us[1]/us[0]), append(release, us[2]-us[0]), append(count, us[3]/us[0])
		}
		h.measured("SET NX", median(claim), 1.1, "x SET")
		h.measured("INCR", median(count), 1.15, "x SET")
		h.measured("release by script", median(release), 5, "µs more than SET")
	}
	return nil
}

// cpuOfEach sends a command for each of about so many keys, as many at a time as there are replies, and answers the
// nodes' µs for one.
func cpuOfEach(nodes []*node, conns []*bare, keys int, replies []string, prefix string, add func(*bare, string)) (float64, error) {
	spent := func() (ticks int64) {
		for _, n := range nodes {
			ticks += used(n.cmd.Process.Pid)
		}
		return ticks
	}
	each := max(1, keys/len(conns)/len(replies)) * len(replies)
	before, errs := spent(), make([]error, len(conns))
	var all sync.WaitGroup
	for i, b := range conns {
		all.Go(func() {
			for k := 1; k <= each && errs[i] == nil; k++ {
				if add(b, prefix+strconv.Itoa(i*each+k)); k%len(replies) == 0 {
					errs[i] = b.exchange(replies...)
				}
			}
		})
	}
	all.Wait()
	return float64(spent()-before) * tickMicros / float64(each*len(conns)), errors.Join(errs...)
}
