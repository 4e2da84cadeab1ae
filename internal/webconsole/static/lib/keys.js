// Reading a key of any type, a page at a time, so that a large key costs no more than a small one.

import { command, numberOf, observe, shrinking, valueLimit } from './api.js';
import { bytesOf, fromBytes, fromPattern, isCut } from './bytes.js';

export const types = ['string', 'hash', 'list', 'set', 'zset', 'stream'];
export const elementLimit = 16 * 1024; // a page of elements should fit in one reply
const pageSize = 100;

const groups = (flat, width) => Array.from(
  { length: flat.length / width }, (_, i) => flat.slice(i * width, (i + 1) * width));

const callsPerPage = 100; // that a filtered scan makes at most

// Each pager reads about count rows from a position, or from the start without one. It returns {rows, next}; next is
// null at the end.
const byCursor = (name, width) => async (run, key, { from = '0', count, filter }) => {
  const match = filter ? ['MATCH', fromPattern(filter)] : [];
  let cursor = from, flat = [], calls = 0;
  do {
    const [next, found] = await run([name, key, cursor, ...match, 'COUNT', filter ? 10 * count : count]);
    [cursor, flat] = [next, flat.concat(found)];
  } while (flat.length < width * count / 2 && cursor !== '0' && ++calls < callsPerPage);
  return { rows: groups(flat, width), next: cursor === '0' ? null : cursor };
};

const byIndex = (name, options, rowsOf) => async (run, key, { from = 0, count }) => {
  const rows = rowsOf(await run([name, key, from, from + count, ...options]), from);
  return { rows: rows.slice(0, count), next: rows.length > count ? from + count : null };
};

const byRank = byIndex('ZRANGE', ['WITHSCORES'], (flat) => groups(flat, 2));
const byPosition = byIndex('LRANGE', [], (items, from) => items.map((item, i) => [String(from + i), item]));

async function byEntryID(run, key, { from, count, filter }) {
  const entries = await run(['XRANGE', key, from ?? (filter || '-'), '+', 'COUNT', count + 1]);
  const rows = entries.slice(0, count).map(([id, flat]) => [id, groups(flat, 2)]);
  return { rows, next: entries[count]?.[0] ?? null };
}

// withFieldTTLs adds each field's TTL in ms to its row, or a negative number.
async function withFieldTTLs(run, key, { rows, next }) {
  const named = rows.filter(([field]) => !isCut(field));
  if (named.length === 0) return { rows, next };
  // The fields are still shown if this fails, as it does for a user who may not run HPTTL.
  const ttls = await run(['HPTTL', key, 'FIELDS', named.length, ...named.map(([field]) => field)]).catch(() => []);
  ttls.forEach((ttl, i) => named[i].push(numberOf(ttl)));
  return { rows, next };
}

// A collection's filter is a pattern, or the position from which to read.
const pattern = { label: 'Filter by pattern' };
export const collections = {
  hash: {
    length: 'HLEN', unit: ['field'], columns: ['Field', 'Value'], filter: pattern,
    page: async (run, key, where) => withFieldTTLs(run, key, await byCursor('HSCAN', 2)(run, key, where)),
  },
  set: { length: 'SCARD', unit: ['member'], columns: ['Member'], filter: pattern, page: byCursor('SSCAN', 1) },
  zset: {
    length: 'ZCARD', unit: ['member'], columns: ['Member', 'Score'], filter: pattern,
    page: (run, key, where) => (where.filter ? byCursor('ZSCAN', 2) : byRank)(run, key, where),
  },
  list: {
    length: 'LLEN', unit: ['item'], columns: ['Index', 'Item'], filter: { label: 'Go to index', syntax: '\\d{1,12}' },
    page: (run, key, where) => byPosition(run, key, { ...where, from: where.from ?? Number(where.filter) }),
  },
  stream: {
    length: 'XLEN', unit: ['entry', 'entries'], columns: ['ID', 'Fields'], page: byEntryID,
    filter: { label: 'Go to ID', syntax: '\\d+(-\\d+)?' },
  },
};

export function readPage(db, key, type, from, filter) {
  const run = (args) => command(args, { db, cut: elementLimit });
  return shrinking(pageSize, (count) => collections[type].page(run, key, { from, count, filter }));
}

// describe returns {type, ttl, length}, or null for a missing key.
export async function describe(db, key) {
  const run = (name) => command([name, key], { db });
  const [type, ttl] = await Promise.all([run('TYPE'), run('PTTL')]);
  if (type === 'none') return null;
  return { type, ttl: numberOf(ttl), length: await run(type === 'string' ? 'STRLEN' : collections[type].length) };
}

// The pages of a string begin up to this many bytes late, so that they split no UTF-8 character.
const slack = 3;

export const stringPages = (length) => Math.max(1, Math.ceil((length - slack) / valueLimit));

// readStringPage returns {value, offset, observed}.
export async function readStringPage(db, key, page, length) {
  const base = page * valueLimit;
  const observed = await observe(['GETRANGE', key, base, base + valueLimit + slack - 1], { db });
  const bytes = bytesOf(observed.reply);
  const aligned = (at) => {
    let to = at;
    while (to < at + slack && (bytes[to] & 0xc0) === 0x80) to++;
    return to;
  };
  const start = page === 0 ? 0 : aligned(0);
  const end = page + 1 < stringPages(length) ? aligned(valueLimit) : bytes.length;
  return { value: fromBytes(bytes.subarray(start, end)), offset: base + start, observed };
}
