package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	costClients = 50
	costTurns   = 40 // short ones: a machine is not equally fast from second to second
)

// commandCosts measures the CPU of all nodes for a SET, a SET NX that wins, a release by script that removes that lock,
// an INCR, and a release by a script that is none of the usual ones: in turn, on new keys, by plain clients,
// one command at a time and in pipelines of 16. Tombstones are reaped seconds later, in whichever turn: that
// is no part of the difference between a release and a SET.
func commandCosts(ctx context.Context, h *house) error {
	nodes, err := h.three(ctx)
	if err != nil {
		return err
	}
	if err := releaseScript.Load(ctx, nodes[0].client).Err(); err != nil {
		return err
	}
	interpreted, err := nodes[0].client.ScriptLoad(ctx,
		`return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])`).Result()
	if err != nil {
		return err
	}
	conns := make([]*bare, costClients)
	for i := range conns {
		if conns[i], err = dialBare(ctx, nodes[i%len(nodes)].Addr); err != nil {
			return err
		}
	}
	const token = "0123456789abcdef0123456789abcdef"
	set := func(prefix string) costed {
		return costed{"+OK", func(b *bare, key string) { b.add("SET", prefix+key, token) }}
	}
	release := func(sha, prefix string) costed {
		return costed{":1", func(b *bare, key string) { b.add("EVALSHA", sha, "1", prefix+key, token) }}
	}
	claim := costed{"+OK", func(b *bare, key string) { b.add("SET", "l"+key, token, "NX") }}
	count := costed{":1", func(b *bare, key string) { b.add("INCR", "n"+key) }}
	keys, depths := h.some(200_000), []int{1, 16}
	for _, depth := range depths {
		us, err := inTurns(nodes, conns, keys, depth, set("s"), claim, count)
		if err != nil {
			return err
		}
		h.say("%d at a time: SET %.1f, SET NX %.1f, INCR %.1f µs", depth, us[0], us[1], us[2])
		h.measured("SET NX", us[1]/us[0], 1.1, "x SET")
		h.measured("INCR", us[2]/us[0], 1.15, "x SET")
	}
	for _, depth := range depths {
		us, err := inTurns(nodes, conns, keys, depth, set("t"), release(releaseScript.Hash(), "l"))
		if err != nil {
			return err
		}
		h.say("%d at a time: SET %.1f, release %.1f µs", depth, us[0], us[1])
		h.measured("release by script", us[1]-us[0], 5, "µs more than SET")
	}
	us, err := inTurns(nodes, conns, keys/4, 1, set("u"), release(interpreted, "u"))
	if err == nil {
		h.say("1 at a time: SET %.1f, interpreted release %.1f µs", us[0], us[1])
	}
	return err
}

// costed is a command on a key, and what it must be answered.
type costed struct {
	reply string
	add   func(b *bare, key string)
}

// inTurns sends each command for so many keys, and answers the nodes' µs for one call of each.
func inTurns(nodes []*node, conns []*bare, keys, depth int, commands ...costed) ([]float64, error) {
	us := make([]float64, len(commands))
	for turn := range costTurns {
		for i, c := range commands {
			cost, err := cpuOfEach(nodes, conns, keys/costTurns, slices.Repeat([]string{c.reply}, depth),
				fmt.Sprint(depth, ":", turn, ":"), c.add)
			if err != nil {
				return nil, err
			}
			us[i] += cost / costTurns
		}
	}
	return us, nil
}

// cpuOfEach sends a command for each of about so many keys, as many at a time as there are replies, and answers the
// nodes' µs for one.
func cpuOfEach(
	nodes []*node, conns []*bare, keys int, replies []string, prefix string, add func(*bare, string),
) (float64, error) {
	spent := func() (all time.Duration) {
		for _, n := range nodes {
			ran, _ := n.CPU() // the commands fail if a node has ended
			all += ran
		}
		return all
	}
	each := max(1, keys/len(conns)/len(replies)) * len(replies)
	before, errs := spent(), make([]error, len(conns))
	var all sync.WaitGroup
	for i, b := range conns {
		all.Go(func() {
			for k := 1; k <= each && errs[i] == nil; k++ {
				add(b, prefix+strconv.Itoa(i*each+k))
				if k%len(replies) == 0 {
					errs[i] = b.exchange(replies...)
				}
			}
		})
	}
	all.Wait()
	return float64((spent() - before).Microseconds()) / float64(each*len(conns)), errors.Join(errs...)
}
