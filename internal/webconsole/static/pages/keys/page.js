// Keys: one by its name, the largest, and the busiest.

import { html } from '../../lib/preact.js';
import { Page, Tabs } from '../../ui/layout.js';
import { LookUp } from './lookup.js';
import { Busiest, Largest } from './top.js';

const tabs = [
  { path: '', title: 'Look up', View: LookUp },
  { path: 'largest', title: 'Largest', View: Largest },
  { path: 'busiest', title: 'Busiest', View: Busiest },
];

export const KeysPage = ({ route }) => html`
  <${Page} title="Keys" lead="Read any key, and find those that take the most space or traffic.">
    <${Tabs} tabs=${tabs} route=${route} />
  <//>`;
