// Reading a key of any type, a page at a time, so that a large key costs no more than a small one.

import { command, valueLimit } from './api.js';

const pageSize = 100;
const elementLimit = 16 * 1024; // a page of elements must fit in one reply

const groups = (flat, width) => Array.from(
  { length: flat.length / width }, (_, i) => flat.slice(i * width, (i + 1) * width));

// Each pager reads from a position, or from the start without one. It returns {rows, next}; next is null at the end.
const byCursor = (name, width) => async (run, key, from = '0') => {
  const [cursor, flat] = await run([name, key, from, 'COUNT', pageSize]);
  return { rows: groups(flat, width), next: String(cursor) === '0' ? null : cursor };
};

const byIndex = (name, options, rowsOf) => async (run, key, from = 0) => {
  const rows = rowsOf(await run([name, key, from, from + pageSize, ...options]), from);
  return { rows: rows.slice(0, pageSize), next: rows.length > pageSize ? from + pageSize : null };
};

async function byEntryID(run, key, from = '-') {
  const entries = await run(['XRANGE', key, from, '+', 'COUNT', pageSize + 1]);
  const rows = entries.slice(0, pageSize).flatMap(([id, flat]) => groups(flat, 2).map((pair) => [id, ...pair]));
  return { rows, next: entries[pageSize]?.[0] ?? null };
}

export const collections = {
  hash: { length: 'HLEN', unit: ['field'], columns: ['Field', 'Value'], page: byCursor('HSCAN', 2) },
  set: { length: 'SCARD', unit: ['member'], columns: ['Member'], page: byCursor('SSCAN', 1) },
  zset: {
    length: 'ZCARD', unit: ['member'], columns: ['Member', 'Score'],
    page: byIndex('ZRANGE', ['WITHSCORES'], (flat) => groups(flat, 2)),
  },
  list: {
    length: 'LLEN', unit: ['item'], columns: ['Index', 'Item'],
    page: byIndex('LRANGE', [], (items, from) => items.map((item, i) => [String(from + i), item])),
  },
  stream: { length: 'XLEN', unit: ['entry', 'entries'], columns: ['ID', 'Field', 'Value'], page: byEntryID },
};

export function readPage(db, key, type, from) {
  return collections[type].page((args) => command(args, { db, cut: elementLimit }), key, from);
}

// describe returns {type, ttl, length}, and the start of a string as value. It returns null for a missing key.
export async function describe(db, key) {
  const run = (name, ...args) => command([name, key, ...args], { db });
  const [type, ttl] = await Promise.all([run('TYPE'), run('PTTL')]);
  if (type === 'none') return null;
  const found = { type, ttl: Number(ttl.integer ?? ttl) };
  if (type !== 'string') return { ...found, length: await run(collections[type].length) };
  const [length, start] = await Promise.all([
    run('STRLEN'),
    // The one byte more makes the node mark a longer value as cut.
    command(['GETRANGE', key, 0, valueLimit], { db, cut: valueLimit }),
  ]);
  return { ...found, length, value: start.base64 && start.length ? { ...start, length } : start };
}
