// The containers that pages are made of.

import { count } from '../lib/format.js';
import { html, useState } from '../lib/preact.js';

export const Page = ({ title, lead, actions, children }) => html`
  <div class="stack">
    <header class="row spread">
      <div><h1>${title}</h1>${lead && html`<p class="muted">${lead}</p>`}</div>
      ${actions && html`<div class="row">${actions}</div>`}
    </header>
    ${children}
  </div>`;

// A flush card has no padding at its sides, for tables and lists.
export const Card = ({ title, note, actions, flush, children }) => html`
  <section class="card">
    ${title && html`
      <header class="row spread">
        <div class="grow"><h2>${title}</h2>${note && html`<p class="muted small">${note}</p>`}</div>
        ${actions && html`<div class="row">${actions}</div>`}
      </header>`}
    <div class=${flush ? 'body flush' : 'body'}>${children}</div>
  </section>`;

// Tabs links to the parts of a page, and shows the current one. Each tab is {path, title, View}.
export function Tabs({ tabs, route, ...props }) {
  const current = tabs.find((tab) => tab.path === route.tab) ?? tabs[0];
  return html`
    <nav class="tabs" aria-label="Parts of this page">
      ${tabs.map((tab) => html`
        <a href=${`#/${route.page}/${tab.path}`} aria-current=${tab === current ? 'page' : null}>${tab.title}</a>`)}
    </nav>
    <${current.View} route=${route} ...${props} />`;
}

// Table shows rows. Each column is {title, cell(row, index), style}, where the style is "right" or "wrap".
export const Table = ({ label, columns, rows }) => html`
  <div class="scroll" role="region" aria-label=${label} tabindex="0">
    <table class="table">
      <thead><tr>${columns.map((c) => html`<th scope="col" class=${c.style}>${c.title}</th>`)}</tr></thead>
      <tbody>
        ${rows.map((row, i) => html`<tr>${columns.map((c) => html`<td class=${c.style}>${c.cell(row, i)}</td>`)}</tr>`)}
      </tbody>
    </table>
  </div>`;

// Figures shows a page's main numbers. Each is {title, value, note, tone}.
export const Figures = ({ figures }) => html`
  <dl class="card figures">
    ${figures.map(({ title, value, note, tone }) => html`
      <div class=${tone}>
        <dt>${title}</dt><dd class="number">${value}</dd><dd class="muted small">${note}</dd>
      </div>`)}
  </dl>`;

// Facts lists [title, value] pairs.
export const Facts = ({ facts }) => html`
  <dl class="facts">${facts.map(([title, value]) => html`<div><dt>${title}</dt><dd>${value}</dd></div>`)}</dl>`;

// Pager moves between pages. A direction without a handler is disabled.
export const Pager = ({ onPrevious, onNext, children }) => (onPrevious || onNext) && html`
  <div class="row pager">
    <button class="compact" disabled=${!onPrevious} onClick=${onPrevious}>Previous</button>
    <button class="compact" disabled=${!onNext} onClick=${onNext}>Next</button>
    <span class="row muted small">${children}</span>
  </div>`;

// usePages returns the current page of a list, and the Pager for it.
export function usePages(all, size) {
  const [wanted, setPage] = useState(0);
  const page = Math.min(wanted, Math.max(0, Math.ceil(all.length / size) - 1));
  const [from, to] = [page * size, Math.min((page + 1) * size, all.length)];
  const pager = html`
    <${Pager} onPrevious=${page > 0 ? () => setPage(page - 1) : null}
      onNext=${to < all.length ? () => setPage(page + 1) : null}>
      ${count(from + 1)}–${count(to)} of ${count(all.length)}
    <//>`;
  return [all.slice(from, to), pager];
}

// PagedTable is a Table for a list of any length.
export function PagedTable({ rows, size = 50, ...table }) {
  const [shown, pager] = usePages(rows, size);
  return html`<${Table} ...${table} rows=${shown} />${pager}`;
}
