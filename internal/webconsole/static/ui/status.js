// How pages say that something is fine, missing, loading or wrong. A tone is good, warn, bad, info or plain.

import { html } from '../lib/preact.js';
import { Icon } from './icon.js';

export const Badge = ({ tone = 'plain', children }) => html`<span class="badge ${tone}">${children}</span>`;

export const Swatch = ({ color }) => html`<span class="swatch" style=${{ background: color }} />`;

export const Meter = ({ share, label, tone = 'info' }) => html`
  <div class="meter ${tone}" role="progressbar" aria-label=${label} aria-valuenow=${Math.round(share * 100)}>
    <div style=${{ width: `${share * 100}%` }} />
  </div>`;

export const Notice = ({ tone, icon = tone, role = 'status', children }) => html`
  <div class="notice ${tone}" role=${role}><${Icon} name=${icon} /><div>${children}</div></div>`;

export const Empty = ({ icon, tone = 'plain', title, children }) => html`
  <div class="empty ${tone}"><${Icon} name=${icon} /><h3>${title}</h3><p>${children}</p></div>`;

export const Loading = () => html`<div class="empty" role="status"><div class="spinner" /><p>Loading…</p></div>`;

export const Failed = ({ failure }) => failure && html`
  <${Notice} tone="bad" role="alert" icon=${failure.kind === 'denied' ? 'lock' : 'bad'}>${failure.message}<//>`;

export const Refused = ({ reason }) => html`
  <${Empty} icon="lock" title="You do not have permission to see this">${reason}<//>`;

// Loaded shows the result of useLoad. Its child is a function of the data.
export function Loaded({ result: { data, failure, reload }, children }) {
  if (failure?.kind === 'denied') return html`<${Refused} reason=${failure.message} />`;
  if (data !== undefined) return html`<${Failed} failure=${failure} />${children(data)}`;
  if (!failure) return html`<${Loading} />`;
  return html`
    <div class="empty bad" role="alert">
      <${Icon} name="bad" /><h3>This could not be loaded</h3><p>${failure.message}</p>
      <button onClick=${reload}>Try again</button>
    </div>`;
}

// WithOverview shows a page that needs the cluster's overview. The shell reports a lost connection.
export function WithOverview({ cluster: { overview, failure, reload }, children }) {
  const result = { data: overview, failure: overview && failure?.kind === 'offline' ? null : failure, reload };
  return html`<${Loaded} result=${result}>${children}<//>`;
}

// Gaps shows the sentences that say why some nodes are missing from a list.
export const Gaps = ({ gaps }) => gaps.length > 0 && html`
  <${Notice} tone="warn">
    ${gaps.slice(0, 3).join(' ')}${gaps.length > 3 && ` ${gaps.length - 3} more are missing.`}
  <//>`;
