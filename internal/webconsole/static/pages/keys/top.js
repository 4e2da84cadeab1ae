// The largest and the busiest keys. Both cost the cluster some work, so they are measured only on request.

import { command } from '../../lib/api.js';
import { compact, size } from '../../lib/format.js';
import { html, useRef, useState } from '../../lib/preact.js';
import { useAction, useRefusal } from '../../lib/requests.js';
import { Button } from '../../ui/forms.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge, Empty, Failed, Loading, Meter, Notice, Refused } from '../../ui/status.js';
import { KeyLink } from '../../ui/value.js';

const listed = 25;
const sampleSeconds = 3;

// Ranking shows rows of {db, key, amount}, highest first.
function Ranking({ rows, measure, format, more = [] }) {
  const columns = [
    { title: 'Key', style: 'wrap', cell: ({ db, key }) => html`<${KeyLink} page="keys" db=${db} name=${key} />` },
    { title: 'Database', cell: (row) => row.db },
    ...more,
    { title: measure, style: 'right', cell: (row) => format(row.amount) },
    { title: 'Relative', cell: (row) => html`<${Meter} label=${measure} share=${row.amount / rows[0].amount} />` },
  ];
  return html`<${Table} label=${measure} columns=${columns} rows=${rows} />`;
}

export function Largest() {
  const [{ rows, share, missed = [] }, setFound] = useState({});
  const { run, busy, failure } = useAction();
  const refused = useRefusal(['TOPKEYS', 'LARGEST']);
  const stopped = useRef(false);

  async function walk(mounted) {
    let cursor = '0', largest = [], reasons = [];
    stopped.current = false;
    setFound({ share: 0 });
    do {
      const [next, done, page, unread] = await command(['TOPKEYS', 'LARGEST', 'COUNT', listed, 'CURSOR', cursor]);
      reasons = reasons.concat(unread);
      largest = [...largest, ...page.map(([db, key, type, amount]) => ({ db, key, type, amount }))]
        .sort((a, b) => b.amount - a.amount).slice(0, listed);
      cursor = String(next);
      setFound({ rows: largest, missed: reasons, share: cursor === '0' ? 1 : done / 100 });
    } while (cursor !== '0' && mounted() && !stopped.current);
  }

  const type = { title: 'Type', cell: (row) => html`<${Badge} tone="info">${row.type}<//>` };
  return html`
    <${Card} title="Largest keys" note="A paced walk over all databases." flush actions=${html`
      <button class=${busy ? null : 'primary'} disabled=${Boolean(refused)}
        onClick=${() => (busy ? stopped.current = true : run(walk))}>${busy ? 'Stop' : 'Find the largest'}</button>`}>
      <${Failed} failure=${failure} />
      ${missed.length > 0 && html`
        <${Notice} tone="warn">
          The list is incomplete: ${missed[0]}${missed.length > 1 && `, and ${missed.length - 1} more like it`}.
        <//>`}
      ${share < 1 && html`
        <div class="row muted small">
          <div class="grow"><${Meter} label="Keys read" share=${share} /></div>${Math.floor(share * 100)}% read
        </div>`}
      ${refused && html`<${Refused} reason=${refused} />`}
      ${!refused && share === undefined && html`
        <${Empty} icon="keys" title="Not measured yet">The walk reads every key. You can stop it at any time.<//>`}
      ${share === 1 && rows.length === 0 && html`
        <${Empty} icon="keys" title="No keys">The cluster has no keys that you may read.<//>`}
      ${rows?.length > 0 && html`<${Ranking} rows=${rows} measure="Size" format=${size} more=${[type]} />`}
    <//>`;
}

export function Busiest() {
  const [rows, setRows] = useState();
  const { run, busy, failure } = useAction();
  const refused = useRefusal(['TOPKEYS', 'BUSIEST']);

  async function sample() {
    const reply = await command(['TOPKEYS', 'BUSIEST', 'COUNT', listed, 'SECONDS', sampleSeconds]);
    setRows(reply.map(([db, key, rate]) => ({ db, key, amount: Number(rate) })));
  }

  function content() {
    if (refused) return html`<${Refused} reason=${refused} />`;
    if (busy) return html`<${Loading} />`;
    if (!rows) return html`<${Empty} icon="keys" title="Not measured yet">Nodes count only while you sample.<//>`;
    if (rows.length === 0) return html`<${Empty} icon="keys" title="No traffic">No key was used during the sample.<//>`;
    return html`<${Ranking} rows=${rows} measure="Operations per second" format=${compact} />`;
  }

  return html`
    <${Card} title="Busiest keys" note="A sample of ${sampleSeconds} seconds on all nodes." flush actions=${html`
      <${Button} class="primary" busy=${busy} disabled=${Boolean(refused)} onClick=${() => run(sample)}>Sample<//>`}>
      <${Failed} failure=${failure} />
      ${content()}
    <//>`;
}
