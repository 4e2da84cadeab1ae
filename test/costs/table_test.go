package costs

import (
	"fmt"
	"math"
	"strings"
	"text/tabwriter"
)

// figures are the costs of one operation, summed over the nodes. 0 instructions means that they were not counted.
type figures struct{ instructions, allocations, frames, bytes float64 }

// column is one of the figures.
type column struct {
	name   string
	digits int  // after the point
	exact  bool // it is the same in every run
	of     func(figures) float64
}

var columns = []column{
	{"instructions", 0, false, func(f figures) float64 { return f.instructions }},
	{"allocations", 2, false, func(f figures) float64 { return f.allocations }},
	{"frames", 4, true, func(f figures) float64 { return f.frames }},
	{"bytes", 2, true, func(f figures) float64 { return f.bytes }},
}

func (c column) text(f figures) string { return fmt.Sprintf("%.*f", c.digits, c.of(f)) }

// tolerance is the share by which an exact figure may differ from the recorded one, so that not every change of a
// header has to be recorded.
const tolerance = 0.01

// holds reports whether a figure is close enough to the recorded one. Improvements must be recorded too, or they could
// be lost unnoticed.
func (c column) holds(now, recorded figures) bool {
	return !c.exact || math.Abs(c.of(now)-c.of(recorded)) <= tolerance*c.of(recorded)
}

// beside shows a figure, and the recorded one if that differs.
func (c column) beside(now, recorded figures) string {
	switch {
	case c.of(now) == 0 && !c.exact:
		return fmt.Sprintf("- (%s)", c.text(recorded))
	case c.text(now) == c.text(recorded), c.of(recorded) == 0:
		return c.text(now)
	}
	return fmt.Sprintf("%s (%s, %+.1f%%)", c.text(now), c.text(recorded), 100*(c.of(now)/c.of(recorded)-1))
}

// formatTable has a line for each measurement, with the cells that a function gives.
func formatTable(lines []measurement, cell func(measurement, column) string) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "mode\tcommand\tpipeline")
	for _, c := range columns {
		fmt.Fprint(w, "\t", c.name)
	}
	for _, m := range lines {
		fmt.Fprintf(w, "\n%s\t%s\t%d", m.mode, m.name, m.pipeline)
		for _, c := range columns {
			fmt.Fprint(w, "\t", cell(m, c))
		}
	}
	fmt.Fprintln(w)
	_ = w.Flush() // a strings.Builder does not fail
	return b.String()
}

// parseTable reads a table of plain figures, and returns them by measurement. It skips other lines, so that -update
// also resolves a merge conflict.
func parseTable(text string) map[string]figures {
	table := map[string]figures{}
	for line := range strings.Lines(text) {
		var m measurement
		var f figures
		_, err := fmt.Sscan(line, &m.mode, &m.name, &m.pipeline, &f.instructions, &f.allocations, &f.frames, &f.bytes)
		if err == nil {
			table[m.String()] = f
		}
	}
	return table
}
