//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/redis/go-redis/v9"

	"shoal/test/resptest"
)

// counts is what all processes of a system did, in all or for each operation. Unlike times, counts do not depend on
// how fast the machine is at the moment.
type counts struct {
	Reads    float64 `json:"read_calls"`  // system calls that read a socket or a file
	Writes   float64 `json:"write_calls"` // and those that write
	Switches float64 `json:"switches"`    // how often a thread left its processor: to sleep, or for another thread
	Frames   float64 `json:"frames"`      // sent from node to node, as INFO says
}

// since is what was done after an earlier count, for each of so many operations.
func (c counts) since(from counts, ops int) counts {
	n := float64(ops)
	return counts{
		Reads: (c.Reads - from.Reads) / n, Writes: (c.Writes - from.Writes) / n,
		Switches: (c.Switches - from.Switches) / n, Frames: (c.Frames - from.Frames) / n,
	}
}

// counts asks the kernel and the servers. Switches of threads that have ended are not counted; neither server ends any.
func (c *cluster) counts(ctx context.Context) (n counts, err error) {
	for _, p := range c.Processes {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", p.PID())) // the pattern is well-formed
		for _, file := range append(files, fmt.Sprintf("/proc/%d/io", p.PID())) {
			text, err := os.ReadFile(file)
			if err != nil {
				return n, err
			}
			n.add(string(text))
		}
		err := ask(p, func(r *redis.Client) error {
			info, err := r.Info(ctx, "all").Result()
			n.add(info)
			return err
		})
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// add takes in what lines of "name: number" say.
func (c *counts) add(text string) {
	field := func(name string) float64 {
		n, _ := strconv.ParseFloat(resptest.InfoField(text, name), 64) // each text has only some of the fields
		return n
	}
	c.Reads += field("syscr")
	c.Writes += field("syscw")
	c.Switches += field("voluntary_ctxt_switches") + field("nonvoluntary_ctxt_switches")
	c.Frames += field("peer_frames_sent")
}

// counted is the table of counts for each operation.
func (r *results) counted() table {
	t := table{{"keys x bytes", "shape", "operation", "client", "system", "frames", "reads", "writes", "switches",
		"CPU µs of the first node"}}
	for _, of := range r.rows() {
		line := []string{of.cell.Data.String(), of.cell.Shape, of.cell.Op, of.cell.Mode, of.system}
		for _, m := range []metric{
			func(s *sample) float64 { return s.Counts.Frames },
			func(s *sample) float64 { return s.Counts.Reads },
			func(s *sample) float64 { return s.Counts.Writes },
			func(s *sample) float64 { return s.Counts.Switches },
			func(s *sample) float64 { return s.CPUFirst },
		} {
			line = append(line, r.spread(of, m).format(2))
		}
		t.add(line...)
	}
	return t
}
