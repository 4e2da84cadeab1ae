// The card that the lists of this page share.

import { html, useState } from '../../lib/preact.js';
import { nodeLink } from '../../lib/route.js';
import { Card, PagedTable } from '../../ui/layout.js';
import { Empty, Gaps, Loaded } from '../../ui/status.js';

export const nodeColumn = { title: 'Node', cell: ({ node }) => html`<a href=${nodeLink(node)}>${node}</a>` };

// List shows the result of useLoad, whose data is {rows, gaps}. The filter looks at the text of each row.
export function List({ title, note, actions, result, columns, empty, size }) {
  const [filter, setFilter] = useState('');
  const words = filter.toLowerCase().split(' ');
  const matches = ({ text }) => words.every((word) => text.toLowerCase().includes(word));

  function content({ rows, gaps }) {
    const shown = rows.filter(matches);
    return html`
      <${Gaps} gaps=${gaps} />
      ${shown.length > 0
        ? html`<${PagedTable} key=${filter} label=${title} columns=${columns} rows=${shown} size=${size} />`
        : html`<${Empty} icon="search" title=${rows.length > 0 ? 'Nothing matches the filter' : empty} />`}`;
  }

  return html`
    <${Card} title=${title} note=${note} flush actions=${html`
      <div>
        <input type="search" aria-label="Filter" placeholder="Filter" value=${filter}
          onInput=${(event) => setFilter(event.target.value)} />
      </div>
      ${actions}`}>
      <${Loaded} result=${result}>${content}<//>
    <//>`;
}
