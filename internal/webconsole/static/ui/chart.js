// A line chart of the cluster's history, with one line for each node.

import { colorVariable, nodeColor } from '../lib/cluster.js';
import { clock } from '../lib/format.js';
import { html, useLayoutEffect, useRef, useState } from '../lib/preact.js';
import uPlot from '../third_party/uplot/uPlot.esm.js';
import { Card } from './layout.js';
import { Swatch } from './status.js';

const shortestSpanMs = 30_000;
const darkScheme = matchMedia('(prefers-color-scheme: dark)');
const binarySteps = Array.from({ length: 51 }, (_, power) => 2 ** power);

// A canvas cannot use CSS variables, so each drawing looks them up.
const themed = (variable) => () => getComputedStyle(document.documentElement).getPropertyValue(variable);

function options({ names, firstColor = 0, format, binary, least }, onCursor) {
  const axis = { stroke: themed('--muted'), font: `11px ${getComputedStyle(document.body).fontFamily}` };
  const line = (i) => ({ stroke: themed(colorVariable(firstColor + i)), width: 1.5, points: { show: false } });
  return {
    width: 0, height: 0, ms: 1, padding: [8, 6, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { range: (_, first, last) => [last - Math.max(last - first, shortestSpanMs), last] },
      y: { range: (_, __, highest) => [0, Math.max(highest * 1.15, least)] },
    },
    axes: [
      {
        ...axis, size: 24, gap: 9, space: 80, grid: { show: false }, ticks: { show: false },
        values: (_, times) => times.map(clock),
      },
      {
        ...axis, size: 56, space: 22, grid: { stroke: themed('--line'), width: 1 }, ticks: { show: false },
        values: (_, values) => values.map(format), ...(binary && { incrs: binarySteps }),
      },
    ],
    series: [{}, ...names.map((_, i) => line(i))],
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx)] },
  };
}

// Chart draws one measure of the history's samples. The vertical axis reaches at least to least. The legend has the
// values under the pointer, or else the latest ones, and is what a screen reader gets.
export function Chart(props) {
  const { title, history, names, firstColor = 0, measure, format } = props;
  const box = useRef();
  const plot = useRef();
  const [pointed, setPointed] = useState(null);
  const valueOf = (sample, name) => sample.nodes.get(name)?.[measure] ?? null;

  useLayoutEffect(() => {
    const created = new uPlot(options(props, setPointed), [[], ...names.map(() => [])], box.current);
    const observer = new ResizeObserver(([{ contentRect: { width, height } }]) => created.setSize({ width, height }));
    const redraw = () => created.redraw();
    observer.observe(box.current);
    darkScheme.addEventListener('change', redraw);
    plot.current = created;
    return () => {
      darkScheme.removeEventListener('change', redraw);
      observer.disconnect();
      created.destroy();
    };
  }, [names.join(), firstColor]);

  useLayoutEffect(() => {
    plot.current.setData([history.map((s) => s.time), ...names.map((name) => history.map((s) => valueOf(s, name)))]);
  }, [history, names.join(), firstColor]);

  const sample = history[pointed] ?? history.at(-1);
  const shown = (name) => (valueOf(sample, name) === null ? '–' : format(valueOf(sample, name)));
  return html`
    <${Card} title=${title} actions=${history[pointed] && html`<span class="muted small">${clock(sample.time)}</span>`}>
      <div class="chart" ref=${box} aria-hidden="true" data-from=${history[0].time} />
      <ul class="legend">
        ${names.map((name, i) => html`
          <li>
            <${Swatch} color=${nodeColor(firstColor + i)} /><span class="muted">${name} </span><b>${shown(name)}</b>
          </li>`)}
      </ul>
    <//>`;
}
