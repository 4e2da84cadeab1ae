// Line icons on a grid of 24 by 24. They decorate text, so screen readers skip them.

import { html } from '../lib/preact.js';

const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

const paths = {
  cluster: `${circle(12, 12, 9)}${circle(12, 12, 4)}M12 3v5M4.2 16.5l4.3-2.5M19.8 16.5L15.5 14`,
  moves: 'M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4',
  keys: `${circle(8, 16, 4)}M11 13l9-9M17 7l3 3M14 10l2 2`,
  conflicts: 'M12 21v-7L5 5M12 14l7-9M4.5 9.5v-5h5M19.5 9.5v-5h-5',
  playground: 'M9 3h6M10 3v7l-5.5 9a1.3 1.3 0 0 0 1 2h13a1.3 1.3 0 0 0 1-2L14 10V3M7 15h10',
  nodes: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.1M8 16.5h.1',
  cli: 'M3 5h18v14H3zM7 10l3 2.5L7 15M13 15h4',
  activity: 'M3 12h4l3-8 4 16 3-8h4',
  databases: 'M5 6c0-4 14-4 14 0s-14 4-14 0v12c0 4 14 4 14 0V6M5 12c0 4 14 4 14 0',
  backups: 'M3 4h18v5H3zM5 9v11h14V9M10 13h4',
  good: `${circle(12, 12, 9)}M8 12.5l3 3 5-6`,
  info: `${circle(12, 12, 9)}M12 11v5M12 8v.1`,
  warn: 'M12 4l9.5 16h-19zM12 10v4M12 17v.1',
  bad: `${circle(12, 12, 9)}M12 7.5v5M12 16v.1`,
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  search: `${circle(11, 11, 7)}M16 16l5 5`,
};

export const Icon = ({ name }) => html`
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${paths[name]} /></svg>`;
