// The last hour, as the nodes have recorded it.

import { command } from './api.js';
import { liveMs, measuresOf } from './cluster.js';
import { useLoad } from './requests.js';

const hourMs = 3_600_000;
const intervalMs = 10_000; // between a node's samples

// useRecorded polls RING HISTORY for one node, or for all. Its data is {slots, complete, next, gaps}: slots maps the
// end of an interval to the measures by node, complete maps a node to the time up to which all its samples are here,
// and next is where the next poll begins.
export const useRecorded = (node) => useLoad((before) => extended(before, node), [node], intervalMs);

async function extended(before, node) {
  const since = before?.next ?? 0;
  const { nodes } = JSON.parse(await command(['RING', 'HISTORY', 'SINCE', since, ...(node ? ['NODE', node] : [])]));
  const slots = new Map(before?.slots);
  const complete = new Map();
  for (const { name, samples = [] } of nodes) {
    for (const sample of samples) {
      const time = Math.round(sample.time_ms / intervalMs) * intervalMs;
      slots.set(time, new Map(slots.get(time)).set(name, measuresOf(sample)));
    }
    const had = before?.complete.get(name) ?? 0;
    complete.set(name, had < since ? had : samples.at(-1)?.time_ms ?? had);
  }
  const kept = [...slots].sort(([a], [b]) => a - b).slice(-2 * hourMs / intervalMs); // room for clocks that differ
  const answered = nodes.filter(({ problem }) => !problem).map(({ name }) => complete.get(name));
  const next = answered.length > 0 ? Math.min(...answered) : since;
  return { slots: new Map(kept), complete, next, gaps: nodes.flatMap(({ problem }) => problem ?? []) };
}

export const ranges = { '1 hour': hourMs, '5 minutes': liveMs };

// samplesOf joins recorded slots and the samples of the page's own polls, for a span that ends with the last poll. An
// hour uses the polls only where nothing is recorded yet, so that its whole line is equally smooth.
export function samplesOf(slots, live, spanMs) {
  const now = live.at(-1).time;
  const end = spanMs > liveMs ? now : live[0].time;
  const recorded = [...slots].filter(([time]) => time > now - spanMs && time < end);
  const last = recorded.at(-1)?.[0] ?? 0;
  const samples = [];
  for (const sample of [...recorded.map(([time, nodes]) => ({ time, nodes })), ...live.filter((x) => x.time > last)]) {
    const previous = samples.at(-1)?.time ?? sample.time;
    if (sample.time - previous > 2 * intervalMs) samples.push({ time: previous + 1, nodes: new Map() });
    samples.push(sample);
  }
  return samples;
}
