// Inputs, dialogs, and the question before an action that cannot be undone.

import { formats, fromEditable } from '../lib/bytes.js';
import { html, useLayoutEffect, useMemo, useRef } from '../lib/preact.js';
import { useAction } from '../lib/requests.js';
import { Failed } from './status.js';

export const Form = ({ onSubmit, children, ...attributes }) => html`
  <form ...${attributes} onSubmit=${(event) => { event.preventDefault(); onSubmit(); }}>${children}</form>`;

export const Input = ({ label, onChange, width = 'grow', ...attributes }) => html`
  <label class="field ${width}">
    <span>${label}</span>
    <input autocomplete="off" autocapitalize="off" spellcheck=${false} ...${attributes}
      onInput=${(event) => onChange(event.target.value)} />
  </label>`;

export const Select = ({ label, options, value, onChange, width = 'short' }) => html`
  <label class="field ${width}">
    <span>${label}</span>
    <select value=${value} onChange=${(event) => onChange(options[event.target.selectedIndex])}>
      ${options.map((option) => html`<option value=${option}>${option}</option>`)}
    </select>
  </label>`;

// BytesInput edits bytes in one of the formats of bytes.js. Its value is {format, text}. Choosing another format keeps
// the bytes, and is refused if that format cannot express them.
export function BytesInput({ label, value, onChange, multiline, ...attributes }) {
  const input = useRef();
  const bytes = useMemo(() => fromEditable(value), [value]);
  useLayoutEffect(() => input.current.setCustomValidity(bytes === null ? formats[value.format].hint : ''), [value]);
  const usable = (format) => format === value.format
    || bytes !== null && (format !== 'Text' || formats.Text.write(bytes, multiline) !== null);
  const convert = (format) => onChange({ format, text: formats[format].write(bytes, multiline) });
  return html`
    <label class="field grow">
      <span>${label}</span>
      <${multiline ? 'textarea' : 'input'} ref=${input} class="mono" autocomplete="off" autocapitalize="off"
        spellcheck=${false} ...${attributes} value=${value.text}
        onInput=${(event) => onChange({ ...value, text: event.target.value })} />
    </label>
    <label class="field medium">
      <span>Format</span>
      <select value=${value.format} onChange=${(event) => convert(event.target.value)}>
        ${Object.keys(formats).map((name) => html`<option value=${name} disabled=${!usable(name)}>${name}</option>`)}
      </select>
    </label>`;
}

// Button stays focusable while it is busy, so that a keyboard user does not lose the place.
export const Button = ({ busy, onClick, type = 'button', children, ...attributes }) => html`
  <button type=${type} aria-disabled=${busy ? 'true' : null} onClick=${busy ? null : onClick} ...${attributes}>
    ${children}
  </button>`;

// Confirm is a modal question. It calls onClose with true if the user agrees.
export function Confirm({ title, action, onClose, children }) {
  const dialog = useRef();
  useLayoutEffect(() => dialog.current.showModal(), []);
  return html`
    <dialog ref=${dialog} aria-label=${title} onclose=${() => onClose(dialog.current.returnValue === 'yes')}>
      <div class="stack">
        <h2>${title}</h2>
        <p>${children}</p>
        <div class="row">
          <button onClick=${() => dialog.current.close()}>Go back</button>
          <button class="primary" onClick=${() => dialog.current.close('yes')}>${action}</button>
        </div>
      </div>
    </dialog>`;
}

// Dialog is a modal window. Escape closes it.
export function Dialog({ title, wide, onClose, children }) {
  const dialog = useRef();
  useLayoutEffect(() => dialog.current.showModal(), []);
  return html`
    <dialog ref=${dialog} class=${wide ? 'wide' : null} aria-label=${title} onclose=${onClose}>
      <div class="stack"><h2>${title}</h2>${children}</div>
    </dialog>`;
}

// ActionForm is the form of a Dialog. If onSubmit fails, it shows why and keeps what was typed.
export function ActionForm({ action, danger, onSubmit, onClose, children }) {
  const { run, busy, failure } = useAction();
  const submit = () => run(async () => {
    await onSubmit();
    onClose();
  });
  return html`
    <${Form} class="stack" onSubmit=${submit}>
      ${children}
      <${Failed} failure=${failure} />
      <div class="row">
        <button type="button" onClick=${onClose}>Cancel</button>
        <${Button} type="submit" class=${danger ? 'primary destructive' : 'primary'} busy=${busy}>${action}<//>
      </div>
    <//>`;
}

export const ActionDialog = ({ title, wide, ...form }) => html`
  <${Dialog} title=${title} wide=${wide} onClose=${form.onClose}><${ActionForm} ...${form} /><//>`;

// Permitted is a button that is disabled, with the reason as its tooltip, if the user may not use it.
export const Permitted = ({ refused, children, ...attributes }) => html`
  <button type="button" disabled=${Boolean(refused)} title=${refused || null} ...${attributes}>${children}</button>`;
