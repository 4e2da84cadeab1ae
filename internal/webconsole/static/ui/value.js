// Keys and values on the page. They only ever become text nodes.

import { bytesOf, isCut, lengthOf, oneLine, readableText, spacedHex } from '../lib/bytes.js';
import { size } from '../lib/format.js';
import { html, useMemo, useState } from '../lib/preact.js';
import { keyLink } from '../lib/route.js';

// Bytes shows the start of a key or value within a line.
export const Bytes = ({ value, limit }) => (value === ''
  ? html`<i class="muted">empty string</i>`
  : html`<code class="bytes">${oneLine(value, limit)}</code>`);

export const KeyLink = ({ page, db, name }) => html`<a href=${keyLink(page, db, name)}><${Bytes} value=${name} /></a>`;

// Value shows all that was loaded of a value, as text if it is text and the user has not asked for hex.
export function Value({ value }) {
  const [wantsHex, setWantsHex] = useState(false);
  const text = useMemo(() => readableText(value), [value]);
  const shown = useMemo(() => (wantsHex || text === null ? spacedHex(value) : text), [value, wantsHex]);
  return html`
    <div class="value stack tight">
      <pre tabindex="0">${shown || html`<i class="muted">empty string</i>`}</pre>
      <div class="row spread muted small">
        <span>${isCut(value) && `The first ${size(bytesOf(value).length)} of `}${size(lengthOf(value))}</span>
        ${text === null ? 'Binary, shown as hex' : html`
          <label class="row">
            <input type="checkbox" checked=${wantsHex} onChange=${() => setWantsHex(!wantsHex)} />Hex
          </label>`}
      </div>
    </div>`;
}

const inlineLimit = 120;

// Expandable shows a value within a line, and all of it on request if the line cannot.
export function Expandable({ value }) {
  const [open, setOpen] = useState(false);
  if (!oneLine(value, inlineLimit).endsWith('…')) return html`<${Bytes} value=${value} />`;
  return html`
    <details onToggle=${(event) => setOpen(event.target.open)}>
      <summary><${Bytes} value=${value} limit=${inlineLimit} /></summary>
      ${open && html`<${Value} value=${value} />`}
    </details>`;
}
