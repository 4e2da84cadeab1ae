// One key with its type, TTL and contents.

import { databases } from '../../lib/api.js';
import { editable, fromEditable } from '../../lib/bytes.js';
import * as conflicts from '../../lib/conflicts.js';
import { duration, plural, size } from '../../lib/format.js';
import { collections, describe, readPage } from '../../lib/keys.js';
import { html, useState } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { keyLink } from '../../lib/route.js';
import { BytesInput, Form, Select } from '../../ui/forms.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge, Empty, Loaded, Notice } from '../../ui/status.js';
import { Bytes, Expandable, Value } from '../../ui/value.js';

export function LookUp({ route: { db, key } }) {
  const [repeats, setRepeats] = useState(0);
  const link = key === null ? '' : keyLink('keys', db, key);

  function lookUp(wanted) {
    if (wanted === link) setRepeats(repeats + 1);
    location.hash = wanted;
  }

  return html`
    <${Card}><${KeyForm} db=${db} name=${key} onLookUp=${lookUp} /><//>
    ${key === null
      ? html`<${Card}><${Empty} icon="search" title="Look up a key">Enter its exact name, as text or as hex.<//><//>`
      : html`<${Key} key=${`${repeats} ${link}`} db=${db} name=${key} />`}`;
}

function KeyForm({ db, name, onLookUp }) {
  const [edited, setEdited] = useState({});
  const form = edited.from === name ? edited : { from: name, db, key: editable(name ?? '') };
  return html`
    <${Form} class="row fields" role="search"
      onSubmit=${() => onLookUp(keyLink('keys', form.db, fromEditable(form.key)))}>
      <${BytesInput} label="Key" name="key" value=${form.key} onChange=${(key) => setEdited({ ...form, key })} />
      <${Select} label="Database" options=${[...Array(databases).keys()]} value=${form.db}
        onChange=${(chosen) => setEdited({ ...form, db: chosen })} />
      <button class="primary">Look up</button>
    <//>`;
}

function Key({ db, name }) {
  const result = useLoad(() => describe(db, name), []);
  // The key is still shown if this fails, as it does for a user who may not run CONFLICTS.
  const inConflict = useLoad(() => conflicts.get(db, name), []).data?.conflicts.length > 0;
  return html`
    ${inConflict && html`
      <${Notice} tone="warn">
        This key has a conflict, and reads show only one side of it.${' '}
        <a href=${keyLink('conflicts', db, name)}>Compare and resolve</a>
      <//>`}
    <${Card} title=${html`<${Bytes} value=${name} />`} flush=${result.data && result.data.type !== 'string'}
      actions=${result.data && html`<${Facts} ...${result.data} />`}>
      <${Loaded} result=${result}>${(found) => {
        if (!found) return html`<${Empty} icon="search" title="No such key">It is not in database ${db}.<//>`;
        if (found.type === 'string') return html`<${Value} value=${found.value} />`;
        return html`<${Elements} db=${db} name=${name} type=${found.type} />`;
      }}<//>
    <//>`;
}

const Facts = ({ type, length, ttl }) => html`
  <${Badge} tone="info">${type}<//>
  <${Badge}>${type === 'string' ? size(length) : plural(length, ...collections[type].unit)}<//>
  <${Badge}>${ttl < 0 ? 'No TTL' : `TTL ${duration(ttl)}`}<//>`;

function Elements({ db, name, type }) {
  const [starts, setStarts] = useState([]); // of the pages after the first, up to the one that is shown
  const page = useLoad(() => readPage(db, name, type, starts.at(-1)), [starts]);
  const next = page.data?.next ?? null;
  const columns = collections[type].columns.map((title, i) => (
    { title, style: 'wrap', cell: (row) => html`<${Expandable} value=${row[i]} />` }));
  return html`
    <${Loaded} result=${page}>${({ rows }) => html`<${Table} label="Elements" columns=${columns} rows=${rows} />`}<//>
    ${(starts.length > 0 || next !== null) && html`
      <div class="row">
        <button disabled=${starts.length === 0} onClick=${() => setStarts(starts.slice(0, -1))}>Previous</button>
        <button disabled=${next === null} onClick=${() => setStarts([...starts, next])}>Next</button>
        <span class="muted small">Page ${starts.length + 1}</span>
      </div>`}`;
}
