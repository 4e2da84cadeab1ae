// The sites: how far each is behind the others, and the bytes that cross.

import { known, latency, size } from '../../lib/format.js';
import { html, useMemo, useRef } from '../../lib/preact.js';
import { Card, Table } from '../../ui/layout.js';
import { Badge } from '../../ui/status.js';

export const SiteName = ({ site }) => html`${site.name}${site.home && html` <${Badge} tone="info">home<//>`}`;

// directions returns a row for each pair of sites. seen is what the receiving one reports, if any of its nodes answers.
const directions = (sites) => sites.flatMap((to) => sites.filter((from) => from !== to).map((from) => (
  { from, to, seen: to.others.find((other) => other.name === from.name) })));

// rateOf returns the bytes per second since an earlier poll, or null if its counters cannot be compared.
function rateOf({ from, to, seen }, before, seconds) {
  const old = before.find((row) => row.from.name === from.name && row.to.name === to.name);
  if (!seen || !old?.seen || old.to.reporting !== to.reporting || seconds <= 0) return null;
  const bytes = seen.received_bytes - old.seen.received_bytes;
  return bytes < 0 ? null : bytes / seconds;
}

function useDirections({ by_site: sites, time_ms: time }) {
  const last = useRef({ rows: [], time });
  return useMemo(() => {
    const seconds = (time - last.current.time) / 1000;
    const rows = directions(sites).map((row) => ({ ...row, rate: rateOf(row, last.current.rows, seconds) }));
    last.current = { rows, time };
    return rows;
  }, [sites]);
}

function Link({ seen }) {
  if (!seen) return html`<${Badge}>no report<//>`;
  if (!seen.connected) return html`<${Badge} tone="bad">not connected<//>`;
  if (seen.partitions_behind > 0) return html`<${Badge} tone="warn">catching up<//>`;
  return html`<${Badge} tone="good">connected<//>`;
}

const columns = [
  { title: 'From', cell: ({ from }) => html`<${SiteName} site=${from} />` },
  { title: 'To', cell: ({ to }) => html`<${SiteName} site=${to} />` },
  { title: 'Link', cell: ({ seen }) => html`<${Link} seen=${seen} />` },
  { title: 'Lag', style: 'right', cell: ({ seen }) => known(seen?.lag_ms, latency) },
  { title: 'Crossing', style: 'right', cell: ({ rate }) => known(rate, (bytes) => `${size(Math.round(bytes))}/s`) },
  { title: 'Crossed', style: 'right', cell: ({ seen }) => known(seen?.received_bytes, size) },
];

export const Sites = ({ overview }) => html`
  <${Card} title="Sites" note="Each row is what the receiving site reports. Bytes count from its nodes' start." flush>
    <${Table} label="Sites" columns=${columns} rows=${useDirections(overview)} />
  <//>`;
