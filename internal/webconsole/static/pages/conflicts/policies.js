// The merge policies, which resolve the conflicts of matching keys without a person.

import { command } from '../../lib/api.js';
import { policies } from '../../lib/conflicts.js';
import { html, useState } from '../../lib/preact.js';
import { useAction, useLoad, useRefusal } from '../../lib/requests.js';
import { Button, Confirm, Form, Input, Select } from '../../ui/forms.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge, Empty, Failed, Loaded, Notice } from '../../ui/status.js';
import { Bytes } from '../../ui/value.js';

const effects = {
  keep: 'All values stay until somebody chooses.',
  newest: 'The latest write wins, and the others are removed.',
  function: 'A Lua function merges the values.',
};

export function Policies() {
  const result = useLoad(policies, []);
  const refused = useRefusal(['CONFLICTS', 'POLICY', 'SET', '*', 'keep']);
  const { run, busy, failure } = useAction();
  const [question, setQuestion] = useState(null);
  const button = { busy, disabled: Boolean(refused) };

  function answered(agreed) {
    setQuestion(null);
    if (agreed) run(() => command(['CONFLICTS', 'POLICY', ...question.words]).then(result.reload));
  }

  const askToRemove = ({ pattern }) => setQuestion({
    title: 'Remove this policy?', action: 'Remove', words: ['DEL', pattern],
    text: 'Its keys follow another policy that matches them, or else keep their conflicts.',
  });
  const askToSet = (pattern, action, ...name) => setQuestion({
    title: 'Set this policy?', action: 'Set', words: ['SET', pattern, action, ...name], text: effects[action],
  });

  const columns = [
    { title: 'Pattern', style: 'wrap', cell: (policy) => html`<${Bytes} value=${policy.pattern} />` },
    { title: 'Policy', cell: ({ action, name }) => html`<${Badge} tone="info">${action}<//> <code>${name}</code>` },
    { title: 'Effect', style: 'wrap', cell: (policy) => effects[policy.action] },
    {
      title: html`<span class="unseen">Actions</span>`, style: 'right',
      cell: (policy) => html`<${Button} ...${button} class="compact" onClick=${() => askToRemove(policy)}>Remove<//>`,
    },
  ];
  return html`
    <${Card} title="Merge policies" note="They apply to strings and hash fields, on all nodes." flush>
      <${Loaded} result=${result}>${(rows) => (rows.length === 0
        ? html`<${Empty} icon="conflicts" title="No policies">Every conflict waits until somebody resolves it.<//>`
        : html`<${Table} label="Merge policies" columns=${columns} rows=${rows} />`)}
      <//>
    <//>
    <${Card} title="Set a policy">
      <div class="stack tight">
        ${refused && html`<${Notice} tone="info" icon="lock">You cannot change policies. ${refused}<//>`}
        <${PolicyForm} button=${button} onSet=${askToSet} />
        <${Failed} failure=${failure} />
      </div>
    <//>
    ${question && html`
      <${Confirm} ...${question} onClose=${answered}><${Bytes} value=${question.words[1]} />: ${question.text}<//>`}`;
}

function PolicyForm({ button, onSet }) {
  const [pattern, setPattern] = useState('');
  const [action, setAction] = useState('newest');
  const [name, setName] = useState('');
  const merges = action === 'function';
  return html`
    <${Form} class="row fields" onSubmit=${() => onSet(pattern, action, ...(merges ? [name] : []))}>
      <${Input} label="Pattern" name="pattern" placeholder="cart:*" required value=${pattern} onChange=${setPattern} />
      <${Select} label="Policy" width="" options=${Object.keys(effects)} value=${action} onChange=${setAction} />
      ${merges && html`<${Input} label="Function" required value=${name} onChange=${setName} />`}
      <${Button} ...${button} type="submit" class="primary">Set the policy<//>
    <//>`;
}
