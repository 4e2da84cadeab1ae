// Who reaches whom, as a table with a row and a column for each node.

import { bySite } from '../../lib/cluster.js';
import { html } from '../../lib/preact.js';
import { Card } from '../../ui/layout.js';

const states = {
  connected: { tone: 'good', sign: '✓', text: 'connected' },
  broken: { tone: 'bad', sign: '✕', text: 'not connected' },
  unknown: { tone: 'plain', sign: '?', text: 'no report' },
};

function Cell({ from, to }) {
  if (from === to) return html`<td><span class="unseen">itself</span></td>`;
  const reaches = from.vitals?.reaches?.includes(to.name) ? states.connected : states.broken;
  const { tone, sign, text } = from.vitals ? reaches : states.unknown;
  return html`
    <td class=${tone} title="${from.name} to ${to.name}: ${text}">
      <span aria-hidden="true">${sign}</span><span class="unseen">${text}</span>
    </td>`;
}

export function Connections({ overview }) {
  const nodes = bySite(overview);
  const upright = nodes.some((node) => node.name.length > 3);
  return html`
    <${Card} title="Who reaches whom" note="Each row is one node's direct connections.">
      <div class="scroll" role="region" aria-label="Connections" tabindex="0">
        <table class=${upright ? 'matrix upright' : 'matrix'}>
          <thead><tr><td />${nodes.map((to) => html`<th scope="col"><span>${to.name}</span></th>`)}</tr></thead>
          <tbody>
            ${nodes.map((from) => html`
              <tr><th scope="row">${from.name}</th>${nodes.map((to) => html`<${Cell} from=${from} to=${to} />`)}</tr>`)}
          </tbody>
        </table>
      </div>
    <//>`;
}
