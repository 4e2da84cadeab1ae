// The table of the databases that are strong or switching.

import { allStrong } from '../../lib/cluster.js';
import { count } from '../../lib/format.js';
import { html } from '../../lib/preact.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge } from '../../ui/status.js';

const isSwitching = (database) => database.mode !== 'strong';

function health(database) {
  const { available, settled, voters, in_sync: inSync, switch: progress } = database;
  if (isSwitching(database)) return progress?.problem ? ['bad', 'switch is held up'] : ['info', 'switching'];
  if (!available) return ['bad', 'unavailable'];
  if (inSync < voters.length) return ['warn', 'degraded'];
  return settled ? ['good', 'healthy'] : ['info', 'moving'];
}

export function Health({ database }) {
  const [tone, text] = health(database);
  return html`<${Badge} tone=${tone}>${text}<//>`;
}

export function mode(database) {
  const { mode: name, switch: progress } = database;
  const copied = isSwitching(database) && progress?.keys > 0;
  return name.replace('-', ' ') + (copied ? ` (${count(progress.copied)} of ${count(progress.keys)} keys)` : '');
}

const replicas = ({ voters, learners }) => [...voters, ...learners.map((name) => `${name} (learner)`)].join(', ');

// raftColumns describe the Raft group of a database.
export const raftColumns = [
  { title: 'Leader', cell: ({ leader }) => leader || '–' },
  { title: 'Replicas', cell: (database) => replicas(database) || '–' },
  { title: 'In sync', style: 'right', cell: (d) => (d.leader ? `${d.in_sync} of ${d.voters.length}` : '–') },
  { title: 'Lag in entries', style: 'right', cell: ({ leader, lag }) => (leader ? count(lag) : '–') },
];

const columns = [
  { title: 'Database', cell: ({ db }) => html`<b>${db}</b>` },
  { title: 'Mode', cell: mode },
  { title: 'Health', cell: (database) => html`<${Health} database=${database} />` },
  ...raftColumns,
];

export const Databases = ({ overview }) => overview.strong_databases && html`
  <${Card} title="Strong databases" note=${!allStrong(overview) && 'All other databases are merging.'} flush>
    <${Table} label="Strong databases" columns=${columns} rows=${overview.strong_databases} />
  <//>`;
