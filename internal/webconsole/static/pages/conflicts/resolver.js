// The conflicts of one key, with their rivals side by side. A decision carries the context of what is on the screen,
// so it never removes a write that the user has not seen.

import { fromEditable, isCut, readableText } from '../../lib/bytes.js';
import { get, keep, kinds } from '../../lib/conflicts.js';
import { count, moment } from '../../lib/format.js';
import { html, useEffect, useRef, useState } from '../../lib/preact.js';
import { useAction, useLoad, useRefusal } from '../../lib/requests.js';
import { keyLink } from '../../lib/route.js';
import { Button, BytesInput, Form } from '../../ui/forms.js';
import { Card } from '../../ui/layout.js';
import { Badge, Empty, Failed, Loaded, Notice } from '../../ui/status.js';
import { Bytes, Value } from '../../ui/value.js';

const conflictsShown = 20;

// Resolver calls onChange after each decision. If it is focused, it takes the keyboard's focus when it appears.
export function Resolver({ db, name, focused, onChange }) {
  const result = useLoad(() => get(db, name), []);
  const refused = useRefusal(['CONFLICTS', 'KEEP', name, 'context', 'id']);
  const { run, busy, failure } = useAction();
  const [kept, setKept] = useState(null); // whether the last decision took effect
  const top = useRef();
  useEffect(() => { if (focused) top.current.focus(); }, []);

  const decide = (id, value) => run(async () => {
    setKept(null);
    const applied = await keep(db, name, result.data.context, id, value);
    await result.reload();
    setKept(applied);
    top.current?.focus({ preventScroll: true }); // the button that had the focus is gone
    onChange();
  });

  return html`
    <${Card} title=${html`<span ref=${top} tabindex="-1"><${Bytes} value=${name} /></span>`} note="Database ${db}"
      actions=${html`<a href=${keyLink('keys', db, name)}>Show the key</a>`}>
      <div class="stack">
        <${Failed} failure=${failure} />
        ${kept === true && html`<${Notice} tone="good">Your choice was saved.<//>`}
        ${kept === false && html`
          <${Notice} tone="warn">Nothing was written, because the key has changed. This is its current state.<//>`}
        ${refused && html`<${Notice} tone="info" icon="lock">You cannot resolve this conflict. ${refused}<//>`}
        <${Loaded} result=${result}>${({ conflicts }) => html`
          ${conflicts.length === 0 && html`
            <${Empty} icon="good" tone="good" title="No conflict">This key has no rival values.<//>`}
          ${conflicts.slice(0, conflictsShown).map((conflict) => html`
            <${Conflict} key=${JSON.stringify([conflict.kind, conflict.element])} ...${conflict} onDecide=${decide}
              button=${{ busy, disabled: Boolean(refused) }} />`)}
          ${conflicts.length > conflictsShown && html`
            <p class="muted">${count(conflicts.length - conflictsShown)} more appear as you resolve these.</p>`}`}
        <//>
      </div>
    <//>`;
}

function Conflict({ kind, element, rivals, button, onDecide }) {
  const [merging, setMerging] = useState(false);
  const replaceable = rivals.find((rival) => rival.value !== null && !rival.summary);
  return html`
    <section class="conflict stack">
      <h3 class="row">
        <${Badge} tone="warn">${kind}<//>
        ${element !== null && kind !== 'item' && html`<${Bytes} value=${element} />`}
        <span class="muted">${kinds[kind]}</span>
      </h3>
      <ul class="rivals">
        ${rivals.map((rival, i) => html`
          <${Rival} key=${rival.id} rival=${rival} number=${i + 1}>
            <${Button} ...${button} class="primary" onClick=${() => onDecide(rival.id)}>
              ${rival.value === null ? 'Keep the deletion' : 'Keep this'}<span class="unseen">, rival ${i + 1}</span>
            <//>
          <//>`)}
      </ul>
      ${replaceable && (merging
        ? html`<${Merge} start=${replaceable.value} button=${button} onCancel=${() => setMerging(false)}
            onWrite=${(value) => onDecide(replaceable.id, value)} />`
        : html`<div><${Button} ...${button} onClick=${() => setMerging(true)}>Write a merged value<//></div>`)}
    </section>`;
}

function Rival({ rival: { value, id, written, expires, summary }, number, children }) {
  return html`
    <li class="rival">
      <div class="row spread">
        <b>Rival ${number}</b>${number === 1 && html`<${Badge} tone="info">Reads show this<//>`}
      </div>
      ${value === null && html`<p class="instead">Deleted</p>`}
      ${summary && html`<p class="instead">${id}: <${Bytes} value=${value} /></p>`}
      ${value !== null && !summary && html`<${Value} value=${value} />`}
      <dl class="small">
        <dt>Written</dt><dd>${written ? moment(written) : 'Unknown'}</dd>
        <dt>Expires</dt><dd>${expires ? moment(expires) : 'Never'}</dd>
        ${!summary && html`<dt>Dot</dt><dd class="mono">${id}</dd>`}
      </dl>
      ${children}
    </li>`;
}

// draftOf starts a merge from a rival's text, unless a text area could not hold it exactly.
function draftOf(value) {
  const text = isCut(value) ? null : readableText(value);
  return { format: 'Text', text: text === null || text.includes('\r') ? '' : text };
}

function Merge({ start, button, onWrite, onCancel }) {
  const [draft, setDraft] = useState(() => draftOf(start));
  const box = useRef();
  useEffect(() => box.current.querySelector('textarea').focus(), []);
  return html`
    <${Form} class="stack tight" onSubmit=${() => onWrite(fromEditable(draft))}>
      <div class="row fields" ref=${box}>
        <${BytesInput} label="Merged value" multiline rows="4" value=${draft} onChange=${setDraft} />
      </div>
      <div class="row">
        <${Button} ...${button} type="submit" class="primary">Write this value<//>
        <${Button} onClick=${onCancel}>Cancel<//>
      </div>
    <//>`;
}
