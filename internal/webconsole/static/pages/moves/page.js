// Partitions on their way to other nodes: the progress, what each waits for, and the plan of what would move next.

import { command } from '../../lib/api.js';
import { count, duration, plural } from '../../lib/format.js';
import { html, useRef, useState } from '../../lib/preact.js';
import { useAction, useRefusal } from '../../lib/requests.js';
import { Button, Confirm } from '../../ui/forms.js';
import { Card, Figures, Page, Table } from '../../ui/layout.js';
import { Empty, Failed, Meter, WithOverview } from '../../ui/status.js';
import { Plan } from './plan.js';

const movesShown = 50;

const changes = {
  COMMIT: {
    title: 'Commit the plan?', action: 'Commit',
    text: 'Partitions start moving to their new owners. Clients are served throughout.',
  },
  CANCEL: {
    title: 'Cancel the moves?', action: 'Cancel moves',
    text: 'Partitions stay where they are now, until somebody commits again.',
  },
};

export function MovesPage({ cluster }) {
  const [asked, setAsked] = useState(null);
  const { run, busy, failure } = useAction();

  function answered(agreed) {
    setAsked(null);
    if (agreed) run(() => command(['RING', asked]).then(cluster.reload));
  }

  const button = (name, style) => html`<${Change} name=${name} style=${style} busy=${busy} onAsk=${setAsked} />`;
  return html`
    <${Page} title="Moves" lead="Partitions move when a node joins, leaves, or gets another weight or zone.">
      <${Failed} failure=${failure} />
      <${WithOverview} cluster=${cluster}>${(overview) => html`
        ${overview.progress.partitions > 0
          ? html`<${Progress} overview=${overview} cancel=${button('CANCEL', 'danger')} />`
          : html`<${AtRest} overview=${overview} />`}
        <${Plan} overview=${overview} commit=${button('COMMIT', 'primary')} />
        ${overview.moves.length > 0 && html`<${Partitions} overview=${overview} />`}`}
      <//>
      ${asked && html`<${Confirm} ...${changes[asked]} onClose=${answered}>${changes[asked].text}<//>`}
    <//>`;
}

function Change({ name, style, busy, onAsk }) {
  const refused = useRefusal(['RING', name]);
  return html`
    ${refused && html`<span class="muted small">${refused}</span>`}
    <${Button} class=${style} busy=${busy} disabled=${Boolean(refused)} onClick=${() => onAsk(name)}>
      ${changes[name].action}
    <//>`;
}

const AtRest = ({ overview: { settled, summary, waiting } }) => html`
  <${Card}>
    <${Empty} icon=${settled ? 'good' : 'info'} tone=${settled ? 'good' : 'info'} title="Nothing is moving">
      ${settled ? 'Every partition is with its owners.' : `The ring has not settled: ${summary}.`}
    <//>
    <${Reasons} waiting=${waiting} />
  <//>`;

const Reasons = ({ waiting }) => waiting.length > 0 && html`
  <ul class="reasons" aria-label="Reasons for waiting" tabindex="0">
    ${waiting.map((reason) => html`<li>${reason}</li>`)}
  </ul>`;

// The cluster reports only what is left, so the meter measures from the most that this page has seen.
function Progress({ overview: { progress, summary, waiting }, cancel }) {
  const most = useRef(0);
  most.current = Math.max(most.current, progress.partitions);
  const done = most.current - progress.partitions;
  const figures = [
    { title: 'Partitions left', value: count(progress.partitions) },
    { title: 'Keys left', value: progress.keys < 0 ? 'Unknown' : count(progress.keys) },
    { title: 'Keys per second', value: count(progress.keys_per_second) },
    { title: 'Time left', value: progress.seconds > 0 ? duration(progress.seconds * 1000) : 'Unknown' },
  ];
  return html`
    <${Figures} figures=${figures} />
    <${Card} title="Progress" note=${summary} actions=${cancel}>
      <div class="stack tight">
        <${Meter} label="Partitions moved" share=${done / most.current} />
        <p class="muted small">${count(done)} of ${plural(most.current, 'partition')} moved while you watched.</p>
        <${Reasons} waiting=${waiting} />
      </div>
    <//>`;
}

const names = (nodes) => nodes?.join(', ') || '–';

const columns = [
  { title: 'Partition', cell: (move) => move.partition },
  { title: 'From', cell: (move) => names(move.from) },
  { title: 'To', cell: (move) => names(move.to) },
  { title: 'Keys', style: 'right', cell: (move) => count(move.keys) },
  { title: 'Status', style: 'wrap', cell: (move) => move.waiting },
];

const Partitions = ({ overview: { moves } }) => html`
  <${Card} title="Moving partitions" flush
    note=${moves.length > movesShown && `The first ${movesShown} of ${count(moves.length)}.`}>
    <${Table} label="Moving partitions" columns=${columns} rows=${moves.slice(0, movesShown)} />
  <//>`;
