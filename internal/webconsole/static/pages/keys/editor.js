// The form of an edit of lib/edits.js.

import { editable, fromEditable, identity } from '../../lib/bytes.js';
import { html, useMemo, useState } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { ActionForm, BytesInput, Dialog, Input, Select } from '../../ui/forms.js';
import { Failed, Loading } from '../../ui/status.js';

const holdsBytes = ({ kind }) => kind === 'line' || kind === 'text';
const firstDraft = (f) => (holdsBytes(f) ? editable(f.value, f.kind === 'text') : f.value);

// useFields returns the inputs for some fields, and a function that returns their values by name.
export function useFields(fields) {
  const [drafts, setDrafts] = useState({});
  const initial = useMemo(() => new Map(fields.map((f) => [f.name, firstDraft(f)])), [fields]); // a value may be large
  const draftOf = (f) => drafts[f.name] ?? initial.get(f.name);
  const inputs = fields.map((f) => {
    const onChange = (draft) => setDrafts((old) => ({ ...old, [f.name]: draft }));
    const common = { label: f.label, value: draftOf(f), onChange };
    if (Array.isArray(f.kind)) return html`<${Select} ...${common} options=${f.kind} />`;
    if (!holdsBytes(f)) return html`<${Input} ...${common} name=${f.name} required />`;
    return html`
      <div class="row fields top">
        <${BytesInput} ...${common} name=${f.name} ...${f.kind === 'text' && { multiline: true, rows: 9 }} />
      </div>`;
  });
  const valueOf = (f) => (holdsBytes(f) ? fromEditable(draftOf(f)) : draftOf(f));
  return [inputs, () => Object.fromEntries(fields.map((f) => [f.name, valueOf(f)]))];
}

// Editor reads what is to be edited when it opens, so that the form starts from the current value.
export function Editor({ title, begin, onSaved, onClose }) {
  const { data: edit, failure } = useLoad(begin, []);
  return html`
    <${Dialog} title=${title} wide onClose=${onClose}>
      ${edit && html`<${EditForm} edit=${edit} onSaved=${onSaved} onClose=${onClose} />`}
      ${!edit && html`
        ${failure ? html`<${Failed} failure=${failure} />` : html`<${Loading} />`}
        <div class="row"><button onClick=${onClose}>Cancel</button></div>`}
    <//>`;
}

function EditForm({ edit: { fields, save, replaces }, onSaved, onClose }) {
  const [inputs, read] = useFields(fields);
  async function submit() {
    const values = read();
    if (replaces && fields.every(({ name, value }) => identity(values[name]) === identity(value))) return;
    await save(values);
    onSaved();
  }
  return html`<${ActionForm} action="Save" onSubmit=${submit} onClose=${onClose}>${inputs}<//>`;
}
