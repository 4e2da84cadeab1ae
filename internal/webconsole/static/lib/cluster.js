// The state of the cluster, polled once a second for all pages, and the samples of these polls for the charts.

import { command, databases } from './api.js';
import { useLoad } from './requests.js';

export const liveMs = 5 * 60_000;
const pollMs = 1000;
const timeoutMs = 10_000;
const gapMs = 5000; // a longer pause between two samples is drawn as a gap

// useCluster returns {overview, history, failure, reload}. The overview is the reply of RING OVERVIEW.
export function useCluster() {
  const { data, failure, reload } = useLoad(async (before) => {
    const overview = JSON.parse(await command(['RING', 'OVERVIEW'], { timeoutMs }));
    return { overview, history: extended(before?.history ?? [], overview) };
  }, [], pollMs);
  return { ...data, failure, reload };
}

// A sample is {time, nodes}, where nodes maps a name to what the charts show of that node.
function extended(history, overview) {
  const time = overview.time_ms;
  const kept = history.filter((sample) => sample.time > time - liveMs && sample.time < time);
  const last = kept.at(-1);
  if (last && time - last.time > gapMs) kept.push({ time: last.time + 1, nodes: new Map() });
  const nodes = overview.nodes.map(({ name, disk_bytes, vitals }) => [name, measuresOf({ disk_bytes, ...vitals })]);
  return [...kept, { time, nodes: new Map(nodes) }];
}

// measuresOf takes a node's vitals or one of its recorded samples, which name their fields alike.
export const measuresOf = (x) => ({
  rate: x.ops_per_second,
  p99: x.p99_us === undefined ? null : x.p99_us / 1000,
  clients: x.clients,
  memory: x.memory_bytes,
  disk: x.disk_bytes,
  free: x.disk_free_bytes,
  hints: x.hints,
});

export const total = (overview, vital) => overview.nodes.reduce((sum, node) => sum + (node.vitals?.[vital] ?? 0), 0);

export const allStrong = (overview) => overview?.strong_databases?.length === databases;
export const isStrong = (overview, db) => overview?.strong_databases?.some((x) => x.db === db) ?? false;

// siteOf returns the site of a node, or undefined in a cluster without sites.
export const siteOf = (overview, node) => overview.by_site?.find((site) => site.nodes.includes(node.name));

// bySite returns the nodes grouped by site, the home site first.
export const bySite = (overview) => (overview.by_site
  ? overview.by_site.flatMap((site) => overview.nodes.filter((node) => site.nodes.includes(node.name)))
  : overview.nodes);

// colorVariable names the CSS variable with the color of the node at an index of overview.nodes.
export const colorVariable = (index) => `--series-${index % 10}`;
export const nodeColor = (index) => `var(${colorVariable(index)})`;
