// Recent conflicts, also those that a later write has replaced.

import { log } from '../../lib/conflicts.js';
import { moment } from '../../lib/format.js';
import { html } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge, Empty, Loaded } from '../../ui/status.js';
import { Bytes, Expandable, KeyLink } from '../../ui/value.js';

const limit = 200;

function Rival({ value, id, summary }) {
  if (value === null) return html`<li><i class="muted">deleted</i></li>`;
  return html`<li>${summary && `${id}: `}<${Expandable} value=${value} /></li>`;
}

const columns = [
  { title: 'Found', cell: (entry) => moment(entry.time) },
  { title: 'Key', style: 'wrap', cell: ({ db, key }) => html`<${KeyLink} page="conflicts" db=${db} name=${key} />` },
  { title: 'Database', cell: (entry) => entry.db },
  {
    title: 'Kind', style: 'wrap',
    cell: ({ kind, element }) => html`
      <${Badge} tone="warn">${kind}<//> ${element !== null && kind !== 'item' && html`<${Bytes} value=${element} />`}`,
  },
  { title: 'Rivals', style: 'wrap', cell: ({ rivals }) => html`<ul class="chips">${rivals.map(Rival)}</ul>` },
  { title: 'Node', cell: (entry) => entry.node },
];

export function Log() {
  const result = useLoad(() => log(limit), []);
  return html`
    <${Card} title="Recent conflicts" flush actions=${html`<button onClick=${result.reload}>Refresh</button>`}
      note="The latest ${limit}, with the first 1 KiB of each value. A node forgets its entries when it restarts.">
      <${Loaded} result=${result}>${(entries) => (entries.length === 0
        ? html`<${Empty} icon="good" tone="good" title="The log is empty">No conflict has been found.<//>`
        : html`<${Table} label="Recent conflicts" columns=${columns} rows=${entries} />`)}
      <//>
    <//>`;
}
