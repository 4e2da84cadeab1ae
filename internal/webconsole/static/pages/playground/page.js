// The playground of shoal dev: break the network, write on both sides, heal it, and resolve the conflict.

import { playground } from '../../lib/api.js';
import { isStrong } from '../../lib/cluster.js';
import { get } from '../../lib/conflicts.js';
import { html, useState } from '../../lib/preact.js';
import { useAction, useChange, useLoad } from '../../lib/requests.js';
import { Button, Input } from '../../ui/forms.js';
import { Card, Page } from '../../ui/layout.js';
import { Empty, Failed, Loaded, Notice } from '../../ui/status.js';
import { Resolver } from '../conflicts/resolver.js';
import { Client } from './client.js';
import { Network } from './network.js';

const pollMs = 1000;

export function PlaygroundPage({ cluster }) {
  const state = useLoad(async () => {
    const { cuts, ...rest } = await playground('state');
    return { ...rest, cuts: cuts ?? [] };
  }, [], pollMs);
  const { run, busy, failure } = useAction();
  const act = (...request) => run(() => playground(...request).finally(state.reload));
  return html`
    <${Page} title="Playground" lead="Break this throw-away cluster, and watch what happens to your writes.">
      <${Failed} failure=${failure} />
      <${Loaded} result=${state}>${(network) => html`
        <div class="split">
          <${Network} network=${network} busy=${busy} act=${act} />
          <${Experiment} network=${network} busy=${busy} act=${act} strong=${isStrong(cluster.overview, 0)} />
        </div>`}
      <//>
    <//>`;
}

const Step = ({ number, children }) => html`<span class="step">${number}</span>${children}`;

function Experiment({ network, busy, act, strong }) {
  const [key, setKey] = useState('cart');
  const { sides, cuts, nodes } = network;
  const split = sides.length > 1;
  const whole = cuts.length === 0 && !network.quorum_lowered;
  const title = (number, text) => html`<${Step} number=${number}>${text}<//>`;
  return html`
    <div class="stack">
      <${Card} title=${title(1, 'Split the network')} actions=${html`
        <${Button} class=${split ? null : 'primary'} busy=${busy} disabled=${split || nodes.length < 2}
          onClick=${() => act('split')}>Split in two<//>`}>
        <div class="stack tight">
          <p class="muted" role="status">${split
            ? `These sides cannot reach each other: ${sides.map((side) => side.join(', ')).join(' | ')}.`
            : 'All running nodes reach each other. One cut link is not enough, because nodes relay around it.'}</p>
          ${network.quorum_lowered && !strong && html`
            <${Notice} tone="info">
              R and W are lowered to 1 until you heal the network, so that the smaller side accepts writes too.
            <//>`}
        </div>
      <//>
      <${Card} title=${title(2, 'Write the same key on both sides')}>
        <div class="stack">
          <${Input} label="Key" name="key" width="" value=${key} onChange=${setKey} />
          <div class="columns">
            <${Client} title="Client A" name=${key} nodes=${nodes} suggested=${sides[0]?.[0]} first="milk" />
            <${Client} title="Client B" name=${key} nodes=${nodes} suggested=${sides.at(-1)?.at(-1)} first="eggs" />
          </div>
        </div>
      <//>
      <${Card} title=${title(3, strong ? 'Heal the network' : 'Heal the network, and choose')} actions=${html`
        <${Button} class=${split ? 'primary' : null} busy=${busy}
          disabled=${whole} onClick=${() => act('heal-all')}>Heal all links<//>`}>
        ${strong ? html`<${NoConflicts} />` : html`<${Outcome} key=${key} name=${key} split=${split} />`}
      <//>
    </div>`;
}

const NoConflicts = () => html`
  <${Empty} icon="good" tone="good" title="This database is strong">
    Only the side with a majority of its replicas answers, so no conflict arises.
  <//>`;

// Outcome watches the key, and offers its conflict once there is one.
function Outcome({ name, split }) {
  const watched = useLoad(() => get(0, name), [split], pollMs);
  const rivals = watched.data?.conflicts.flatMap((conflict) => conflict.rivals.map((rival) => rival.id)) ?? [];
  const [resolved, setResolved] = useState(false);
  useChange(split, () => setResolved(false));

  function decided() {
    setResolved(true);
    watched.reload();
  }

  if (rivals.length > 0) return html`<${Resolver} key=${rivals.join()} db=${0} name=${name} onChange=${decided} />`;
  if (split) return html`<p class="muted">Neither side knows of the other's writes yet.</p>`;
  if (resolved) return html`<${Notice} tone="good">The conflict is resolved. Both clients read the same value.<//>`;
  return html`
    <${Loaded} result=${watched}>${() => html`
      <${Empty} icon="good" tone="good" title="No conflict">One appears here when the sides meet again.<//>`}
    <//>`;
}
