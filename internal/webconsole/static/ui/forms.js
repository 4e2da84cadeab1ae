// Inputs, and the question before an action that cannot be undone.

import { fromEditable } from '../lib/bytes.js';
import { html, useLayoutEffect, useRef } from '../lib/preact.js';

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

// BytesInput edits bytes as text or as hex. Its value is {hex, text}, as in bytes.js.
export function BytesInput({ label, value, onChange, multiline, ...attributes }) {
  const input = useRef();
  useLayoutEffect(() => {
    input.current.setCustomValidity(fromEditable(value) === null ? 'Enter pairs of hex digits, such as 00 ff.' : '');
  }, [value]);
  return html`
    <label class="field grow">
      <span>${label}</span>
      <${multiline ? 'textarea' : 'input'} ref=${input} class="mono" autocomplete="off" autocapitalize="off"
        spellcheck=${false} ...${attributes} value=${value.text}
        onInput=${(event) => onChange({ ...value, text: event.target.value })} />
    </label>
    <${Select} label="Read as" options=${['Text', 'Hex']} value=${value.hex ? 'Hex' : 'Text'}
      onChange=${(format) => onChange({ ...value, hex: format === 'Hex' })} />`;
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
