// The connections of all nodes.

import { bytesOf } from '../../lib/bytes.js';
import { duration, plural, size } from '../../lib/format.js';
import { askNodes, fieldsOf, onNode, stateOf } from '../../lib/nodes.js';
import { html, useState } from '../../lib/preact.js';
import { useLoad, useRefusal } from '../../lib/requests.js';
import { ActionDialog, Permitted } from '../../ui/forms.js';
import { List, nodeColumn } from './list.js';

// The list is not polled, because it can be long, and its rows should stay under the pointer.
async function load(nodes) {
  const { answers, gaps } = await askNodes(nodes, ['CLIENT', 'LIST']);
  const linesOf = (reply) => new TextDecoder().decode(bytesOf(reply)).split('\n').filter(Boolean);
  const rows = answers.flatMap(({ name: node, reply }) => linesOf(reply).map((line) => {
    const client = fieldsOf(line.split(' '), '=');
    const text = [node, client.addr, client.name, client.user, client.cmd, client['lib-name']].join(' ');
    return { ...client, node, text };
  }));
  return { rows, gaps };
}

const states = { b: 'blocked', P: 'subscribed', x: 'in MULTI', O: 'monitoring', t: 'tracking' };
const seconds = (title, name) => ({ title, style: 'right', cell: (client) => duration(client[name] * 1000) });

const columns = [
  nodeColumn,
  { title: 'Address', cell: (client) => client.addr },
  { title: 'Name', style: 'wrap', cell: (client) => client.name || html`<i class="muted">${client['lib-name']}</i>` },
  { title: 'User', cell: (client) => client.user },
  { title: 'DB', style: 'right', cell: (client) => client.db },
  { title: 'Last command', cell: (client) => html`<code>${client.cmd.replace('|', ' ')}</code>` },
  { title: 'State', cell: (client) => [...client.flags].flatMap((flag) => states[flag] ?? []).join(', ') },
  seconds('Age', 'age'),
  seconds('Idle', 'idle'),
  { title: 'Memory', style: 'right', cell: (client) => size(Number(client['tot-mem'])) },
];

export function Clients({ nodes }) {
  const result = useLoad(() => load(nodes), [stateOf(nodes)]);
  const [chosen, setChosen] = useState(null);
  const refused = useRefusal(['CLIENT', 'KILL', 'ID', '1']);
  const action = {
    title: html`<span class="unseen">Actions</span>`,
    style: 'actions',
    cell: (client) => html`
      <${Permitted} class="compact danger" refused=${refused} onClick=${() => setChosen(client)}>Disconnect<//>`,
  };
  return html`
    <${List} title="Clients" note=${result.data && plural(result.data.rows.length, 'connection')} result=${result}
      columns=${[...columns, action]} empty="No clients"
      actions=${html`<button onClick=${result.reload}>Reload</button>`} />
    ${chosen && html`
      <${ActionDialog} title="Disconnect this client?" action="Disconnect" danger onClose=${() => setChosen(null)}
        onSubmit=${() => onNode(chosen.node, ['CLIENT', 'KILL', 'ID', chosen.id]).then(result.reload)}>
        <p>${chosen.node} closes the connection from ${chosen.addr}. Most clients connect again.</p>
      <//>`}`;
}
