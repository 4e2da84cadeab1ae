// The table of nodes.

import { bySite, nodeColor, siteOf } from '../../lib/cluster.js';
import { count, duration, known, size } from '../../lib/format.js';
import { html } from '../../lib/preact.js';
import { nodeLink } from '../../lib/route.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge, Swatch } from '../../ui/status.js';
import { SiteName } from './sites.js';

export function State({ node }) {
  if (node.state === 'lost') return html`<${Badge} tone="bad">lost<//>`;
  if (!node.reachable) return html`<${Badge} tone="bad">unreachable<//>`;
  if (node.vitals?.disk_full) return html`<${Badge} tone="bad">disk full<//>`;
  return html`<${Badge} tone=${node.state === 'up' ? 'good' : 'info'}>${node.state}<//>`;
}

const number = (title, read, format) => ({ title, style: 'right', cell: (node) => known(read(node), format) });

const nameColumn = (overview) => ({
  title: 'Node',
  cell: (node) => html`
    <${Swatch} color=${nodeColor(overview.nodes.indexOf(node))} />
    <a href=${nodeLink(node.name)}><b>${node.name}</b></a>`,
});

const siteColumn = (overview) => ({
  title: 'Site',
  cell: (node) => html`<${SiteName} site=${siteOf(overview, node)} />`,
});

const details = [
  { title: 'State', cell: (node) => html`<${State} node=${node} />` },
  { title: 'Address', cell: (node) => html`<span class="muted">${node.address}</span>` },
  number('Keys', (node) => (node.reachable ? node.keys : null), count),
  number('Disk', (node) => node.disk_bytes, size),
  number('Disk free', (node) => node.vitals?.disk_free_bytes, size),
  number('Memory', (node) => node.vitals?.memory_bytes, size),
  number('Uptime', (node) => node.vitals?.uptime_seconds, (seconds) => duration(seconds * 1000)),
  number('Version', (node) => node.version, String),
];

export function Nodes({ overview }) {
  const columns = [nameColumn(overview), ...(overview.by_site ? [siteColumn(overview)] : []), ...details];
  return html`
    <${Card} title="Nodes" flush><${Table} label="Nodes" columns=${columns} rows=${bySite(overview)} /><//>`;
}
