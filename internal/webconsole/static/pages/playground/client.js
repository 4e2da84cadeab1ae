// A client of one node, which writes a key and keeps showing what that node reads.

import { command } from '../../lib/api.js';
import { html, useState } from '../../lib/preact.js';
import { useAction, useLoad } from '../../lib/requests.js';
import { Button, Form, Input, Select } from '../../ui/forms.js';
import { Failed } from '../../ui/status.js';
import { Bytes } from '../../ui/value.js';

const pollMs = 1000;
const readLimit = 1024;

// Client talks to the suggested node until the user chooses another.
export function Client({ title, name, nodes, suggested, first }) {
  const [chosen, setChosen] = useState(null);
  const [value, setValue] = useState(first);
  const { run, busy, failure } = useAction();
  const node = chosen ?? suggested;
  const running = nodes.some((n) => n.name === node && n.running);
  const read = useLoad(() => (running ? command(['GET', name], { node, cut: readLimit }) : null),
    [name, node, running], pollMs);
  const write = () => run(() => command(['SET', name, value], { node }).then(read.reload));

  function reply() {
    if (!running) return html`<span class="muted">${node} is stopped</span>`;
    if (read.failure) return html`<span class="muted">${read.failure.message}</span>`;
    if (read.data === undefined) return '…';
    return read.data === null ? html`<i class="muted">nil</i>` : html`<${Bytes} value=${read.data} />`;
  }

  return html`
    <${Form} class="client stack tight" aria-label=${title} onSubmit=${write}>
      <h3>${title}</h3>
      <div class="row fields">
        <${Select} label="Node" options=${nodes.map((n) => n.name)} value=${node} onChange=${setChosen} />
        <${Input} label="Value" value=${value} onChange=${setValue} />
        <${Button} type="submit" busy=${busy} disabled=${!running}>SET<//>
      </div>
      <${Failed} failure=${failure} />
      <p><span class="muted small">GET returns </span><output>${reply()}</output></p>
    <//>`;
}
