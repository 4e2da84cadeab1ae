// When the cluster was last backed up, and the RDB files that its nodes write.

import { command } from '../lib/api.js';
import { count, duration, second } from '../lib/format.js';
import { askNodes, fieldsOf, stateOf } from '../lib/nodes.js';
import { html, useState } from '../lib/preact.js';
import { useLoad, useRefusal } from '../lib/requests.js';
import { ActionDialog, Permitted } from '../ui/forms.js';
import { Card, Figures, Page, Table } from '../ui/layout.js';
import { Badge, Gaps, Loaded, Notice, WithOverview } from '../ui/status.js';
import { nodeColumn } from './activity/list.js';

const pollMs = 3000;

const commands = `shoal backup DESTINATION --keep 7 --verify   # a directory, or s3://bucket/prefix
shoal backup list DESTINATION
shoal restore DESTINATION`;

export const BackupsPage = ({ cluster }) => html`
  <${Page} title="Backups" lead="Replicas survive the loss of a machine. Only a backup survives a mistake.">
    <${WithOverview} cluster=${cluster}>${(overview) => html`<${Backups} overview=${overview} />`}<//>
  <//>`;

async function load(nodes) {
  const { answers, gaps } = await askNodes(nodes, ['INFO', 'persistence']);
  return { rows: answers.map(({ name, reply }) => ({ ...fieldsOf(reply.split('\r\n'), ':'), node: name })), gaps };
}

function Backups({ overview }) {
  const { nodes, time_ms: now, last_backup_ms: last, problems } = overview;
  const result = useLoad(() => load(nodes), [stateOf(nodes)], pollMs);
  const isOld = problems.some(({ text }) => text.startsWith('The last backup'));
  const unsaved = result.data?.rows.map((row) => Number(row.rdb_changes_since_last_save)) ?? [];
  return html`
    ${!last && html`<${Notice} tone="warn">This cluster has recorded no backup. Take one with shoal backup.<//>`}
    ${isOld && html`<${Notice} tone="warn">The last backup is over a day old. Check the job that takes them.<//>`}
    <${Figures} figures=${[
      {
        title: 'Last backup', value: last ? `${duration(now - last)} ago` : 'Never',
        tone: last && !isOld ? 'good' : 'warn', note: last > 0 && `began at ${second(last)}`,
      },
      {
        title: 'Writes since the last backup or export', value: unsaved.length > 0 ? count(Math.max(...unsaved)) : '–',
        note: 'on the node with the most, since it started',
      },
      { title: 'Keys', value: count(overview.keys), note: 'that a backup would hold now' },
    ]} />
    <${Card} title="Take, list and restore backups"
      note="These run on any machine that reaches a node. The cluster learns of each success, but not of the files.">
      <pre class="snippet" tabindex="0">${commands}</pre>
    <//>
    <${Exports} result=${result} asked=${overview.asked} />`;
}

function ExportState({ info }) {
  if (info.rdb_bgsave_in_progress === '1') {
    return html`<${Badge} tone="info">running for ${duration(info.rdb_current_bgsave_time_sec * 1000)}<//>`;
  }
  if (info.rdb_last_bgsave_status !== 'ok') return html`<${Badge} tone="bad">failed<//> <a href="#/activity">Why?</a>`;
  if (info.rdb_last_bgsave_time_sec < 0) return html`<span class="muted">none since the node started</span>`;
  return html`<${Badge} tone="good">succeeded in ${duration(info.rdb_last_bgsave_time_sec * 1000)}<//>`;
}

const columns = [
  nodeColumn,
  { title: 'Last export', cell: (info) => html`<${ExportState} info=${info} />` },
  { title: 'Writes since the last save', style: 'right', cell: (info) => count(info.rdb_changes_since_last_save) },
];

function Exports({ result, asked }) {
  const [asking, setAsking] = useState(false);
  const refused = useRefusal(['BGSAVE']);
  return html`
    <${Card} title="RDB exports" note="BGSAVE writes the whole cluster to one file, which Redis and Valkey load." flush
      actions=${html`<${Permitted} refused=${refused} onClick=${() => setAsking(true)}>Export on ${asked}<//>`}>
      <${Loaded} result=${result}>${({ rows, gaps }) => html`
        <${Gaps} gaps=${gaps} /><${Table} label="RDB exports" columns=${columns} rows=${rows} />`}
      <//>
    <//>
    ${asking && html`
      <${ActionDialog} title="Export an RDB file?" action="Export" onClose=${() => setAsking(false)}
        onSubmit=${() => command(['BGSAVE']).then(result.reload)}>
        <p>${asked} writes dump.rdb into its data directory, and replaces the last one.</p>
      <//>`}`;
}
