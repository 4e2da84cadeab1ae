// Conflicts: those that wait for a decision, the log of recent ones, and the policies that decide by themselves.

import { html } from '../../lib/preact.js';
import { Page, Tabs } from '../../ui/layout.js';
import { Log } from './log.js';
import { Open } from './open.js';
import { Policies } from './policies.js';

const tabs = [
  { path: '', title: 'Open', View: Open },
  { path: 'log', title: 'Log', View: Log },
  { path: 'policies', title: 'Policies', View: Policies },
];

export const ConflictsPage = ({ route, cluster }) => html`
  <${Page} title="Conflicts" lead="When two writes did not see each other, shoal keeps both until one is chosen.">
    <${Tabs} tabs=${tabs} route=${route} cluster=${cluster} />
  <//>`;
