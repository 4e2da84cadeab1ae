// Listing the keys that match a pattern and a type, in bounded steps.

import { command, numberOf, pipeline, shrinking } from './api.js';
import { fromPattern, identity, isCut, lengthOf, oneLine } from './bytes.js';

const keysPerCall = 2000;
const leastCalls = 5;
const longestName = 64 * 1024;

// A step ends at the first of these limits, and a listing at the first of the next two.
const keysPerStep = 5000;
const stepMs = 3000; // but not before leastCalls, so that a slow cluster still lists a small database at once
const mostKeys = 50_000;
const mostBytes = 32 << 20;

const order = new Intl.Collator('en', { numeric: true });

// exactMatch returns the key whose name is the pattern's text, if there is one. That needs no scan.
async function exactMatch(db, match, type) {
  const name = fromPattern(match, false);
  const [found] = await pipeline([['TYPE', name]], { db });
  return typeof found === 'string' && found !== 'none' && (!type || found === type) ? [name] : [];
}

// scanStep continues a listing, or begins one. A listing is {keys, cursor, bytes, done, full}. Its keys are sorted, and
// each is {name, id, label}.
export async function scanStep({ db, match, type }, before) {
  const keys = new Map(before?.keys.map((key) => [key.id, key])); // a scan may return a key twice
  let { cursor = '0', bytes = 0 } = before ?? {};
  const add = (name) => {
    keys.set(identity(name), { name, id: identity(name), label: oneLine(name) });
    bytes += lengthOf(name);
  };
  if (match && !before) (await exactMatch(db, match, type)).forEach(add);

  const filter = [...(match ? ['MATCH', fromPattern(match)] : []), ...(type ? ['TYPE', type] : [])];
  const [goal, deadline] = [keys.size + keysPerStep, Date.now() + stepMs];
  const isFull = () => keys.size >= mostKeys || bytes >= mostBytes;
  let done = match !== '' && !/[*?[]|\\(?!x[0-9a-fA-F]{2})/.test(match); // a plain name
  const hasTime = (calls) => calls < leastCalls || Date.now() < deadline;
  for (let calls = 0; !done && !isFull() && keys.size < goal && hasTime(calls); calls++) {
    const [next, names] = await shrinking(keysPerCall, (count) => (
      command(['SCAN', cursor, ...filter, 'COUNT', count], { db, cut: longestName })));
    names.forEach(add);
    cursor = next;
    done = cursor === '0';
  }
  const sorted = [...keys.values()].sort((a, b) => order.compare(a.label, b.label));
  return { keys: sorted, cursor, bytes, done, full: isFull() };
}

const longestSummarized = 1024; // so that the names of a page fit in one request

// summarize maps the ids of up to 100 keys to {type, ttl}. It leaves out those that the user may not read.
export async function summarize(db, keys) {
  const asked = keys.filter(({ name }) => !isCut(name) && lengthOf(name) <= longestSummarized);
  if (asked.length === 0) return new Map();
  // A run of one command takes one entry of the slow log, where alternating commands would fill it.
  const replies = await pipeline(['TYPE', 'PTTL'].flatMap((verb) => asked.map(({ name }) => [verb, name])), { db });
  const summaries = asked.map(({ id }, i) => [id, { type: replies[i], ttl: numberOf(replies[asked.length + i]) }]);
  return new Map(summaries.filter(([, { type }]) => typeof type === 'string'));
}
