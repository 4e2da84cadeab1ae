// The dialogs for a key as a whole.

import { command, Failure } from '../../lib/api.js';
import { createKey, fieldsOfNew } from '../../lib/edits.js';
import { count, duration } from '../../lib/format.js';
import { types } from '../../lib/keys.js';
import { html, useState } from '../../lib/preact.js';
import { ActionDialog, Input, Select } from '../../ui/forms.js';
import { Bytes } from '../../ui/value.js';
import { useFields } from './editor.js';

const units = { seconds: 1, minutes: 60, hours: 3600, days: 86_400 };

const maxAmount = 9_999_999_999;

// useTTL returns the inputs for a TTL, and its seconds: null for none, and NaN for an amount that the inputs refuse.
// They admit no 0, which would delete the key.
function useTTL(initial = '') {
  const [amount, setAmount] = useState(initial);
  const [unit, setUnit] = useState('seconds');
  const inputs = html`
    <div class="row fields">
      <${Input} label="TTL" name="ttl" type="number" min="1" max=${maxAmount} placeholder="None" value=${amount}
        onChange=${setAmount} />
      <${Select} label="Unit" width="medium" options=${Object.keys(units)} value=${unit} onChange=${setUnit} />
    </div>`;
  if (amount === '') return [inputs, null];
  const n = Number(amount);
  return [inputs, Number.isInteger(n) && n >= 1 && n <= maxAmount ? n * units[unit] : NaN];
}

function describeTTL(seconds) {
  if (seconds === null) return 'The key will not expire.';
  if (Number.isNaN(seconds)) return `Enter a whole number from 1 to ${count(maxAmount)}, or nothing for no TTL.`;
  return `The key will expire in ${duration(seconds * 1000)}.`;
}

export function NewKey({ db, onCreated, onClose }) {
  const [type, setType] = useState(types[0]);
  const [nameInput, readName] = useFields([{ name: 'key', label: 'Name', kind: 'line', value: '' }]);
  const [inputs, read] = useFields(fieldsOfNew(type).filter(({ name }) => name !== 'end'));
  const [ttlInputs, seconds] = useTTL();
  async function create() {
    const { key } = readName();
    await createKey(db, key, type, read(), seconds);
    onCreated(key);
  }
  return html`
    <${ActionDialog} title="New key in database ${db}" action="Create" wide onSubmit=${create} onClose=${onClose}>
      ${nameInput}
      <${Select} label="Type" width="medium" options=${types} value=${type} onChange=${setType} />
      ${inputs}${ttlInputs}
    <//>`;
}

export function SetTTL({ db, name, ttl, onChange, onClose }) {
  const [inputs, seconds] = useTTL(ttl < 0 ? '' : String(Math.ceil(ttl / 1000)));
  async function save() {
    await command(seconds === null ? ['PERSIST', name] : ['EXPIRE', name, seconds], { db });
    onChange();
  }
  return html`
    <${ActionDialog} title="Set the TTL" action="Save" onSubmit=${save} onClose=${onClose}>
      ${inputs}
      <p class="muted">${describeTTL(seconds)}</p>
    <//>`;
}

export function RenameKey({ db, name, onMove, onClose }) {
  const [inputs, read] = useFields([{ name: 'key', label: 'New name', kind: 'line', value: name }]);
  async function rename() {
    const { key } = read();
    if (await command(['RENAMENX', name, key], { db }) === 0) {
      throw new Failure('error', 'A key with that name exists already. Delete it first, or choose another name.');
    }
    onMove(key);
  }
  return html`
    <${ActionDialog} title="Rename the key" action="Rename" wide onSubmit=${rename} onClose=${onClose}>${inputs}<//>`;
}

export const DeleteKey = ({ db, name, onMove, onClose }) => html`
  <${ActionDialog} title="Delete this key?" action="Delete" danger onClose=${onClose}
    onSubmit=${() => command(['DEL', name], { db }).then(() => onMove(null))}>
    <p><${Bytes} value=${name} /> will be deleted from database ${db}, with whatever it holds by then.</p>
  <//>`;
