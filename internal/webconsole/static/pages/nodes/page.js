// One node: its problems, disk, load, place in the cluster and events.

import { compact, count, duration, known, latency, percent, plural, size } from '../../lib/format.js';
import { html } from '../../lib/preact.js';
import { nodeLink } from '../../lib/route.js';
import { Charts } from '../../ui/charts.js';
import { Card, Facts, Figures, Page } from '../../ui/layout.js';
import { Problems } from '../../ui/problems.js';
import { Empty, Meter, WithOverview } from '../../ui/status.js';
import { Events } from '../activity/events.js';
import { State } from '../cluster/nodes.js';
import { Info } from './info.js';

const measures = ['rate', 'p99', 'clients', 'memory', 'disk', 'free'];

export function NodesPage({ route, cluster }) {
  const { overview } = cluster;
  const name = route.node ?? overview?.asked;
  const node = overview?.nodes.find((x) => x.name === name);
  return html`
    <${Page} title="Nodes" lead="The disk, load and events of each node.">
      <${WithOverview} cluster=${cluster}>${() => html`
        <nav class="tabs" aria-label="Nodes">
          ${overview.nodes.map((x) => html`
            <a href=${nodeLink(x.name)} aria-current=${x === node ? 'page' : null}>${x.name}</a>`)}
        </nav>
        ${node
          ? html`<${Node} key=${name} node=${node} cluster=${cluster} />`
          : html`<${Card}><${Empty} icon="search" title="No such node">${name} is not a member.<//><//>`}`}
      <//>
    <//>`;
}

const Node = ({ node, cluster }) => html`
  <${Problems} problems=${cluster.overview.problems.filter((problem) => problem.node === node.name)} />
  <${Figures} figures=${figures(node)} />
  <${Charts} cluster=${cluster} node=${node.name} measures=${measures}>
    <div class="stack">
      <${Card} title="Disk"><${Disk} node=${node} /><//>
      <${Card} title="In the cluster" actions=${html`<${State} node=${node} />`}>
        <${Facts} facts=${facts(node, cluster.overview)} />
      <//>
    </div>
  <//>
  <${Events} node=${node.name} />
  <${Info} node=${node} />`;

function diskTone({ disk_full: full, disk_free_bytes: free, disk_total_bytes: total } = {}) {
  if (full) return 'bad';
  return free < total / 10 ? 'warn' : undefined;
}

function figures({ reachable, keys, vitals }) {
  const v = vitals ?? {};
  return [
    {
      title: 'Disk free', value: known(v.disk_free_bytes, size), tone: diskTone(vitals),
      note: v.disk_total_bytes && `of ${size(v.disk_total_bytes)}`,
    },
    { title: 'Keys', value: reachable ? count(keys) : '–', note: vitals && `${size(v.data_bytes)} of data` },
    { title: 'Operations', value: known(v.ops_per_second, (n) => `${compact(Math.round(n))}/s`) },
    { title: 'Latency, p99', value: v.p99_us ? latency(v.p99_us / 1000) : '–', note: v.p99_us === 0 && 'idle' },
    { title: 'Clients', value: known(v.clients, count), note: vitals && `of at most ${count(v.max_clients)}` },
    { title: 'Memory', value: known(v.memory_bytes, size), note: vitals && 'resident' },
  ];
}

function Disk({ node: { name, reachable, version, disk_bytes: own, vitals } }) {
  const { disk_free_bytes: free, disk_total_bytes: total } = vitals ?? {};
  if (!total) {
    const why = reachable ? `(release ${version}) does not report its free space` : 'does not answer';
    return html`<p class="muted">${name} ${why}.</p>`;
  }
  return html`
    <div class="stack tight">
      <${Meter} label="Disk in use" share=${1 - free / total} tone=${diskTone(vitals)} />
      <${Facts} facts=${[
        ['Free', `${size(free)} (${percent(free / total)})`],
        ['Used by this node', known(own, size)],
        ['Other or reserved', size(Math.max(0, total - free - own))],
      ]} />
    </div>`;
}

function facts(node, { partitions, strong_databases: strong = [] }) {
  const { vitals } = node;
  const led = strong.filter(({ leader }) => leader === node.name).map(({ db }) => db);
  return [
    ['Client address', node.address],
    ['Peer address', node.peer_address],
    ['Zone', node.zone || 'none'],
    ['Weight', node.weight],
    ['Partitions', `${node.partitions} of ${partitions}, first owner of ${node.first_owned}`],
    ['Leads databases', led.join(', ') || 'none'],
    ['Connected to', known(vitals?.reaches, (names) => names.join(', ') || 'no other node')],
    ['Kept for others', known(vitals?.hints, (n) => plural(n, 'write'))],
    ['maxmemory', known(vitals?.max_memory, (bytes) => (bytes ? size(bytes) : 'none'))],
    ['Uptime', known(vitals?.uptime_seconds, (seconds) => duration(seconds * 1000))],
    ['Release', known(node.version, String)],
  ];
}
