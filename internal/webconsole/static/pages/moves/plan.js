// What a commit would move, and previews of other changes. A preview changes nothing.

import { command } from '../../lib/api.js';
import { nodeColor } from '../../lib/cluster.js';
import { count, duration, plural, size } from '../../lib/format.js';
import { html, useState } from '../../lib/preact.js';
import { useChange, useLoad } from '../../lib/requests.js';
import { Form, Input, Select } from '../../ui/forms.js';
import { Card, Table } from '../../ui/layout.js';
import { Loaded, Meter, Notice, Swatch } from '../../ui/status.js';

// Each change is a subcommand of RING. All but the first take a node, and some one more argument.
const changes = {
  'Commit': { name: 'COMMIT' },
  'Remove a node': { name: 'LEAVE' },
  'Change a weight': { name: 'WEIGHT', argument: 'Weight' },
  'Change a zone': { name: 'ZONE', argument: 'Zone' },
  'Replace a node': { name: 'REPLACE', argument: 'Staged node' },
  'Forget a dead node': { name: 'FORGET' },
  'Forget a machine that is switched off': { name: 'FORGET', options: ['SWITCHED-OFF'] },
};

const asTyped = (word) => (word === 'SWITCHED-OFF' ? '--switched-off' : word);

export function Plan({ overview, commit }) {
  const [words, setWords] = useState(['COMMIT']);
  const plan = useLoad(async () => JSON.parse(await command(['RING', 'PLAN', 'JSON', ...words])), [words]);
  // A plan gives nothing to a node that does not answer.
  useChange([overview.epoch, ...overview.nodes.map((node) => node.reachable)].join(), plan.reload);
  const names = overview.nodes.map((node) => node.name);
  const isCommit = words[0] === 'COMMIT';
  // While partitions move, a commit adds something only if a node is staged.
  const commits = overview.progress.partitions === 0 || overview.nodes.some((node) => node.state === 'staged');
  return html`
    <${Card} title="Plan" note="What each node holds now, and would hold after a change." flush
      actions=${isCommit && commits && plan.data?.replicas_moving > 0 && commit}>
      <${ChangeForm} names=${names} onPreview=${setWords} />
      <${Loaded} result=${plan}>${(data) => html`
        <${Summary} plan=${data} />
        ${data.partitions_emptied > 0 && html`
          <${Notice} tone="warn">
            Data loss: ${plural(data.partitions_emptied, 'partition')} would start empty, because no replica is left.
          <//>`}
        ${!isCommit && html`
          <${Notice} tone="info">
            This is a preview. To make the change, run <code>shoal ring ${words[0].toLowerCase()}
            ${' '}${words.slice(1).map(asTyped).join(' ')}</code>.
          <//>`}
        <${Table} label="Plan" columns=${columns(names, overview.partitions)} rows=${data.nodes} />`}
      <//>
    <//>`;
}

function ChangeForm({ names, onPreview }) {
  const [title, setTitle] = useState('Commit');
  const [node, setNode] = useState(names[0]);
  const [value, setValue] = useState('');
  const { name, argument, options = [] } = changes[title];
  const words = name === 'COMMIT' ? [name] : [name, node, ...(argument ? [value] : []), ...options];
  return html`
    <${Form} class="row fields" onSubmit=${() => onPreview(words)}>
      <${Select} label="Change" width="" options=${Object.keys(changes)} value=${title} onChange=${setTitle} />
      ${name !== 'COMMIT' && html`
        <${Select} label="Node" width="" options=${names} value=${node} onChange=${setNode} />`}
      ${argument && html`<${Input} label=${argument} width="" required value=${value} onChange=${setValue} />`}
      <button>Preview</button>
    <//>`;
}

function Summary({ plan }) {
  if (plan.replicas_moving === 0) return html`<p>No replica would move.</p>`;
  const time = plan.seconds > 0 ? `, in about ${duration(plan.seconds * 1000)}` : '';
  return html`
    <p>
      <b>${count(plan.replicas_moving)} of ${plural(plan.replicas, 'replica')}</b> would
      move: ${plural(plan.keys_moving, 'key')} and ${size(plan.bytes_moving)}${time}.
    </p>
    ${plan.zones > 1 && plan.sharing_zone_after > 0 && html`
      <${Notice} tone="warn">
        ${plural(plan.sharing_zone_after, 'partition')} would have two replicas in one zone.
      <//>`}`;
}

const beforeAndAfter = (title, field, format) => ({
  title,
  style: 'right',
  cell: ({ [field]: before, [`${field}_after`]: after }) => (before === after
    ? format(before)
    : html`<span class="muted">${format(before)} → </span><b>${format(after)}</b>`),
});

const columns = (names, partitions) => [
  { title: 'Node', cell: ({ name }) => html`<${Swatch} color=${nodeColor(names.indexOf(name))} /><b>${name}</b>` },
  {
    title: 'Share afterwards',
    cell: (node) => html`<${Meter} label="Share of ${node.name}" share=${node.partitions_after / partitions} />`,
  },
  beforeAndAfter('Partitions', 'partitions', count),
  beforeAndAfter('Keys', 'keys', count),
  beforeAndAfter('Data', 'bytes', size),
];
