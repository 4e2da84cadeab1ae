// The charts of the cluster or of one node, with the choice of their time span.

import { compact, latency, size } from '../lib/format.js';
import { ranges, samplesOf, useRecorded } from '../lib/history.js';
import { html, useMemo, useState } from '../lib/preact.js';
import { Chart } from './chart.js';

const charts = {
  rate: { title: 'Operations per second', format: compact, least: 10 },
  p99: { title: 'Latency, 99th percentile', format: latency, least: 1 },
  clients: { title: 'Clients', format: compact, least: 10 },
  memory: { title: 'Memory', format: size, least: 1024, binary: true },
  disk: { title: 'Disk used', format: size, least: 1024, binary: true },
  free: { title: 'Disk free', format: size, least: 1024, binary: true },
  hints: { title: 'Writes kept for unreachable nodes', format: compact, least: 10 },
};

// Charts shows some measures of all nodes or of one, with its children beside them.
export function Charts({ cluster: { overview, history: live }, measures, node, children }) {
  const [range, setRange] = useState('1 hour');
  const { data, failure } = useRecorded(node);
  const history = useMemo(() => samplesOf(data?.slots ?? [], live, ranges[range]), [data, live, range]);
  const all = overview.nodes.map(({ name }) => name);
  const lines = node ? { names: [node], firstColor: all.indexOf(node) } : { names: all };
  const note = failure && !data ? `The charts show only what this tab has seen: ${failure.message}` : data?.gaps[0];
  return html`
    <div class="stack tight">
      <div class="row">
        <p class="grow muted small">${note}</p>
        ${Object.keys(ranges).map((name) => html`
          <button class="compact" aria-pressed=${String(name === range)} onClick=${() => setRange(name)}>
            ${name}
          </button>`)}
      </div>
      <div class="split even">
        ${children}
        <div class="columns charts">
          ${measures.map((name) => html`
            <${Chart} ...${charts[name]} ...${lines} measure=${name} history=${history} />`)}
        </div>
      </div>
    </div>`;
}
