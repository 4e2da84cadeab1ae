// The command line.

import { html, useEffect, useLayoutEffect, useRef, useState } from '../../lib/preact.js';
import { useLoad } from '../../lib/requests.js';
import { Confirm, Form } from '../../ui/forms.js';
import { Page } from '../../ui/layout.js';
import { completed, completions, docOf, help, loadDocs } from './help.js';
import { deletesAll, interpret } from './interpreter.js';
import { history, selected } from './memory.js';
import { split } from './syntax.js';

const mostEntries = 50;
const longestEcho = 2000;
const completionsShown = 24;

const Prompt = ({ db }) => html`<span class="prompt mono">${`db${db}> `}</span>`;

export function CommandLinePage() {
  const docs = useLoad(loadDocs, []);
  const [entries, setEntries] = useState([{ text: help([], '') }]);
  const [line, setLine] = useState('');
  const [waiting, setWaiting] = useState(null); // the AbortController of the running command
  const [asking, setAsking] = useState(false);
  const [input, transcript, recalled] = [useRef(), useRef(), useRef(null)];
  const db = selected();
  useLayoutEffect(() => input.current.focus(), []);
  useLayoutEffect(() => transcript.current.scrollTo(0, transcript.current.scrollHeight), [entries]);
  useEffect(() => () => waiting?.abort(), [waiting]);

  async function run() {
    const controller = new AbortController();
    recalled.current = null;
    setLine('');
    setWaiting(controller);
    const entry = await interpret(line.trim(), split(line), { db, docs, signal: controller.signal });
    setEntries((old) => (entry.clears ? [] : [...old, { ...entry, db }].slice(-mostEntries)));
    if (entry.retype) setLine((typed) => typed || line);
    setWaiting(null);
  }

  function submit() {
    const args = split(line);
    if (waiting || !args?.length) return;
    if (deletesAll(args)) setAsking(true);
    else run();
  }

  // recall moves through the history. Below its newest line is the one that was being typed.
  function recall(step) {
    const { lines, at } = recalled.current ?? { lines: [...history(), line], at: history().length };
    recalled.current = { lines, at: Math.min(Math.max(at + step, 0), lines.length - 1) };
    setLine(lines[recalled.current.at]);
  }

  function onKeyDown(event) {
    const longer = event.key === 'Tab' && !event.shiftKey && line ? completed(docs.data ?? [], line) : line;
    if (event.key === 'ArrowUp') recall(-1);
    else if (event.key === 'ArrowDown') recall(1);
    else if (event.key === 'Escape') waiting?.abort();
    else if (longer.length > line.length) setLine(longer);
    else return; // so Tab still leaves the input when there is nothing to complete
    event.preventDefault();
  }

  function answer(agreed) {
    setAsking(false);
    if (agreed) run();
  }

  return html`
    <${Page} title="Command line" lead="Commands run as you, on the node that serves this console.">
      <section class="card terminal">
        <div class="transcript" ref=${transcript} role="log" aria-label="Commands and replies" tabindex="0">
          ${entries.map((entry) => html`<${Entry} key=${entry} ...${entry} />`)}
        </div>
        <${Form} class="row" onSubmit=${submit}>
          <${Prompt} db=${db} />
          <input ref=${input} class="grow mono" name="command" aria-label="Command" autocomplete="off"
            autocapitalize="off" spellcheck=${false} value=${line} onKeyDown=${onKeyDown}
            onInput=${(event) => setLine(event.target.value)} />
          ${waiting
            ? html`<button key="stop" type="button" onClick=${() => waiting.abort()}>Stop</button>`
            : html`<button key="run" class="primary">Run</button>`}
        <//>
        <div class="syntax muted small"><${Hint} docs=${docs.data ?? []} line=${line} /></div>
      </section>
      ${asking && html`
        <${Confirm} title="Delete all keys?" action="Delete them" onClose=${answer}>
          <code>${line}</code> applies to the whole cluster, and cannot be undone.
        <//>`}
    <//>`;
}

const shortened = (line) => (line.length > longestEcho ? `${line.slice(0, longestEcho)}…` : line);

const Entry = ({ db, typed, text, failed }) => html`
  <article>
    ${typed && html`
      <pre class="typed"><${Prompt} db=${db} />${shortened(typed)}</pre>`}
    <pre class=${failed ? 'bad' : !typed && 'muted'}>${text}</pre>
  </article>`;

function Hint({ docs, line }) {
  if (line.trim() === '') return null;
  const doc = docOf(docs, line);
  const names = completions(docs, line).filter((name) => name !== doc?.name);
  const second = split(line) === null ? 'Close the quote, and leave a space after it.' : doc?.summary;
  return html`
    ${doc && html`<div><code>${doc.syntax}</code></div>`}
    <div>${names.length > 0 ? html`<code>${names.slice(0, completionsShown).join(', ')}</code>` : second}</div>`;
}
