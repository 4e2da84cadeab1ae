package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"shoal/test/launch"
	"shoal/test/resptest"
)

// bench is what one worker runs trials on: a Redis, and one cluster at a time.
type bench struct {
	station   station
	program   string
	logBytes  int           // of writes after which a checkpoint has covered everything before them
	patience  time.Duration // for what the manual promises "shortly"
	congested bool          // the program leaves out all copies between sites
	redis     *process
	reference references
	commands  commandFlags
	cluster   *cluster // nil: none runs
}

// commandFlags holds Redis's flags of each command.
type commandFlags map[string][]string

func (f commandFlags) has(c call, flag string) bool {
	return slices.Contains(f[c.name()], flag) || slices.Contains(f[c.name()+"|"+c.key()], flag)
}

// add adds the commands of a reply to COMMAND, with their subcommands.
func (f commandFlags) add(commands resptest.Reply) {
	for _, command := range commands.Items {
		f[command.Items[0].Text] = texts(command.Items[2])
		f.add(command.Items[9])
	}
}

// startRedis starts the oracle, and asks what it is.
func (b *bench) startRedis(ctx context.Context, g *launch.Group, program string) error {
	at := launch.Place{Addr: b.station.host(2*maxNodes+1) + ":" + strconv.Itoa(b.station.port)}
	redis, err := g.StartRedis(ctx, at, program, "--protected-mode", "no")
	if err != nil {
		return err
	}
	b.redis = &process{redis}
	c, err := b.redis.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	commands, err := ask(c, "command")
	if err != nil {
		return err
	}
	b.commands = commandFlags{}
	b.commands.add(commands)
	b.reference, err = identify(ctx, b.redis.Addr)
	return err
}

// stopCluster ends the cluster. It deletes the nodes' logs unless they are to be kept.
func (b *bench) stopCluster(keepLogs bool) {
	if b.cluster == nil {
		return
	}
	b.cluster.stop()
	if !keepLogs {
		_ = os.RemoveAll(b.cluster.dir) // the run's directory is removed later anyway
	}
	b.cluster = nil
}

// result is how a trial ended.
type result struct {
	*trial
	err  error
	logs string // the directory of the nodes' logs, after a failure
}

func (r result) kind() string {
	if f, ok := errors.AsType[*failure](r.err); ok {
		return f.kind
	}
	return "error"
}

// try plays steps, on the current cluster if that suits the scenario.
func (b *bench) try(ctx context.Context, s *scenario, steps []step) result {
	t := &trial{scenario: s, bench: b, ctx: ctx, counts: map[string]int{}}
	r := result{trial: t}
	if b.cluster != nil && !b.cluster.suits(s) {
		b.stopCluster(false)
	}
	if b.cluster == nil {
		t.counts["clusters"]++
		b.cluster, r.err = startCluster(ctx, b.station, b.program, s)
	}
	if r.err == nil {
		r.err = t.play(steps)
	}
	if r.kind() == "connection" {
		b.cluster.keepEvidence()
	}
	r.logs = b.cluster.dir
	if r.err != nil || t.spoiled {
		b.stopCluster(r.err != nil)
	}
	return r
}

// shrink drops the steps that a failure does not need, until the time is up. It returns the shortest failure that it
// saw on a new cluster, and false if there was none.
func (b *bench) shrink(ctx context.Context, first result, steps []step, limit time.Duration) (result, bool) {
	end, best, repeated := time.Now().Add(limit), first, false
	fails := func(fewer []step) bool {
		if time.Now().After(end) {
			return false
		}
		r := b.try(ctx, first.scenario, fewer)
		if r.err == nil || r.kind() != first.kind() {
			return false
		}
		steps, best, repeated = fewer, r, true
		return true
	}
	if !fails(steps) {
		return first, false
	}
	isState := func(s step) bool { _, is := s.(beginState); return is }
	if slices.ContainsFunc(steps, isState) {
		fails(slices.DeleteFunc(slices.Clone(steps), isState))
	}
	for size := len(steps) / 2; size > 0; size /= 2 {
		for to := len(steps); to >= size; to -= size {
			fails(slices.Delete(slices.Clone(steps), to-size, to))
		}
	}
	return best, repeated
}

// excerpt returns the end of the transcript, with only the lines about the failure's keys and about the whole cluster.
func (r result) excerpt(most int) string {
	var keys, lines []string
	if f, ok := errors.AsType[*failure](r.err); ok {
		keys = f.keys
	}
	for i, l := range r.transcript {
		concerned := slices.ContainsFunc(l.keys, func(key string) bool { return slices.Contains(keys, key) })
		if concerned || l.keys == nil || len(r.transcript) <= most || i >= len(r.transcript)-3 {
			lines = append(lines, fmt.Sprintf("  %3d  %s\n", i, l.text))
		}
	}
	return strings.Join(lines[max(0, len(lines)-most):], "")
}
