// The nodes and the links between them. The drawing is for the mouse; the controls below it do the same.

import { nodeColor } from '../../lib/cluster.js';
import { html, useState } from '../../lib/preact.js';
import { Button, Form, Select } from '../../ui/forms.js';
import { Card } from '../../ui/layout.js';
import { Badge, Swatch } from '../../ui/status.js';

const radius = 88;

export function Network({ network: { nodes, cuts }, busy, act }) {
  const isCut = (a, b) => cuts.some((pair) => pair.includes(a) && pair.includes(b));
  const toggleLink = (a, b) => act(isCut(a, b) ? 'heal' : 'cut', a, b);
  const toggleNode = (node) => act(node.running ? 'stop' : 'start', node.name);
  return html`
    <${Card} title="Network" note="Click a link to cut it, or a node to stop it.">
      <div class="stack">
        <${Drawing} nodes=${nodes} isCut=${isCut} onLink=${toggleLink} onNode=${toggleNode} />
        ${nodes.length > 1 && html`
          <${LinkForm} names=${nodes.map((node) => node.name)} isCut=${isCut} busy=${busy} onLink=${toggleLink} />`}
        <ul class="stack tight">
          ${nodes.map((node, i) => html`
            <li class="row">
              <span class="grow">
                <${Swatch} color=${nodeColor(i)} /><b>${node.name}</b> <span class="muted small">${node.address}</span>
              </span>
              ${!node.running && html`<${Badge} tone="bad">stopped<//>`}
              <${Button} class="compact" busy=${busy} onClick=${() => toggleNode(node)}>
                ${node.running ? 'Stop' : 'Start'}<span class="unseen"> ${node.name}</span>
              <//>
            </li>`)}
        </ul>
      </div>
    <//>`;
}

function Drawing({ nodes, isCut, onLink, onNode }) {
  const placed = nodes.map((node, i) => {
    const angle = 2 * Math.PI * i / nodes.length;
    return { ...node, x: radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const links = placed.flatMap((a, i) => placed.slice(i + 1).map((b) => [a, b]));
  const dot = Math.min(18, 240 / nodes.length);
  const top = -radius - dot - 2;
  const bottom = Math.max(...placed.map((node) => node.y)) + dot + 2;
  const stateOf = (a, b) => (isCut(a.name, b.name) ? 'cut' : (a.running && b.running ? 'up' : 'idle'));
  return html`
    <svg class="network" viewBox="${top} ${top} ${-2 * top} ${bottom - top}" aria-hidden="true">
      ${links.map(([a, b]) => html`
        <g class="link ${stateOf(a, b)}" onClick=${() => onLink(a.name, b.name)}>
          <title>${isCut(a.name, b.name) ? 'Heal' : 'Cut'} ${a.name} – ${b.name}</title>
          <path class="target" d="M${a.x} ${a.y}L${b.x} ${b.y}" /><path d="M${a.x} ${a.y}L${b.x} ${b.y}" />
        </g>`)}
      ${placed.map((node, i) => html`
        <g class=${node.running ? 'node' : 'node stopped'} transform="translate(${node.x} ${node.y})"
          onClick=${() => onNode(node)}>
          <title>${node.running ? 'Stop' : 'Start'} ${node.name}</title>
          <circle r=${dot} style=${{ stroke: nodeColor(i) }} /><text font-size=${dot * 0.62}>${node.name}</text>
        </g>`)}
    </svg>`;
}

function LinkForm({ names, isCut, busy, onLink }) {
  const [a, setA] = useState(names[0]);
  const [chosen, setB] = useState(names[1]);
  const others = names.filter((name) => name !== a);
  const b = chosen === a ? others[0] : chosen;
  return html`
    <${Form} class="row fields" onSubmit=${() => onLink(a, b)}>
      <${Select} label="Between" options=${names} value=${a} onChange=${setA} />
      <${Select} label="and" options=${others} value=${b} onChange=${setB} />
      <${Button} type="submit" busy=${busy}>${isCut(a, b) ? 'Heal the link' : 'Cut the link'}<//>
    <//>`;
}
