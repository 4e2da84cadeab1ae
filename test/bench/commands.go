//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// stockCommand is a command line for redis-benchmark, which replaces randomNumber with one of stockRange numbers.
type stockCommand struct {
	name  string // for -commands
	title string
	line  string
}

var limiterScript = redis.NewScript(
	"local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end return n")

var stockValue = strings.Repeat("v", 32)

var stockSet = stockCommand{"set", "SET", "SET key:__rand_int__ " + stockValue}

var stockCommands = []stockCommand{
	stockSet,
	{"get", "GET", "GET key:__rand_int__"},
	{"hset", "HSET", "HSET hash:__rand_int__ field " + stockValue},
	{"incr", "INCR", "INCR counter:__rand_int__"},
	{"limiter", "Rate limiter", "EVALSHA " + limiterScript.Hash() + " 1 limit:__rand_int__"},
	{"hset-large", "HSET, one hash", "HSET hash field:__rand_int__ " + stockValue},
	{"xadd", "XADD with MAXLEN ~", "XADD stream MAXLEN ~ 10000 * job " + stockValue},
}

var stockPipelines = []int{16, 1}

// selection is the part of the suite valkey that the flags choose. An empty list chooses all.
type selection struct{ setups, commands, pipelines []string }

// check returns an error if the selection names something that the suite does not have.
func (s selection) check() error {
	var known selection
	for _, u := range setups {
		known.setups = append(known.setups, u.name)
	}
	for _, c := range stockCommands {
		known.commands = append(known.commands, c.name)
	}
	for _, p := range stockPipelines {
		known.pipelines = append(known.pipelines, strconv.Itoa(p))
	}
	return errors.Join(among("-setups", s.setups, known.setups), among("-commands", s.commands, known.commands),
		among("-pipelines", s.pipelines, known.pipelines))
}

func among(flag string, chosen, known []string) error {
	for _, name := range chosen {
		if !slices.Contains(known, name) {
			return fmt.Errorf("%s %s: want some of %s", flag, name, strings.Join(known, ", "))
		}
	}
	return nil
}

// stockCell is one measurement of a set-up.
type stockCell struct {
	command  stockCommand
	pipeline int
}

// cells returns what is measured of a set-up. -commands may also name commands that it does not measure by default.
func (s selection) cells(u setup) (cells []stockCell) {
	allows := func(chosen []string, name string) bool { return len(chosen) == 0 || slices.Contains(chosen, name) }
	commands := s.commands
	if len(commands) == 0 {
		commands = u.commands
	}
	for _, c := range stockCommands {
		for _, pipeline := range stockPipelines {
			if allows(s.setups, u.name) && allows(commands, c.name) && allows(s.pipelines, strconv.Itoa(pipeline)) {
				cells = append(cells, stockCell{c, pipeline})
			}
		}
	}
	return cells
}

// stockTurn is the result of one turn.
type stockTurn struct {
	cpu float64 // µs per operation, of all servers
	p99 float64 // ms
}

// stockRow has the turns of a cell, by round.
type stockRow struct {
	setup setup
	stockCell
	shoal, valkey, before []stockTurn // before is nil without an earlier build that has the set-up
}

// measureCommands compares the CPU time and the latency of common commands, sent by redis-benchmark.
func measureCommands(ctx context.Context, b *bench) (findings, error) {
	var rows []stockRow
	for _, u := range setups {
		cells := slices.DeleteFunc(b.selection.cells(u), func(x stockCell) bool { return !b.selects(x.command.title) })
		if len(cells) == 0 {
			continue
		}
		more, err := b.measureSetup(ctx, u, cells)
		if err != nil {
			return findings{}, fmt.Errorf("set-up %s: %w", u.name, err)
		}
		rows = append(rows, more...)
	}
	if len(rows) == 0 {
		return findings{}, errors.New("the flags select no measurement of the suite valkey")
	}
	return findings{tables: []table{stockSummary(rows)}, details: stockDetails(rows)}, nil
}

// measureSetup runs a set-up beside Valkey and the earlier build. Other set-ups do not run meanwhile, because even an
// idle node uses CPU.
func (b *bench) measureSetup(ctx context.Context, u setup, cells []stockCell) (rows []stockRow, _ error) {
	compared := []system{u.system(threeNodes.name), valkeyPeer}
	if b.launcher.before != "" {
		compared = append(compared, u.system(earlier))
	}
	var targets []*target
	for _, s := range compared {
		t, err := newTarget(ctx, b, s)
		if s.name == earlier && errors.Is(err, errNoPreference) {
			b.say("%s: the earlier build is left out, because %v", u.name, errNoPreference)
			continue
		}
		if err != nil {
			return nil, err
		}
		defer t.stop()
		if err := t.prepareStock(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", s.name, err)
		}
		targets = append(targets, t)
	}
	for i, x := range cells {
		if i == 0 || x.command != cells[i-1].command {
			if err := warmAll(ctx, targets, x.command); err != nil {
				return nil, err
			}
		}
		turns, err := b.alternate(ctx, targets, u, x)
		if err != nil {
			return nil, err
		}
		turns = append(turns, nil)
		rows = append(rows, stockRow{setup: u, stockCell: x, shoal: turns[0], valkey: turns[1], before: turns[2]})
	}
	return rows, nil
}

func warmAll(ctx context.Context, targets []*target, c stockCommand) error {
	for _, t := range targets {
		if err := t.useEveryKey(ctx, c); err != nil {
			return fmt.Errorf("%s on %s: %w", c.title, t.system.name, err)
		}
	}
	return nil
}

// alternate measures a cell once per round on each target, and returns the turns by target and round. Each round begins
// with another target, so that a machine whose speed drifts favors none.
func (b *bench) alternate(ctx context.Context, targets []*target, u setup, x stockCell) ([][]stockTurn, error) {
	turns := make([][]stockTurn, len(targets))
	label := fmt.Sprintf("%s %s %d", u.name, x.command.name, x.pipeline)
	for round := range b.rounds {
		for i := range targets {
			k := (round + i) % len(targets)
			turn, err := targets[k].stockTurn(ctx, x, label)
			if err != nil {
				return nil, fmt.Errorf("%s on %s: %w", label, targets[k].system.name, err)
			}
			b.say("valkey %d  %-24s %-16s CPU %7.2f µs  p99 %6.2f ms",
				round+1, label, targets[k].system.name, turn.cpu, turn.p99)
			turns[k] = append(turns[k], turn)
		}
	}
	return turns, nil
}
