// The latest lines of the nodes' logs.

import { command, shrinking } from '../../lib/api.js';
import { second } from '../../lib/format.js';
import { html } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { Badge } from '../../ui/status.js';
import { List, nodeColumn } from './list.js';

const pollMs = 5000;
const tones = { info: 'plain', warning: 'warn', error: 'bad' };

async function load(only) {
  const reply = await shrinking(only ? 500 : 100, (count) => (
    command(['RING', 'EVENTS', 'COUNT', count, ...(only ? ['NODE', only] : [])])));
  const { nodes } = JSON.parse(reply);
  const rows = nodes.flatMap(({ name: node, events = [] }) => events.map((event) => (
    { ...event, node, text: [node, event.level, event.message, event.details].join(' ') })));
  return { rows: rows.sort((a, b) => b.time_ms - a.time_ms), gaps: nodes.flatMap(({ problem }) => problem ?? []) };
}

// Events shows those of one node, or of all.
export function Events({ node }) {
  const columns = [
    { title: 'Time', cell: (event) => second(event.time_ms) },
    ...(node ? [] : [nodeColumn]),
    { title: 'Level', cell: ({ level }) => html`<${Badge} tone=${tones[level]}>${level}<//>` },
    {
      title: 'Event', style: 'wrap main',
      cell: ({ message, details }) => html`${message}<code class="event-details">${details}</code>`,
    },
  ];
  return html`
    <${List} title="Recent events" note="A node keeps these until it restarts." columns=${columns} empty="No events"
      size=${node ? 10 : 50} result=${useLoad(() => load(node), [node], pollMs)} />`;
}
