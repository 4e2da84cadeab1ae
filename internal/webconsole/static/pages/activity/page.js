// What happens on all nodes: their events, slow commands and clients.

import { html } from '../../lib/preact.js';
import { Page, Tabs } from '../../ui/layout.js';
import { WithOverview } from '../../ui/status.js';
import { Clients } from './clients.js';
import { Events } from './events.js';
import { SlowLog } from './slowlog.js';

const withNodes = (View) => ({ cluster }) => html`
  <${WithOverview} cluster=${cluster}>${({ nodes }) => html`<${View} nodes=${nodes} />`}<//>`;

const tabs = [
  { path: '', title: 'Events', View: () => html`<${Events} />` },
  { path: 'slow', title: 'Slow log', View: withNodes(SlowLog) },
  { path: 'clients', title: 'Clients', View: withNodes(Clients) },
];

export const ActivityPage = ({ route, cluster }) => html`
  <${Page} title="Activity" lead="The events, slow commands and clients of all nodes.">
    <${Tabs} tabs=${tabs} route=${route} cluster=${cluster} />
  <//>`;
