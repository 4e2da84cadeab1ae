// The CONFLICTS commands, with their replies as objects.

import { command, databases, selectRefusal, valueLimit } from './api.js';
import { oneLine } from './bytes.js';

export const kinds = {
  value: 'The key was given different values.',
  field: 'This field was given different values.',
  score: 'This member was given different scores.',
  item: 'One list item was given different values.',
  type: 'The key was written as different types.',
  delete: 'One client deleted what another wrote.',
};

// A rival that is not one write, but a whole collection or a counter, has its type as its id, and a summary as value.
const rivalOf = ([value, id, written, expires]) => ({ value, id, written, expires, summary: !id.includes(':') });
const conflictOf = (kind, element, rivals) => ({ kind, element, rivals: rivals.map(rivalOf) });

// scanDatabase stops once it has more than limit keys.
async function scanDatabase(db, pattern, limit) {
  const keys = new Map(); // a scan may return a key twice
  let cursor = '0';
  do {
    const [next, page] = await command(['CONFLICTS', 'SCAN', cursor, 'MATCH', pattern, 'COUNT', 1000], { db });
    for (const [key, found] of page) keys.set(JSON.stringify(key), { db, key, kinds: found });
    cursor = String(next);
  } while (cursor !== '0' && keys.size <= limit);
  return [...keys.values()].sort((a, b) => oneLine(a.key).localeCompare(oneLine(b.key)));
}

// scan returns {keys, more}: at most limit keys in conflict, from all databases that the user may select. The first
// database goes alone, so that a user who may not scan is refused only once.
export async function scan(pattern, limit) {
  const [first, confined] = await Promise.all([scanDatabase(0, pattern, limit), selectRefusal()]);
  const others = confined ? [] : Array.from({ length: databases - 1 }, (_, i) => scanDatabase(i + 1, pattern, limit));
  const keys = first.concat(...await Promise.all(others));
  return { keys: keys.slice(0, limit), more: keys.length > limit };
}

export async function get(db, key) {
  const [context, found] = await command(['CONFLICTS', 'GET', key], { db, cut: valueLimit });
  return { context, conflicts: found.map((conflict) => conflictOf(...conflict)) };
}

// keep resolves a conflict in favor of a rival, or of a value in its place. It returns false if the rival is gone.
export async function keep(db, key, context, id, value) {
  const replacement = value === undefined ? [] : ['VALUE', value];
  return await command(['CONFLICTS', 'KEEP', key, context, id, ...replacement], { db }) === 1;
}

export async function log(limit) {
  const entries = await command(['CONFLICTS', 'LOG', limit]);
  return entries.map(([time, db, key, kind, element, rivals, node]) => (
    { time, db, key, node, ...conflictOf(kind, element, rivals) }));
}

export async function policies() {
  const listed = await command(['CONFLICTS', 'POLICIES']);
  return listed.map(([pattern, action, name]) => ({ pattern, action: action.toLowerCase(), name }));
}
