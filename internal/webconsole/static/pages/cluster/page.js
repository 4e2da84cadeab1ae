// The cluster at a glance: its problems, main numbers, ring, charts, connections, nodes and strong databases.

import { allStrong, total } from '../../lib/cluster.js';
import { compact, count, duration, latency, plural, size } from '../../lib/format.js';
import { html } from '../../lib/preact.js';
import { Charts } from '../../ui/charts.js';
import { Figures, Page } from '../../ui/layout.js';
import { Health, Problems } from '../../ui/problems.js';
import { WithOverview } from '../../ui/status.js';
import { Connections } from './connections.js';
import { Databases } from './databases.js';
import { Nodes } from './nodes.js';
import { Ring } from './ring.js';
import { Sites } from './sites.js';

export function ClusterPage({ cluster }) {
  const { overview, failure } = cluster;
  return html`
    <${Page} title="Cluster" lead=${overview && describe(overview)}
      actions=${overview && !failure && html`<${Health} problems=${overview.problems} />`}>
      <${WithOverview} cluster=${cluster}>${() => html`
        <${Problems} problems=${overview.problems} />
        <${Figures} figures=${figures(overview)} />
        ${overview.by_site && html`<${Sites} overview=${overview} />`}
        <${Charts} cluster=${cluster} measures=${['rate', 'p99', 'disk', 'hints']}>
          <${Ring} overview=${overview} />
        <//>
        <div class="split even">
          <${Connections} overview=${overview} />
          <${Nodes} overview=${overview} />
        </div>
        <${Databases} overview=${overview} />`}
      <//>
    <//>`;
}

function describe(overview) {
  const { n, r, w, time_ms: now, last_backup_ms: backup } = overview;
  const quorums = allStrong(overview) ? 'Reads and writes need a majority.' : `Reads wait for ${r}, writes for ${w}.`;
  const backedUp = backup ? `Last backup ${duration(now - backup)} ago.` : 'No backup yet.';
  return `${plural(n, 'replica')} of each key. ${quorums} ${backedUp}`;
}

function figures(overview) {
  const { nodes, keys, conflicts } = overview;
  const up = nodes.filter((node) => node.reachable).length;
  const p99 = Math.max(...nodes.map((node) => node.vitals?.p99_us ?? 0));
  const disk = nodes.reduce((sum, node) => sum + (node.disk_bytes ?? 0), 0);
  return [
    {
      title: 'Nodes', value: `${up} of ${nodes.length}`, tone: up < nodes.length ? 'bad' : null,
      note: `reachable from ${overview.asked}`,
    },
    { title: 'Keys', value: count(keys), note: `${size(total(overview, 'data_bytes'))} with replicas` },
    {
      title: 'Operations', value: `${compact(Math.round(total(overview, 'ops_per_second')))}/s`,
      note: plural(total(overview, 'clients'), 'client'),
    },
    { title: 'Latency, p99', value: p99 ? latency(p99 / 1000) : '–', note: p99 ? 'on the slowest node' : 'idle' },
    { title: 'Disk', value: size(disk), note: 'on all nodes' },
    {
      title: 'Keys in conflict', value: count(conflicts), tone: conflicts ? 'warn' : null,
      note: html`<a href="#/conflicts">${conflicts ? 'Resolve them' : 'See conflicts'}</a>`,
    },
  ];
}
