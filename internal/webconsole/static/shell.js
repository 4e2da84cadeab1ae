// The frame of a session: navigation, the account, the state of the connection, and the current page.

import { useCluster } from './lib/cluster.js';
import { clock, compact } from './lib/format.js';
import { html, useEffect, useErrorBoundary, useRef } from './lib/preact.js';
import { useRoute } from './lib/route.js';
import { ActivityPage } from './pages/activity/page.js';
import { BackupsPage } from './pages/backups.js';
import { CommandLinePage } from './pages/cli/page.js';
import { ClusterPage } from './pages/cluster/page.js';
import { ConflictsPage } from './pages/conflicts/page.js';
import { DatabasesPage } from './pages/databases.js';
import { KeysPage } from './pages/keys/page.js';
import { MovesPage } from './pages/moves/page.js';
import { NodesPage } from './pages/nodes/page.js';
import { PlaygroundPage } from './pages/playground/page.js';
import { Icon } from './ui/icon.js';
import { Badge, Notice } from './ui/status.js';

// A page's badge is a number that asks for attention.
const pages = [
  { path: 'cluster', title: 'Cluster', View: ClusterPage, tone: 'bad', badge: (o) => o.problems.length },
  { path: 'nodes', title: 'Nodes', View: NodesPage },
  { path: 'activity', title: 'Activity', View: ActivityPage },
  { path: 'keys', title: 'Keys', View: KeysPage },
  { path: 'cli', title: 'Command line', View: CommandLinePage },
  { path: 'conflicts', title: 'Conflicts', View: ConflictsPage, tone: 'warn', badge: (o) => o.conflicts },
  { path: 'databases', title: 'Databases', View: DatabasesPage },
  { path: 'backups', title: 'Backups', View: BackupsPage },
  { path: 'moves', title: 'Moves', View: MovesPage, tone: 'info', badge: (o) => o.progress.partitions },
  { path: 'playground', title: 'Playground', View: PlaygroundPage },
];

export function Shell({ session, onLogOut }) {
  const route = useRoute();
  const cluster = useCluster();
  const main = useRef();
  const offered = pages.filter((page) => page.path !== 'playground' || session.playground);
  const page = offered.find(({ path }) => path === route.page) ?? offered[0];
  useEffect(() => {
    document.title = `${page.title} · shoal`;
    if (!main.current.contains(document.activeElement)) main.current.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [page]);

  return html`
    <div class="shell">
      <button class="skip" onClick=${() => main.current.focus()}>Skip to the content</button>
      <header class="side">
        <div class="side-content">
          <div class="brand"><img src="icon.svg" alt="" width="28" height="28" />shoal</div>
          <nav aria-label="Pages">
            ${offered.map((p) => html`<${PageLink} page=${p} current=${p === page} overview=${cluster.overview} />`)}
          </nav>
          <div class="account small">
            <p><b>${session.user}</b><span class="muted"> on ${cluster.overview?.asked ?? session.node}</span></p>
            <button class="compact" onClick=${onLogOut}>Log out</button>
          </div>
        </div>
      </header>
      <main class="stack" ref=${main} tabindex="-1">
        ${cluster.failure?.kind === 'offline' && html`<${Disconnected} since=${cluster.history?.at(-1).time} />`}
        <${Guard} key=${page.path}><${page.View} route=${route} cluster=${cluster} /><//>
      </main>
    </div>`;
}

function PageLink({ page, current, overview }) {
  const number = overview && page.badge?.(overview);
  return html`
    <a href="#/${page.path}" aria-current=${current ? 'page' : null}>
      <${Icon} name=${page.path} />${page.title}
      ${number > 0 && html`<${Badge} tone=${page.tone}>${compact(number)}<//>`}
    </a>`;
}

const Disconnected = ({ since }) => html`
  <${Notice} tone="bad" role="alert">
    <b>Disconnected.</b> The node does not answer, and the console keeps trying.
    ${since && ` What you see is from ${clock(since)}.`}
  <//>`;

// Guard keeps the navigation working when a page cannot be drawn.
function Guard({ children }) {
  const [thrown] = useErrorBoundary(console.error);
  if (!thrown) return children;
  return html`<${Notice} tone="bad" role="alert">This page could not be shown: ${thrown.message}<//>`;
}
