// The problems that RING OVERVIEW lists.

import { plural } from '../lib/format.js';
import { html } from '../lib/preact.js';
import { Badge, Notice } from './status.js';

const toneOf = (problem) => (problem.severity === 'error' ? 'bad' : 'warn');

export function Health({ problems }) {
  if (problems.length === 0) return html`<${Badge} tone="good">Healthy<//>`;
  const tone = problems.map(toneOf).includes('bad') ? 'bad' : 'warn';
  return html`<${Badge} tone=${tone}>${plural(problems.length, 'problem')}<//>`;
}

const problemsShown = 4;

export function Problems({ problems }) {
  if (problems.length === 0) return null;
  const notices = problems.map((problem) => html`<${Notice} tone=${toneOf(problem)}>${problem.text}<//>`);
  return html`
    <section class="stack tight" aria-label="Problems">
      ${notices.slice(0, problemsShown)}
      ${notices.length > problemsShown && html`
        <details>
          <summary>${plural(notices.length - problemsShown, 'more problem')}</summary>
          <div class="stack tight">${notices.slice(problemsShown)}</div>
        </details>`}
    </section>`;
}
