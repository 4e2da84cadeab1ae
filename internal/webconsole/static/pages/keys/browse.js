// The keys that match a pattern and a type, beside the one that is open.

import { databases } from '../../lib/api.js';
import { identity, isCut } from '../../lib/bytes.js';
import { duration, plural } from '../../lib/format.js';
import { types } from '../../lib/keys.js';
import { html, useState } from '../../lib/preact.js';
import { useAction, useLoad, useTransactionRefusal } from '../../lib/requests.js';
import { keyLink } from '../../lib/route.js';
import { scanStep, summarize } from '../../lib/scan.js';
import { Button, Form, Input, Permitted, Select } from '../../ui/forms.js';
import { Card, usePages } from '../../ui/layout.js';
import { Badge, Empty, Failed, Loaded } from '../../ui/status.js';
import { Bytes } from '../../ui/value.js';
import { NewKey } from './dialogs.js';
import { Key } from './key.js';

const keysPerPage = 100;
const anyType = 'any';

export function Browse({ route: { db, key, match, type: wanted } }) {
  const type = types.includes(wanted) ? wanted : '';
  const query = { db, match, type };
  const [searches, setSearches] = useState(0);
  const [changes, setChanges] = useState(0); // to keys in the list
  const [creating, setCreating] = useState(false);
  const linkTo = (name) => keyLink('keys', db, name, { match, type });
  const searchAgain = () => setSearches((n) => n + 1);

  function search(next) {
    if (JSON.stringify(next) === JSON.stringify(query)) searchAgain();
    location.hash = keyLink('keys', next.db, next.db === db ? key : null, { match: next.match, type: next.type });
  }

  function moveTo(name) {
    location.hash = linkTo(name);
    searchAgain();
  }

  return html`
    <${Card}>
      <${Search} key=${JSON.stringify(query)} query=${query} onSearch=${search} onCreate=${() => setCreating(true)} />
    <//>
    <div class="split browse">
      <${Listing} key=${JSON.stringify([query, searches])} query=${query} changes=${changes} linkTo=${linkTo}
        open=${key === null ? null : identity(key)} />
      ${key === null
        ? html`<${Card}><${Empty} icon="keys" title="No key is open">Choose one from the list.<//><//>`
        : html`<${Key} key=${`${db} ${searches} ${identity(key)}`} db=${db} name=${key} onMove=${moveTo}
            onChange=${() => setChanges((n) => n + 1)} />`}
    </div>
    ${creating && html`<${NewKey} db=${db} onCreated=${moveTo} onClose=${() => setCreating(false)} />`}`;
}

function Search({ query, onSearch, onCreate }) {
  const [match, setMatch] = useState(query.match);
  const refused = useTransactionRefusal();
  const search = (change) => onSearch({ ...query, match, ...change });
  return html`
    <${Form} class="row fields" role="search" onSubmit=${() => search({})}>
      <${Input} label="Pattern or name" name="match" class="mono" placeholder="user:*" value=${match}
        onChange=${setMatch} />
      <${Select} label="Type" width="medium" options=${[anyType, ...types]} value=${query.type || anyType}
        onChange=${(type) => search({ type: type === anyType ? '' : type })} />
      <${Select} label="Database" options=${[...Array(databases).keys()]} value=${query.db}
        onChange=${(db) => search({ db })} />
      <button class="primary">Search</button>
      <${Permitted} refused=${refused} onClick=${onCreate}>New key<//>
    <//>`;
}

function Listing({ query, ...list }) {
  const first = useLoad(() => scanStep(query), []);
  const [further, setFurther] = useState();
  const { run, busy, failure } = useAction();
  const listing = further ?? first.data;
  const canGoOn = listing && !listing.done && !listing.full;
  const scanOn = () => run(async () => setFurther(await scanStep(query, listing)));
  return html`
    <${Card} flush title=${listing ? `${plural(listing.keys.length, 'key')}${listing.done ? '' : ' so far'}` : 'Keys'}
      note=${listing?.full && !listing.done && 'The list is full. Narrow the pattern to see other keys.'}
      actions=${canGoOn && html`<${Button} class="compact" busy=${busy} onClick=${scanOn}>Scan further<//>`}>
      <${Failed} failure=${failure} />
      <${Loaded} result=${first}>${() => (listing.keys.length > 0
        ? html`<${Keys} db=${query.db} keys=${listing.keys} ...${list} />`
        : html`<${NoMatch} query=${query} done=${listing.done} />`)}
      <//>
    <//>`;
}

function NoMatch({ query: { db, match, type }, done }) {
  if (!done) return html`<${Empty} icon="search" title="No match yet">The scan has not reached the end.<//>`;
  if (!match && !type) return html`<${Empty} icon="keys" title="No keys">Database ${db} is empty.<//>`;
  return html`
    <${Empty} icon="search" title="No key matches">
      In a pattern, * stands for any text, ? for one byte, and \\xNN for the byte NN.
    <//>`;
}

function Keys({ db, keys, changes, open, linkTo }) {
  const [shown, pager] = usePages(keys, keysPerPage);
  const summaries = useLoad(() => summarize(db, shown), [keys, shown[0], changes]).data;
  return html`
    <ul class="choices key-list" aria-label="Keys" key=${shown[0].id}>
      ${shown.map(({ name, id }) => {
        const { type, ttl } = summaries?.get(id) ?? {};
        return html`
          <li>
            <a href=${isCut(name) ? null : linkTo(name)} aria-current=${id === open ? 'true' : null}>
              <${Badge} tone=${types.includes(type) ? 'info' : 'plain'}>${type === 'none' ? 'gone' : type ?? '…'}<//>
              <${Bytes} value=${name} />
              ${ttl >= 0 && html`<span class="muted small">${duration(ttl)}</span>`}
            </a>
          </li>`;
      })}
    </ul>
    ${pager}`;
}
