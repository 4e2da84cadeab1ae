// One key with its type, TTL and contents, and what the user may do to it.

import * as conflicts from '../../lib/conflicts.js';
import { duration, plural, size } from '../../lib/format.js';
import { collections, describe } from '../../lib/keys.js';
import { html, useState } from '../../lib/preact.js';
import { useLoad, useRefusal, useTransactionRefusal } from '../../lib/requests.js';
import { keyLink } from '../../lib/route.js';
import { Permitted } from '../../ui/forms.js';
import { Card } from '../../ui/layout.js';
import { Badge, Empty, Loaded, Notice } from '../../ui/status.js';
import { Bytes } from '../../ui/value.js';
import { DeleteKey, RenameKey, SetTTL } from './dialogs.js';
import { Elements } from './elements.js';
import { StringValue } from './string.js';

// The write whose permission decides whether a type's editors are offered. The node checks every command.
const typicalWrite = {
  string: ['SET', 'v'], hash: ['HSET', 'f', 'v'], list: ['RPUSH', 'v'], set: ['SADD', 'v'], zset: ['ZADD', '0', 'v'],
  stream: ['XADD', '*', 'f', 'v'],
};

// Key calls onMove with the new name of the key, or with null once it is deleted, and onChange after other changes.
export function Key({ db, name, onMove, onChange }) {
  const result = useLoad(() => describe(db, name), []);
  // The key is still shown if this fails, as it does for a user who may not run CONFLICTS.
  const rivals = useLoad(() => conflicts.get(db, name), []);
  const inConflict = rivals.data?.conflicts.length > 0;

  function reload() {
    result.reload();
    rivals.reload();
    onChange();
  }

  return html`
    <div class="stack key">
      ${inConflict && html`
        <${Notice} tone="warn">
          This key has a conflict, and reads show only one side of it.${' '}
          <a href=${keyLink('conflicts', db, name)}>Compare and resolve</a>
        <//>`}
      <${Card} title=${html`<${Bytes} value=${name} />`} flush
        actions=${html`<button class="compact" onClick=${reload}>Reload</button>`}>
        <${Loaded} result=${result}>${(found) => (found
          ? html`<${Contents} db=${db} name=${name} found=${found} inConflict=${inConflict} onMove=${onMove}
              onChange=${reload} />`
          : html`<${Empty} icon="search" title="No such key">It is not in database ${db}.<//>`)}
        <//>
      <//>
    </div>`;
}

function Contents({ db, name, found, inConflict, onMove, onChange }) {
  const { type, length, ttl } = found;
  const [Open, setOpen] = useState(null);
  const [write, ...args] = typicalWrite[type];
  const noWrite = useRefusal([write, name, ...args]);
  const noTransaction = useTransactionRefusal();
  const refused = noWrite ?? noTransaction ?? (inConflict ? 'Resolve the conflict first.' : null);
  const offer = (title, Dialog, command, style = '') => html`
    <${Permitted} class="compact ${style}" refused=${useRefusal(command)} onClick=${() => setOpen(() => Dialog)}>
      ${title}
    <//>`;
  return html`
    <div class="row spread">
      <div class="row">
        <${Badge} tone="info">${type}<//>
        <${Badge}>${type === 'string' ? size(length) : plural(length, ...collections[type].unit)}<//>
        <${Badge}>${ttl < 0 ? 'No TTL' : `TTL ${duration(ttl)}`}<//>
      </div>
      <div class="row">
        ${offer('Set TTL', SetTTL, ['EXPIRE', name, '1'])}
        ${offer('Rename', RenameKey, ['RENAMENX', name, name])}
        ${offer('Delete key', DeleteKey, ['DEL', name], 'danger')}
      </div>
    </div>
    ${(noWrite ?? noTransaction) && html`
      <${Notice} tone="plain" icon="lock">You cannot edit this value: ${noWrite ?? noTransaction}<//>`}
    <${type === 'string' ? StringValue : Elements} key=${type} db=${db} name=${name} found=${found} refused=${refused}
      onChange=${onChange} />
    ${Open && html`
      <${Open} db=${db} name=${name} ttl=${ttl} onMove=${onMove} onChange=${onChange}
        onClose=${() => setOpen(null)} />`}`;
}
