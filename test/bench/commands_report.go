//go:build linux

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// stockSummary has a line for each set-up and build, and a column for each command. A cell is the CPU time as a
// multiple of Valkey's, for each length of the pipeline.
func stockSummary(rows []stockRow) table {
	var pipelines []string
	for _, pipeline := range stockPipelines {
		if slices.ContainsFunc(rows, func(r stockRow) bool { return r.pipeline == pipeline }) {
			pipelines = append(pipelines, strconv.Itoa(pipeline))
		}
	}
	commands := slices.DeleteFunc(slices.Clone(stockCommands), func(c stockCommand) bool {
		return !slices.ContainsFunc(rows, func(r stockRow) bool { return r.command == c })
	})
	result := table{{"Times Valkey's CPU, pipelines of " + strings.Join(pipelines, " / ")}}
	for _, c := range commands {
		result[0] = append(result[0], c.title)
	}
	for _, u := range setups {
		own := slices.DeleteFunc(slices.Clone(rows), func(r stockRow) bool { return r.setup.name != u.name })
		if len(own) == 0 {
			continue
		}
		result.add(summaryLine(u.title, commands, own, func(r stockRow) []stockTurn { return r.shoal })...)
		if own[0].before != nil {
			before := func(r stockRow) []stockTurn { return r.before }
			result.add(summaryLine(u.title+", earlier build", commands, own, before)...)
		}
	}
	return result
}

func summaryLine(title string, commands []stockCommand, rows []stockRow, turns func(stockRow) []stockTurn) []string {
	line := []string{title}
	for _, c := range commands {
		var times []string
		for _, r := range rows {
			if r.command == c {
				times = append(times, fmt.Sprintf("%.1f", timesCPU(turns(r), r.valkey).median))
			}
		}
		line = append(line, strings.Join(times, " / "))
	}
	return line
}

// stockDetails has a line for each measurement, with medians over the rounds.
func stockDetails(rows []stockRow) table {
	result := table{{"Set-up", "Command", "Pipeline", "CPU µs/op", "Valkey CPU µs/op", "Times Valkey", "p99 ms",
		"Valkey p99 ms"}}
	withBefore := slices.ContainsFunc(rows, func(r stockRow) bool { return r.before != nil })
	if withBefore {
		result[0] = append(result[0], "Earlier CPU µs/op", "Times earlier", "Earlier p99 ms")
	}
	cpu := func(t stockTurn) float64 { return t.cpu }
	p99 := func(t stockTurn) float64 { return t.p99 }
	for _, r := range rows {
		line := []string{r.setup.title, r.command.title, strconv.Itoa(r.pipeline), medianOf(r.shoal, cpu),
			medianOf(r.valkey, cpu), timesCPU(r.shoal, r.valkey).format(2), medianOf(r.shoal, p99),
			medianOf(r.valkey, p99)}
		if withBefore {
			line = append(line, medianOf(r.before, cpu), timesCPU(r.shoal, r.before).format(2), medianOf(r.before, p99))
		}
		result.add(line...)
	}
	return result
}

// timesCPU divides the CPU times of each round that both have.
func timesCPU(of, to []stockTurn) spread {
	var times []float64
	for round := range min(len(of), len(to)) {
		times = append(times, of[round].cpu/to[round].cpu)
	}
	return spreadOf(times)
}

func medianOf(turns []stockTurn, figure func(stockTurn) float64) string {
	if len(turns) == 0 {
		return "-"
	}
	var figures []float64
	for _, t := range turns {
		figures = append(figures, figure(t))
	}
	return significant(spreadOf(figures).median)
}
