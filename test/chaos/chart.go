package main

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"time"
)

const (
	chartWidth             = 910
	plotLeft, plotWidth    = 70, 810
	plotHeight, panelPitch = 110, 160
	firstPanel             = 80
)

var lineColors = []string{"#0b5394", "#e69138", "#6aa84f"}

// panel is one plot of a chart. Each line has one value per sample.
type panel struct {
	title       string
	lines       [][]float64
	logarithmic bool
}

// drawChart draws samples as SVG.
func drawChart(title string, nodes []string, samples []sample) []byte {
	perNode := func(title string, figure func(nodeSample) float64) panel {
		p := panel{title: title, lines: make([][]float64, len(nodes))}
		for _, s := range samples {
			for i, n := range s.nodes {
				p.lines[i] = append(p.lines[i], figure(n))
			}
		}
		return p
	}
	var p99 []float64
	for _, s := range samples {
		p99 = append(p99, s.p99)
	}
	panels := []panel{
		perNode("Resident memory, MiB", func(n nodeSample) float64 { return n.memory }),
		perNode("Data directory, MiB", func(n nodeSample) float64 { return n.disk }),
		perNode("Tombstones", func(n nodeSample) float64 { return n.tombstones }),
		perNode("Goroutines", func(n nodeSample) float64 { return n.goroutines }),
		{title: "p99 of all clients' requests, ms", lines: [][]float64{p99}, logarithmic: true},
	}

	var out bytes.Buffer
	height := firstPanel + len(panels)*panelPitch - 20
	fmt.Fprintf(&out, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" `+
		`font-size="12">`+"\n", chartWidth, height)
	fmt.Fprintf(&out, `<rect width="%d" height="%d" fill="#ffffff"/>`+"\n", chartWidth, height)
	drawText(&out, plotLeft, 22, `font-size="16" font-weight="bold"`, title)
	for i, name := range nodes {
		label := "node " + name
		if i == 0 {
			label += " (never restarted)"
		}
		drawText(&out, plotLeft+180*float64(i), 44, fmt.Sprintf("fill=%q", lineColors[i%len(lineColors)]), label)
	}
	if len(samples) > 0 {
		for i, p := range panels {
			p.draw(&out, float64(firstPanel+i*panelPitch), samples)
		}
	}
	out.WriteString("</svg>\n")
	return out.Bytes()
}

func drawText(out *bytes.Buffer, x, y float64, attributes, text string) {
	fmt.Fprintf(out, `<text x="%.0f" y="%.0f" %s>%s</text>`+"\n", x, y, attributes, html.EscapeString(text))
}

// scale returns the values of the grid lines, and the height of a value between 0 and 1.
func (p panel) scale() (grid []float64, height func(float64) float64) {
	if p.logarithmic {
		return []float64{1, 10, 100, 1000, 10000}, func(v float64) float64 { return min(1, max(0, math.Log10(v)/4)) }
	}
	most := 2.0
	for _, line := range p.lines {
		for _, v := range line {
			if v > most {
				most = v
			}
		}
	}
	step := 2 * math.Pow(10, math.Floor(math.Log10(most/2)))
	top := math.Ceil(most/step) * step
	return []float64{0, top / 2, top}, func(v float64) float64 { return v / top }
}

func (p panel) draw(out *bytes.Buffer, top float64, samples []sample) {
	span := samples[len(samples)-1].at
	grid, height := p.scale()
	x := func(at time.Duration) float64 { return plotLeft + plotWidth*at.Seconds()/span.Seconds() }
	y := func(v float64) float64 { return top + plotHeight*(1-height(v)) }

	drawText(out, plotLeft, top-8, `font-weight="bold"`, p.title)
	for _, v := range grid {
		fmt.Fprintf(out, `<path d="M%d %.0fh%d" stroke="#dddddd"/>`+"\n", plotLeft, y(v), plotWidth)
		drawText(out, plotLeft-6, y(v)+4, `text-anchor="end"`, fmt.Sprintf("%.0f", v))
	}
	step := max(time.Minute, (span / 6).Round(time.Minute))
	for at := time.Duration(0); at <= span; at += step {
		drawText(out, x(at), top+plotHeight+16, `text-anchor="middle"`, fmt.Sprintf("%.0f min", at.Minutes()))
	}
	for i, line := range p.lines {
		color := lineColors[i%len(lineColors)]
		if len(p.lines) == 1 {
			color = "#555555"
		}
		fmt.Fprintf(out, `<path fill="none" stroke=%q stroke-linecap="round" d="`, color)
		command := "M"
		for k, v := range line {
			if math.IsNaN(v) {
				command = "M" // the line has a gap
				continue
			}
			fmt.Fprintf(out, "%s%.0f %.0f", command, x(samples[k].at), y(v))
			command = "L"
		}
		out.WriteString(`"/>` + "\n")
	}
}
