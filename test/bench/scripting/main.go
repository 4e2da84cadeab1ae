//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
	"time"

	"shoal/test/launch"
)

var (
	rounds  = flag.Int("rounds", 3, "measurements of each workload and system")
	only    = flag.String("only", "", "regular expression that selects workloads by name")
	program = flag.String("shoal", "", "a built shoal to measure (default: build ./cmd/shoal)")
	before  = flag.String("before", "", "an earlier build of shoal to compare with")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	selected, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	if *rounds < 1 {
		return errors.New("-rounds must be at least 1")
	}
	dir, err := os.MkdirTemp("", "shoal-scripting-*")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if *program == "" {
		if *program, err = launch.Build(ctx, dir); err != nil {
			return err
		}
	}
	fmt.Println("| Operation | shoal CPU µs | Redis CPU µs | Times Redis | Times the earlier build |")
	fmt.Println("|---|---|---|---|---|")
	for _, w := range workloads {
		if selected.MatchString(w.name) {
			if err := compare(ctx, dir, w); err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
		}
	}
	return nil
}

// system is a group of servers and its measurements, in µs per operation by round.
type system struct {
	*launch.Group
	cpu []float64
}

// compare measures a workload on new servers, and prints a row of the table.
func compare(ctx context.Context, dir string, w workload) (err error) {
	var shoal, redis, earlier system
	for _, s := range []*system{&shoal, &redis, &earlier} {
		if s.Group, err = launch.NewGroup(dir); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, s.Stop()) }()
	}
	if _, err := shoal.StartCluster(ctx, *program, 3); err != nil {
		return err
	}
	if _, err := redis.StartRedis(ctx, launch.Place{}, "redis-server", launch.AppendOnly...); err != nil {
		return err
	}
	if *before != "" {
		if _, err := earlier.StartCluster(ctx, *before, 3); err != nil {
			return err
		}
	}
	againstEarlier := "not run"
	for round := range *rounds {
		if err := errors.Join(shoal.measure(ctx, dir, w), redis.measure(ctx, dir, w)); err != nil {
			return err
		}
		if *before == "" || len(earlier.cpu) < round {
			continue
		}
		againstEarlier = "it fails"
		if earlier.measure(ctx, dir, w) == nil {
			againstEarlier = ratios(shoal.cpu, earlier.cpu)
		}
	}
	fmt.Printf("| %s | %.0f | %.0f | %s | %s |\n",
		w.name, median(shoal.cpu), median(redis.cpu), ratios(shoal.cpu, redis.cpu), againstEarlier)
	return nil
}

// measure runs a workload once and records its CPU time.
func (s *system) measure(ctx context.Context, dir string, w workload) error {
	from, err := s.CPU()
	if err != nil {
		return err
	}
	if err := w.run(ctx, dir, s.ClientPorts(), w.operations); err != nil {
		return err
	}
	to, err := s.CPU()
	s.cpu = append(s.cpu, float64(to-from)/float64(time.Microsecond)/float64(w.operations))
	return err
}

// ratios formats the median and the range of a[i] / b[i].
func ratios(a, b []float64) string {
	r := make([]float64, len(a))
	for i := range r {
		r[i] = a[i] / b[i]
	}
	return fmt.Sprintf("%.1f [%.1f-%.1f]", median(r), slices.Min(r), slices.Max(r))
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
