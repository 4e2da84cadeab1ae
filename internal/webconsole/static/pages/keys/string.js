// A string, in pages if it is large.

import { lengthOf } from '../../lib/bytes.js';
import { editLimit, editString, editStringPage } from '../../lib/edits.js';
import { count } from '../../lib/format.js';
import { readStringPage, stringPages } from '../../lib/keys.js';
import { html, useState } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { Permitted } from '../../ui/forms.js';
import { Pager } from '../../ui/layout.js';
import { Loaded } from '../../ui/status.js';
import { Value } from '../../ui/value.js';
import { Editor } from './editor.js';

export function StringValue({ db, name, found, refused, onChange }) {
  const [wanted, setPage] = useState(0);
  const [editing, setEditing] = useState(false);
  const pages = stringPages(found.length);
  const page = Math.min(wanted, pages - 1);
  const result = useLoad(() => readStringPage(db, name, page, found.length), [found, page]);
  const inPlace = found.length > editLimit;
  const begin = () => (inPlace ? editStringPage(db, name, page, found.length) : editString(db, name));
  const jump = ({ target }) => target.reportValidity() && setPage(target.valueAsNumber - 1);
  const { offset, value } = result.data ?? {};
  return html`
    <div class="string stack tight">
      <${Loaded} result=${result}>${() => html`<${Value} value=${value} />`}<//>
      <div class="row">
        <${Permitted} refused=${refused} onClick=${() => setEditing(true)}>${inPlace ? 'Edit this page' : 'Edit'}<//>
      </div>
    </div>
    <${Pager} onPrevious=${page > 0 ? () => setPage(page - 1) : null}
      onNext=${page + 1 < pages ? () => setPage(page + 1) : null}>
      Page <input key=${page} type="number" aria-label="Page" required min="1" max=${pages} defaultValue=${page + 1}
        onChange=${jump} /> of ${count(pages)}
      ${result.data && `, bytes ${count(offset)} to ${count(offset + lengthOf(value) - 1)}`}
    <//>
    ${editing && html`
      <${Editor} title="Edit the value" begin=${begin} onSaved=${onChange} onClose=${() => setEditing(false)} />`}`;
}
