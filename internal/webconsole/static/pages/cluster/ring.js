// The ring: one band for each replica of the partitions, in the colors of their owners.

import { nodeColor } from '../../lib/cluster.js';
import { count, plural } from '../../lib/format.js';
import { html, useState } from '../../lib/preact.js';
import { Card } from '../../ui/layout.js';
import { Swatch } from '../../ui/status.js';

const outerRadius = 100;
const innerRadius = 54;

function byOwners(a, b) {
  const differs = a.findIndex((owner, i) => owner !== b[i]);
  return differs < 0 ? a.length - b.length : a[differs] - (b[differs] ?? -1);
}

// arcs returns {band, owner, from, to} for each run of partitions that have the same owners up to a band.
function arcs(owners) {
  const found = [];
  const open = [];
  owners.toSorted(byOwners).forEach((list, position) => {
    list.forEach((owner, band) => {
      if (open[band]?.owner !== owner || open[band].to !== position) {
        open.length = band;
        found.push(open[band] = { band, owner, from: position });
      }
      open[band].to = position + 1;
    });
  });
  return found;
}

// sector is the outline between two radii and two fractions of a turn. Each side has two arcs, since one arc cannot be
// a full circle.
function sector(outer, inner, from, to) {
  const at = (r, turn) => `${r * Math.sin(turn * 2 * Math.PI)} ${-r * Math.cos(turn * 2 * Math.PI)}`;
  const side = (r, sweep, end) => [(from + to) / 2, end].map((t) => `A${r} ${r} 0 0 ${sweep} ${at(r, t)}`).join('');
  return `M${at(outer, from)}${side(outer, 1, to)}L${at(inner, to)}${side(inner, 0, from)}Z`;
}

export function Ring({ overview: { nodes, owners, partitions, preferred_node: preferred } }) {
  const [pointed, setPointed] = useState(null);
  const width = (outerRadius - innerRadius) / Math.max(3, ...owners.map((list) => list.length));
  const pointer = (index) => ({ onMouseEnter: () => setPointed(index), onMouseLeave: () => setPointed(null) });
  const faded = (index) => (nodes[pointed] ? index !== pointed : !nodes[index]?.reachable);
  const zones = Map.groupBy(nodes.keys(), (index) => nodes[index].zone ?? '');

  return html`
    <${Card} title="Ring" note="Partitions by owner. Each band is one replica.">
      <svg class="ring" viewBox="-101 -101 202 202" role="img"
        aria-label=${`${plural(partitions, 'partition')} on ${plural(nodes.length, 'node')}`}>
        ${arcs(owners).map(({ band, owner, from, to }) => html`
          <path class=${faded(owner) ? 'faded' : null} style=${{ fill: nodeColor(owner) }} ...${pointer(owner)}
            d=${sector(outerRadius - band * width, outerRadius - (band + 1) * width + 1.5,
              from / owners.length, to / owners.length)} />`)}
        <text class="number" y="3">${count(nodes[pointed]?.partitions ?? partitions)}</text>
        <text y="17">${nodes[pointed] ? `on ${nodes[pointed].name}` : 'partitions'}</text>
      </svg>
      <dl class="zones small">
        ${[...zones].map(([zone, indexes]) => html`
          <div>
            <dt class="muted">${zone || 'No zone'}</dt>
            ${indexes.map((i) => html`
              <dd ...${pointer(i)}>
                <${Swatch} color=${nodeColor(i)} />${nodes[i].name} <span class="muted">${nodes[i].partitions}</span>
                ${nodes[i].name === preferred && html`<span class="muted">, preferred</span>`}
              </dd>`)}
          </div>`)}
      </dl>
    <//>`;
}
