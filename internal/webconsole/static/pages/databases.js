// All databases with their modes, and the switch between merging and strong.

import { command, databases, refusal, selectRefusal } from '../lib/api.js';
import { count, known, plural } from '../lib/format.js';
import { html, useState } from '../lib/preact.js';
import { useLoad, useRefusal } from '../lib/requests.js';
import { keyLink } from '../lib/route.js';
import { ActionDialog, Permitted } from '../ui/forms.js';
import { Card, Page, Table } from '../ui/layout.js';
import { Problems } from '../ui/problems.js';
import { WithOverview } from '../ui/status.js';
import { Health, mode, raftColumns } from './cluster/databases.js';

const countMs = 10_000;
const numbers = [...Array(databases).keys()];

// countKeys returns the sizes of merging databases by number. One that cannot be counted has none.
async function countKeys(merging) {
  const sizes = new Map();
  const [cannotCount, confined] = await Promise.all([refusal(['DBSIZE']), selectRefusal()]);
  for (const db of merging.filter((n) => !cannotCount && (n === 0 || !confined))) {
    sizes.set(db, await command(['DBSIZE'], { db }).catch(() => null));
  }
  return sizes;
}

// The table itself shows how many voters are in sync.
const needsASentence = ({ text }) => text.startsWith('Database ') && !text.endsWith('voters in sync.');

export const DatabasesPage = ({ cluster }) => html`
  <${Page} title="Databases"
    lead="A merging database accepts writes on both sides of a network partition. A strong one needs a majority.">
    <${WithOverview} cluster=${cluster}>${(overview) => html`
      <${Problems} problems=${overview.problems.filter(needsASentence)} />
      <${Databases} strong=${overview.strong_databases ?? []} onChange=${cluster.reload} />`}
    <//>
  <//>`;

const aimsAtStrong = (group) => group !== undefined && group.mode.endsWith('strong');

function Databases({ strong, onChange }) {
  const rows = numbers.map((db) => ({ db, group: strong.find((x) => x.db === db) }));
  const merging = rows.filter(({ group }) => !group).map(({ db }) => db);
  const sizes = useLoad(() => countKeys(merging), [merging.join()], countMs).data;
  const [chosen, setChosen] = useState(null);
  const refusedOn = useRefusal(['STRONG', 'ON', '1']);
  const refusedOff = useRefusal(['STRONG', 'OFF', '1']);
  const refusalOf = ({ db, group }) => {
    if (db === 0) return 'Database 0 keeps the mode that its cluster was founded with.';
    return aimsAtStrong(group) ? refusedOff : refusedOn;
  };
  const keysOf = ({ db, group }) => (group ? group.keys : sizes?.get(db));
  const columns = [
    { title: 'Database', cell: ({ db }) => html`<a href=${keyLink('keys', db, null)}><b>${db}</b></a>` },
    { title: 'Mode', cell: ({ group }) => (group ? html`<b>${mode(group)}</b>` : 'merging') },
    { title: 'Keys', style: 'right', cell: (row) => known(keysOf(row), count) },
    { title: 'Health', cell: ({ group }) => group && html`<${Health} database=${group} />` },
    ...raftColumns.map((column) => ({ ...column, cell: ({ group }) => group && column.cell(group) })),
    {
      title: html`<span class="unseen">Actions</span>`,
      style: 'actions',
      cell: (row) => html`
        <${Permitted} class="compact" refused=${refusalOf(row)}
          onClick=${() => setChosen(row)}>${aimsAtStrong(row.group) ? 'Make merging' : 'Make strong'}<//>`,
    },
  ];
  return html`
    <${Card} flush><${Table} label="Databases" columns=${columns} rows=${rows} /><//>
    ${chosen && html`
      <${Switch} db=${chosen.db} toStrong=${!aimsAtStrong(chosen.group)} keys=${keysOf(chosen)} onChange=${onChange}
        onClose=${() => setChosen(null)} />`}`;
}

const Switch = ({ db, toStrong, keys, onChange, onClose }) => html`
  <${ActionDialog} title="Make database ${db} ${toStrong ? 'strong' : 'merging'}?" action="Switch" onClose=${onClose}
    onSubmit=${() => command(['STRONG', toStrong ? 'ON' : 'OFF', db]).then(onChange)}>
    <p>
      The database refuses clients until the nodes have copied its ${keys ? plural(keys, 'key') : 'keys'}.${' '}
      ${toStrong
        ? 'From then on, its reads and writes are linearizable, and need a majority of its replicas.'
        : 'From then on, concurrent writes can conflict, and reads are no longer linearizable.'}
    </p>
  <//>`;
