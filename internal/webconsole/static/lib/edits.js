// Changes to values. Each is one transaction that depends on what the user saw, and keeps the TTLs.
//
// An edit is {fields, save, replaces}. A field is {name, label, value, kind}, where the kind is "line" or "text" for
// bytes, "plain" for other input, or an array of choices. save takes the fields' values by name. An edit that replaces
// them need not be saved if none has changed.

import { changedMeanwhile, Failure, observe, transaction } from './api.js';
import { asBase64, bytesOf, identity, isCut, lengthOf } from './bytes.js';
import { count, size } from './format.js';
import { elementLimit, readStringPage } from './keys.js';

// editLimit is the largest value that is edited whole. In base64 it fits in a request.
export const editLimit = 512 * 1024;

const invalid = (text) => new Failure('error', text);
const field = (name, label, kind, value = '') => ({ name, label, kind, value });
const same = (a, b) => identity(a) === identity(b);
const packed = (value) => asBase64(bytesOf(value));

// session collects the reads that an edit of a key depends on.
function session(db, key, observed = []) {
  async function read(args, cut = editLimit) {
    const seen = await observe(args, { db, cut });
    observed.push(seen);
    return seen.reply;
  }

  async function expect(args, wanted, failure = changedMeanwhile()) {
    if (await read(args) !== wanted) throw failure;
  }

  const commit = (...commands) => transaction(db, key, observed, commands);

  // Each attempt to save gets a fork, so that the reads of a failed one do not bind the next.
  return { key, read, expect, commit, fork: () => session(db, key, [...observed]) };
}

async function open(db, key, type) {
  const s = session(db, key);
  await s.expect(['TYPE', key], type);
  return s;
}

function whole(value) {
  if (value === null) throw changedMeanwhile();
  if (isCut(value)) throw invalid(`This value is larger than ${size(editLimit)}. Change it with redis-cli.`);
  return value;
}

export async function editString(db, key) {
  const s = await open(db, key, 'string');
  const fields = [field('value', 'Value', 'text', whole(await s.read(['GET', key])))];
  return { fields, replaces: true, save: ({ value }) => s.commit(['SET', key, packed(value), 'KEEPTTL']) };
}

// editStringPage overwrites a part of a large string in place.
export async function editStringPage(db, key, page, length) {
  const { value: old, offset, observed } = await readStringPage(db, key, page, length);
  const s = session(db, key, [observed]);
  await s.expect(['STRLEN', key], length);
  async function save({ value }) {
    if (lengthOf(value) !== lengthOf(old)) {
      throw invalid(`A page of a string above ${size(editLimit)} is changed in place, so it must keep its `
        + `${count(lengthOf(old))} bytes. It has ${count(lengthOf(value))}.`);
    }
    await s.commit(['SETRANGE', key, offset, packed(value)]);
  }
  return { fields: [field('value', `Bytes from ${count(offset)} on`, 'text', old)], replaces: true, save };
}

const taken = (what) => invalid(`That ${what} exists already. Edit it, or choose another.`);

