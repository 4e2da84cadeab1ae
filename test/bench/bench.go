//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/resptest"
)

// tries is how often a disturbed measurement is made at most.
const tries = 3

// bench runs suites.
type bench struct {
	launcher *launcher
	machine  machine
	rounds   int
	together bool     // the systems of a stage run at the same time, through all rounds
	systems  []string // empty: all
	seconds  time.Duration
	limit    int
	foreign  float64
	progress io.Writer
	only     *regexp.Regexp // nil: everything
	profiles string         // directory, "": none

	selection selection
}

// cells is what is measured of a system in a stage.
func (b *bench) cells(s stage, system string) []cell {
	return slices.DeleteFunc(s.cellsOf(system), func(c cell) bool {
		return b.only != nil && !b.only.MatchString(c.label())
	})
}

// run measures one suite. It returns what there is so far with an error.
func (b *bench) run(ctx context.Context, s suite) (*results, error) {
	r := &results{Suite: s.name, About: s.about, Machine: b.machine, Rounds: b.rounds, Foreign: b.foreign}
	var rounds []int
	for i := range b.rounds {
		rounds = append(rounds, i+1)
	}
	if b.together {
		for _, stage := range s.stages {
			if err := b.turn(ctx, r, rounds, stage, b.chosen(stage)); err != nil {
				return r, fmt.Errorf("suite %s: %w", s.name, err)
			}
		}
		return r, nil
	}
	for _, round := range rounds {
		for _, stage := range s.stages {
			for _, name := range b.chosen(stage) {
				if err := b.turn(ctx, r, []int{round}, stage, []string{name}); err != nil {
					return r, fmt.Errorf("suite %s, round %d: %w", s.name, round, err)
				}
			}
		}
	}
	return r, nil
}

// chosen is the systems of a stage that are measured. The limits of the others are reported as not measured.
func (b *bench) chosen(s stage) []string {
	return slices.DeleteFunc(slices.Clone(s.systems), func(name string) bool {
		return len(b.systems) > 0 && !slices.Contains(b.systems, name) || len(b.cells(s, name)) == 0 ||
			name == earlier && b.launcher.before == ""
	})
}

// job is a cell of a running system.
type job struct {
	system string
	meter  *meter
	cell   cell
}

// turn starts systems, loads them, measures all their cells in some rounds and stops them.
//
// Reads come before all writes: for some seconds after nothing but writes, a coordinator does not know that a quorum
// holds its rows, and asks. A short measurement would show those seconds alone.
func (b *bench) turn(ctx context.Context, r *results, rounds []int, s stage, names []string) (err error) {
	var reads, others []job
	var clusters []*cluster
	for _, name := range names {
		system := systems[slices.IndexFunc(systems, func(s system) bool { return s.name == name })]
		c, err := b.launcher.launch(ctx, system)
		if err != nil {
			return err
		}
		defer c.stop()
		clusters = append(clusters, c)
		m, load, err := newMeter(ctx, c, s.data)
		if err == nil {
			err = m.warm(ctx, s.data)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		m.seconds, m.limit = b.seconds, b.limit
		load.Round, load.System = rounds[0], name
		r.Loads = append(r.Loads, load)
		b.say("%s %d  %-14s loaded %d keys of %d bytes in %.1f s, peak %d MiB, idle CPU %.3f",
			r.Suite, load.Round, name, s.data.Keys, s.data.ValueSize, load.Seconds, load.PeakRSS>>20, load.IdleCPU)
		for _, x := range b.cells(s, name) {
			if x.writes == 0 && !shapes[x.Shape].stock {
				reads = append(reads, job{name, m, x})
			} else {
				others = append(others, job{name, m, x})
			}
		}
	}
	for _, jobs := range [][]job{reads, others} {
		slices.SortStableFunc(jobs, func(x, y job) int { // what is compared is measured side by side
			return cmp.Or(cmp.Compare(x.cell.Shape, y.cell.Shape), cmp.Compare(y.cell.Mode, x.cell.Mode))
		})
		for _, round := range rounds {
			if err := b.round(ctx, r, round, jobs); err != nil {
				return err
			}
		}
	}
	for _, c := range clusters {
		err = errors.Join(err, noSiblings(ctx, c, s))
	}
	return err
}

// round measures each job once.
func (b *bench) round(ctx context.Context, r *results, round int, jobs []job) error {
	for i, j := range jobs {
		samples, err := b.measure(ctx, j.meter, j.cell, uint64(round*1000+i))
		if err != nil {
			return fmt.Errorf("%s, %s: %w", j.system, j.cell.label(), err)
		}
		for _, sample := range samples {
			sample.Round, sample.System = round, j.system
			r.Samples = append(r.Samples, sample)
			b.tell(r.Suite, &sample)
		}
	}
	return nil
}

// measure measures a cell until nothing disturbs it, at most tries times. If all are disturbed the least disturbed one
// counts; the others are marked.
func (b *bench) measure(ctx context.Context, m *meter, x cell, seed uint64) ([]sample, error) {
	var all []sample
	best := 0
	for try := 1; try <= tries; try++ {
		profiled := b.profile(m.c, x.label())
		s, err := m.measure(ctx, x, seed)
		if err = errors.Join(err, profiled()); err != nil {
			return nil, err
		}
		s.Try, s.Disturbed, s.Discarded = try, s.Foreign > b.foreign, true
		all = append(all, s)
		if s.Foreign < all[best].Foreign {
			best = len(all) - 1
		}
		if !s.Disturbed {
			best = len(all) - 1
			break
		}
	}
	all[best].Discarded = false
	return all, nil
}

func (b *bench) tell(suite string, s *sample) {
	note := ""
	switch {
	case s.Discarded:
		note = fmt.Sprintf("  others took %.0f %%: again", 100*s.Foreign)
	case s.Disturbed:
		note = fmt.Sprintf("  others took %.0f %%", 100*s.Foreign)
	}
	if s.Alone > 0 {
		note += fmt.Sprintf("  %d WAITs without a replica", s.Alone)
	}
	if s.Late > 0 {
		note += fmt.Sprintf("  %d requests waited for a client", s.Late)
	}
	b.say("%s %d  %-14s %-5s%-12s%-8s%9.0f/s  p50 %6.0f  p99 %6.0f  p99.9 %6.0f µs  CPU %6.2f µs  generator %5.2f µs%s",
		suite, s.Round, s.System, s.Shape, s.Op, s.Mode, s.OpsPerSec, s.P50, s.P99, s.P999, s.CPU, s.GeneratorCPU, note)
}

func (b *bench) say(format string, args ...any) {
	_, _ = fmt.Fprintf(b.progress, format+"\n", args...) // progress only
}

// noSiblings fails when shoal kept concurrent versions although nothing was wrong: figures of a cluster that does more
// work than it should are not worth having. A paused node counts as a fault.
func noSiblings(ctx context.Context, c *cluster, s stage) error {
	if c.route == nil || slices.ContainsFunc(s.cellsOf("shoal"), func(x cell) bool { return shapes[x.Shape].stops }) {
		return nil
	}
	for _, p := range c.Processes {
		err := ask(p, func(r *redis.Client) error {
			info, err := r.Info(ctx, "siblings").Result()
			if err != nil {
				return err
			}
			if n := resptest.InfoField(info, "siblings_keys"); n != "" && n != "0" {
				return fmt.Errorf("%s has %s keys with siblings", p.Name, n)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
