//go:build linux

package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// mostGrowth is how much more an operation may cost on ten times the data.
const mostGrowth = 2

// measureCliffs measures each cliff on shoal at both sizes, and on Valkey at the larger one.
func measureCliffs(ctx context.Context, b *bench) (findings, error) {
	result := table{{"Data", "Operation", "Unit", "shoal", "shoal, 10 × data", "Valkey, 10 × data"}}
	growth := group{title: "Cost on ten times the data, divided by the cost at the usual size"}
	for _, c := range cliffs {
		if !b.selects(c.name) {
			continue
		}
		usual, err := c.measure(ctx, b, c.shoal, c.size)
		if err != nil {
			return findings{}, err
		}
		large, err := c.measure(ctx, b, c.shoal, 10*c.size)
		if err != nil {
			return findings{}, err
		}
		peer, err := c.measure(ctx, b, valkeyPeer, 10*c.size)
		if err != nil {
			return findings{}, err
		}
		data := fmt.Sprintf("%s: %s %s", c.name, significant(float64(c.size)), c.unit)
		for i, p := range c.probes {
			result.add(data, p.name, p.unit, significant(usual[i]), significant(large[i]), significant(peer[i]))
			data = ""
			label := strings.ReplaceAll(p.name+", "+p.unit, "`", "")
			growth.bars = append(growth.bars, bar{label, spreadOf([]float64{large[i] / usual[i]}), mostGrowth, "x"})
		}
	}
	svg, err := chart([]group{growth}, "What ten times the data costs", "Three shoal nodes",
		"1 means that the size does not matter. The red line is the goal.")
	return findings{tables: []table{result}, chart: svg}, err
}

// measure starts a system, fills it, and returns the median of each probe.
func (c cliff) measure(ctx context.Context, b *bench, s system, size int) (medians []float64, err error) {
	what := fmt.Sprintf("%s, %d %s, on %s", c.name, size, c.unit, s.name)
	fmt.Fprintln(b.progress, what)
	t, err := newTarget(ctx, b, s)
	if err != nil {
		return nil, err
	}
	defer t.stop()
	if err := c.fill(ctx, t, size); err != nil {
		return nil, fmt.Errorf("%s: loading: %w", what, err)
	}
	for _, p := range c.probes {
		var figures []float64
		for round := 0; round < b.rounds && (round == 0 || !p.once); round++ {
			x, err := p.measure(ctx, t, size)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", what, p.name, err)
			}
			figures = append(figures, x)
		}
		if slices.ContainsFunc(figures, math.IsNaN) {
			medians = append(medians, math.NaN())
		} else {
			medians = append(medians, spreadOf(figures).median)
		}
	}
	return medians, nil
}

// significant formats a figure with about three digits and thousands separators, and NaN as a dash.
func significant(x float64) string {
	switch {
	case math.IsNaN(x):
		return "-"
	case x < 10 && x != math.Trunc(x):
		return strconv.FormatFloat(x, 'f', 2, 64)
	case x < 100 && x != math.Trunc(x):
		return strconv.FormatFloat(x, 'f', 1, 64)
	}
	digits := strconv.FormatFloat(x, 'f', 0, 64)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}
