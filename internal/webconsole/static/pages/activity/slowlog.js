// The slow logs of all nodes, as one list.

import { Failure } from '../../lib/api.js';
import { latency, second } from '../../lib/format.js';
import { askNodes, stateOf } from '../../lib/nodes.js';
import { html, useState } from '../../lib/preact.js';
import { useLoad, useRefusal } from '../../lib/requests.js';
import { ActionDialog, Permitted } from '../../ui/forms.js';
import { Expandable } from '../../ui/value.js';
import { joined } from '../cli/syntax.js';
import { List, nodeColumn } from './list.js';

const entriesPerNode = 128;
const pollMs = 5000;

async function load(nodes) {
  const { answers, gaps } = await askNodes(nodes, ['SLOWLOG', 'GET', entriesPerNode]);
  const rows = answers.flatMap(({ name: node, reply }) => reply.map(([, unix, micros, args, address, name]) => {
    const [call, client] = [joined(args), `${address} ${name}`];
    return { node, unix, micros, call, client, text: [node, call, client].join(' ') };
  }));
  return { rows: rows.sort((a, b) => b.unix - a.unix), gaps };
}

const columns = [
  { title: 'Time', cell: ({ unix }) => second(unix * 1000) },
  nodeColumn,
  { title: 'Duration', style: 'right', cell: ({ micros }) => latency(micros / 1000) },
  { title: 'Command', style: 'wrap main', cell: ({ call }) => html`<${Expandable} key=${call} value=${call} />` },
  { title: 'Client', cell: ({ client }) => html`<span class="muted">${client}</span>` },
];

export function SlowLog({ nodes }) {
  const result = useLoad(() => load(nodes), [stateOf(nodes)], pollMs);
  const [slowestFirst, setSlowestFirst] = useState(false);
  const [clearing, setClearing] = useState(false);
  const refused = useRefusal(['SLOWLOG', 'RESET']);
  const { data } = result;
  const sorted = data && slowestFirst ? { ...data, rows: data.rows.toSorted((a, b) => b.micros - a.micros) } : data;

  async function clear() {
    const { gaps } = await askNodes(nodes, ['SLOWLOG', 'RESET']);
    result.reload();
    if (gaps.length > 0) throw new Failure('error', `Not all logs were cleared. ${gaps.join(' ')}`);
  }

  return html`
    <${List} title="Slow commands" note="Those that took longer than the setting slowlog-log-slower-than."
      result=${{ ...result, data: sorted }} columns=${columns} empty="No slow commands" actions=${html`
        <button aria-pressed=${String(slowestFirst)} onClick=${() => setSlowestFirst(!slowestFirst)}>
          Slowest first
        </button>
        <${Permitted} refused=${refused} onClick=${() => setClearing(true)}>Clear<//>`} />
    ${clearing && html`
      <${ActionDialog} title="Clear the slow logs?" action="Clear" danger onSubmit=${clear}
        onClose=${() => setClearing(false)}>
        <p>All nodes drop their entries.</p>
      <//>`}`;
}
