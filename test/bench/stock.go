//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"strconv"
	"time"
)

// generator sends the load of one measurement.
type generator interface {
	run(ctx context.Context) (*tally, error)
	close()
}

// generator is the one that a cell's shape names.
func (m *meter) generator(x cell, seed uint64) (generator, error) {
	t := m.traffic(x, seed)
	if shapes[x.Shape].stock {
		return stock{t, x.Op}, nil
	}
	return newLoop(t)
}

// stock is redis-benchmark, a generator that is not ours. It ends with an error when a reply is one, and checks nothing
// else. Its keys are its own, so its GETs find what its SETs wrote before. Its latencies are not taken over.
type stock struct {
	t  traffic
	op string // SET or GET
}

const (
	stockRate = 75_000 // commands for each second that a measurement is to take: redis-benchmark goes by a number
	stockKeys = 10_000 // for each node
)

var stockResult = regexp.MustCompile(`(?m)^"[GS]ET","[1-9]`)

func (s stock) run(ctx context.Context) (*tally, error) {
	n := s.t.limit
	if n == 0 {
		n = int(stockRate * s.t.duration.Seconds())
	}
	host, port, err := net.SplitHostPort(s.t.addrs[0])
	if err != nil {
		return nil, err
	}
	args := []string{"-h", host, "-p", port, "-t", s.op, "--csv", "-n", strconv.Itoa(n), "-r", strconv.Itoa(stockKeys),
		"-c", strconv.Itoa(s.t.clients), "-P", strconv.Itoa(s.t.pipeline), "-d", strconv.Itoa(s.t.data.ValueSize)}
	if s.t.cluster {
		args = append(args, "--cluster")
	}
	begun := time.Now()
	out, err := exec.CommandContext(ctx, "redis-benchmark", args...).CombinedOutput()
	if err != nil || !stockResult.Match(out) {
		return nil, fmt.Errorf("redis-benchmark gives no result (%v): %s", err, out)
	}
	return &tally{ops: n, took: time.Since(begun), reads: newHistogram(), writes: newHistogram()}, nil
}

func (stock) close() {}
