// The keys in conflict, in all databases, beside the rivals of the chosen one.

import { scan } from '../../lib/conflicts.js';
import { plural } from '../../lib/format.js';
import { html, useState } from '../../lib/preact.js';
import { useChange, useLoad } from '../../lib/requests.js';
import { keyLink } from '../../lib/route.js';
import { Form, Input } from '../../ui/forms.js';
import { Card } from '../../ui/layout.js';
import { Badge, Empty, Loaded } from '../../ui/status.js';
import { Bytes } from '../../ui/value.js';
import { Resolver } from './resolver.js';

const limit = 200;
const linkOf = ({ db, key }) => keyLink('conflicts', db, key);

export function Open({ route, cluster }) {
  const [pattern, setPattern] = useState('');
  const list = useLoad(() => scan(pattern || '*', limit), [pattern]);
  // A scan reads partitions, so it is repeated only when the cluster's count changes.
  useChange(cluster.overview?.conflicts, list.reload);
  const chosen = route.key !== null;

  if (list.data?.keys.length === 0 && !list.failure && !pattern && !chosen) {
    return html`
      <${Card}>
        <${Empty} icon="good" tone="good" title="No conflicts">
          No key that you may read is in conflict. The <a href="#/conflicts/log">log</a> has those that were resolved
          or overwritten.
        <//>
      <//>`;
  }
  return html`
    <div class="split">
      <${Card} title="Keys in conflict" flush note=${list.data && describe(list.data)}
        actions=${html`<button class="compact" onClick=${list.reload}>Refresh</button>`}>
        <${Filter} pattern=${pattern} onChange=${setPattern} />
        <${Loaded} result=${list}>${({ keys }) => html`
          <ul class="choices">
            ${keys.map((found) => html`<${Entry} found=${found} current=${chosen && linkOf(route)} />`)}
          </ul>`}
        <//>
      <//>
      ${chosen
        ? html`<${Resolver} key=${linkOf(route)} db=${route.db} name=${route.key} focused onChange=${list.reload} />`
        : html`<${Card}><${Empty} icon="conflicts" title="Choose a key">Its values appear here, side by side.<//><//>`}
    </div>`;
}

const describe = ({ keys, more }) => (more ? `The first ${limit}. Filter for others.` : plural(keys.length, 'key'));

function Filter({ pattern, onChange }) {
  const [typed, setTyped] = useState(pattern);
  return html`
    <${Form} class="row fields" role="search" onSubmit=${() => onChange(typed)}>
      <${Input} label="Pattern" placeholder="cart:*" value=${typed} onChange=${setTyped} />
      <button>Filter</button>
    <//>`;
}

const Entry = ({ found, current }) => html`
  <li>
    <a class="row" href=${linkOf(found)} aria-current=${linkOf(found) === current ? 'true' : null}>
      <span class="grow"><${Bytes} value=${found.key} /></span>
      ${found.db > 0 && html`<${Badge}>db ${found.db}<//>`}
      ${found.kinds.map((kind) => html`<${Badge} tone="warn">${kind}<//>`)}
    </a>
  </li>`;