// Each type has the fields of a new element, and these functions of a session:
// - add returns the commands that add an element, once it has checked that they overwrite none;
// - load returns the values of the fields for a row of the table, and replace the commands that change them;
// - shown is the read whose reply the row shows, and remove returns the commands that delete the row.
// A replacement adds before it removes, because a collection that became empty would lose its TTL.
const kinds = {
  string: {
    fields: [field('value', 'Value', 'text')],
    add: async (s, { value }) => [['SET', s.key, packed(value)]],
  },
  hash: {
    fields: [field('field', 'Field', 'line'), field('value', 'Value', 'text')],
    async add(s, { field: name, value }) {
      await s.expect(['HEXISTS', s.key, name], 0, taken('field'));
      return [['HSET', s.key, name, packed(value)]];
    },
    load: async (s, [name]) => ({ field: name, value: whole(await s.read(['HGET', s.key, name])) }),
    async replace(s, old, next) {
      const [deadline] = await s.read(['HPEXPIRETIME', s.key, 'FIELDS', 1, old.field]);
      const keepTTL = deadline > 0 ? [['HPEXPIREAT', s.key, deadline, 'FIELDS', 1, next.field]] : [];
      if (same(old.field, next.field)) return [['HSET', s.key, old.field, packed(next.value)], ...keepTTL];
      return [...await this.add(s, next), ['HDEL', s.key, old.field], ...keepTTL];
    },
    shown: (key, [name, value]) => [['HGET', key, name], value],
    remove: (key, [name]) => [['HDEL', key, name]],
  },
  set: {
    fields: [field('member', 'Member', 'text')],
    async add(s, { member }) {
      await s.expect(['SISMEMBER', s.key, member], 0, taken('member'));
      return [['SADD', s.key, member]];
    },
    async load(s, [member]) {
      await s.expect(['SISMEMBER', s.key, member], 1);
      return { member };
    },
    async replace(s, old, next) {
      return [...await this.add(s, next), ['SREM', s.key, old.member]];
    },
    shown: (key, [member]) => [['SISMEMBER', key, member], 1],
    remove: (key, [member]) => [['SREM', key, member]],
  },
  zset: {
    fields: [field('member', 'Member', 'text'), field('score', 'Score', 'plain', '0')],
    async add(s, { member, score }) {
      await s.expect(['ZSCORE', s.key, member], null, taken('member'));
      return [['ZADD', s.key, validScore(score), member]];
    },
    load: async (s, [member]) => ({ member, score: whole(await s.read(['ZSCORE', s.key, member])) }),
    async replace(s, old, next) {
      if (same(old.member, next.member)) return [['ZADD', s.key, validScore(next.score), old.member]];
      return [...await this.add(s, next), ['ZREM', s.key, old.member]];
    },
    shown: (key, [member, score]) => [['ZSCORE', key, member], score],
    remove: (key, [member]) => [['ZREM', key, member]],
  },
  list: {
    fields: [field('item', 'Item', 'text'), field('end', 'Add at the', ['tail', 'head'], 'tail')],
    add: async (s, { item, end }) => [[end === 'head' ? 'LPUSH' : 'RPUSH', s.key, packed(item)]],
    async load(s, [index, shown]) {
      // An index names another item once the list has shifted.
      if (!same(await s.read(['LINDEX', s.key, index], elementLimit) ?? '', shown)) throw changedMeanwhile();
      return { index, item: whole(await s.read(['LINDEX', s.key, index])) };
    },
    replace: async (s, old, { item }) => [['LSET', s.key, old.index, packed(item)]],
    shown: (key, [index, item]) => [['LINDEX', key, index], item],
    remove(key, [index]) { // no command removes by index, and LREM of the item could remove an equal one
      const marker = `deleted by the console ${crypto.randomUUID()}`;
      return [['LSET', key, index, marker], ['LREM', key, 1, marker]];
    },
  },
  stream: {
    fields: [field('id', 'ID', 'plain', '*'), field('field', 'Field', 'line'), field('value', 'Value', 'text')],
    add: async (s, { id, field: name, value }) => [['XADD', s.key, id, name, packed(value)]],
    remove: (key, [id]) => [['XDEL', key, id]], // an entry never changes
  },
};

// A transaction goes on after a command that fails, so a bad score would otherwise remove the member that it renames.
function validScore(text) {
  const score = text.trim();
  const [, digits] = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.exec(score) ?? [];
  const inRange = digits && Number.isFinite(Number(score)) && (Number(score) !== 0 || Number(digits) === 0);
  if (inRange || /^[+-]?inf$/i.test(score)) return score;
  throw invalid('The score must be a number, such as 1.5, -2e3 or inf.');
}

export const isEditable = (type) => kinds[type].replace !== undefined;
export const fieldsOfNew = (type) => kinds[type].fields;

export async function addElement(db, key, type) {
  async function save(values) {
    const s = await open(db, key, type); // a key that has expired meanwhile must not return without its TTL
    await s.commit(...await kinds[type].add(s, values));
  }
  return { fields: kinds[type].fields, save };
}

export async function editElement(db, key, type, row) {
  const kind = kinds[type];
  const s = await open(db, key, type);
  const old = await kind.load(s, row);
  const fields = kind.fields.filter(({ name }) => name in old).map((f) => ({ ...f, value: old[f.name] }));
  async function save(values) {
    const attempt = s.fork();
    await attempt.commit(...await kind.replace(attempt, old, values));
  }
  return { fields, replaces: true, save };
}

// removeElement deletes a row, if it still is as the table shows it.
export async function removeElement(db, key, type, row) {
  const s = await open(db, key, type);
  if (kinds[type].shown) {
    const [args, shown] = kinds[type].shown(key, row);
    if (JSON.stringify(await s.read(args, elementLimit)) !== JSON.stringify(shown)) throw changedMeanwhile();
  }
  await s.commit(...kinds[type].remove(key, row));
}

// createKey never replaces a key. seconds is null for no TTL.
export async function createKey(db, key, type, values, seconds) {
  const s = session(db, key);
  await s.expect(['TYPE', key], 'none', taken('key'));
  await s.commit(...await kinds[type].add(s, values), ...(seconds === null ? [] : [['EXPIRE', key, seconds]]));
}
