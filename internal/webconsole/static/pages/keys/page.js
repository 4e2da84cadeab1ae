// Keys: by pattern and type, the largest, and the busiest.

import { html } from '../../lib/preact.js';
import { Page, Tabs } from '../../ui/layout.js';
import { Browse } from './browse.js';
import { Busiest, Largest } from './top.js';

const tabs = [
  { path: '', title: 'Browse', View: Browse },
  { path: 'largest', title: 'Largest', View: Largest },
  { path: 'busiest', title: 'Busiest', View: Busiest },
];

export const KeysPage = ({ route }) => html`
  <${Page} title="Keys" lead="Browse and edit keys, and find those that take the most space or traffic.">
    <${Tabs} tabs=${tabs} route=${route} />
  <//>`;
