// The elements of a collection, a page at a time.

import { isCut } from '../../lib/bytes.js';
import { addElement, editElement, isEditable, removeElement } from '../../lib/edits.js';
import { duration } from '../../lib/format.js';
import { collections, readPage } from '../../lib/keys.js';
import { html, useState } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { ActionDialog, Form, Permitted } from '../../ui/forms.js';
import { Pager, Table } from '../../ui/layout.js';
import { Empty, Loaded } from '../../ui/status.js';
import { Bytes, Expandable } from '../../ui/value.js';
import { Editor } from './editor.js';

const fieldsShown = 100; // of one stream entry

const Pairs = ({ value: pairs }) => html`
  ${pairs.slice(0, fieldsShown).map(([field, value]) => html`
    <div><span class="muted"><${Bytes} value=${field} />: </span><${Expandable} value=${value} /></div>`)}
  ${pairs.length > fieldsShown && html`<i class="muted">and ${pairs.length - fieldsShown} more fields</i>`}`;

function columnsOf(type, rows) {
  const columns = collections[type].columns.map((title, i) => ({
    title,
    style: ['Index', 'ID', 'Score'].includes(title) ? null : 'wrap',
    cell: (row) => html`<${title === 'Fields' ? Pairs : Expandable} value=${row[i]} />`,
  }));
  const ttl = { title: 'TTL', cell: ([, , ms]) => (ms >= 0 ? duration(ms) : '') };
  return rows.some(([, , ms]) => ms >= 0) ? [...columns, ttl] : columns;
}

export function Elements({ db, name, found, refused, onChange }) {
  const { type } = found;
  const { unit: [unit], filter: { label, syntax } } = collections[type];
  // starts are the positions of the pages after the first, up to the one that is shown.
  const [{ starts, filter }, setPlace] = useState({ starts: [], filter: '' });
  const [typed, setTyped] = useState('');
  const [dialog, setDialog] = useState(null);
  const page = useLoad(() => readPage(db, name, type, starts.at(-1), filter), [found, starts]);
  const next = page.data?.next ?? null;
  const close = () => setDialog(null);
  const edit = (title, begin) => setDialog(html`
    <${Editor} title=${title} begin=${begin} onSaved=${onChange} onClose=${close} />`);
  const remove = (row) => setDialog(html`
    <${ActionDialog} title="Delete this ${unit}?" action="Delete" danger onClose=${close}
      onSubmit=${() => removeElement(db, name, type, row).then(onChange)}>
      <p><${Bytes} value=${row[type === 'list' ? 1 : 0]} /></p>
    <//>`);

  function actions(row) {
    const why = refused ?? (isCut(row[0]) ? `This ${unit} is too long for the console. Use redis-cli.` : null);
    const change = () => edit(`Edit the ${unit}`, () => editElement(db, name, type, row));
    return html`
      ${isEditable(type) && html`<${Permitted} class="compact" refused=${why} onClick=${change}>Edit<//>`}
      <${Permitted} class="compact danger" refused=${why} onClick=${() => remove(row)}>Delete<//>`;
  }

  const table = ({ rows }) => (rows.length === 0
    ? html`<${Empty} icon="search" title="Nothing on this page">${next !== null && 'The scan has more pages.'}<//>`
    : html`<${Table} label="Elements" rows=${rows} columns=${[
      ...columnsOf(type, rows), { title: html`<span class="unseen">Actions</span>`, style: 'actions', cell: actions },
    ]} />`);
  return html`
    <${Form} class="row" onSubmit=${() => setPlace({ starts: [], filter: typed })}>
      <input class="grow mono" name="filter" aria-label=${label} placeholder=${label} pattern=${syntax}
        autocomplete="off" value=${typed} onInput=${(event) => setTyped(event.target.value)} />
      <button>Go</button>
      <${Permitted} refused=${refused} onClick=${() => edit(`Add the ${unit}`, () => addElement(db, name, type))}>
        Add ${unit}
      <//>
    <//>
    <${Loaded} result=${page}>${table}<//>
    <${Pager} onPrevious=${starts.length > 0 ? () => setPlace({ filter, starts: starts.slice(0, -1) }) : null}
      onNext=${next === null ? null : () => setPlace({ filter, starts: [...starts, next] })}>
      Page ${starts.length + 1}
    <//>
    ${dialog}`;
}
