// What happens to a line: the command line answers a few commands itself, and sends the others to the node.

import { databases, inspect, send, valueLimit } from '../../lib/api.js';
import { oneLine } from '../../lib/bytes.js';
import { help } from './help.js';
import { forgetHistory, remember, select } from './memory.js';
import { printed } from './syntax.js';

const failed = (text) => ({ text: `(error) ${text}`, failed: true });
const nameOf = (args) => oneLine(args[0], 40).toUpperCase();

export const deletesAll = (args) => ['FLUSHALL', 'FLUSHDB'].includes(nameOf(args));

// interpret returns {typed, text, failed, clears, retype}: the line as the transcript may show it, the output, and
// whether to empty the screen or to put the line back for correction. docs is the result of loading them.
export async function interpret(line, args, { db, docs, signal }) {
  if (nameOf(args) === 'CLEAR') {
    forgetHistory();
    return { clears: true };
  }
  if (nameOf(args) === 'HELP') {
    remember(line);
    const topic = args.slice(1).map((arg) => oneLine(arg)).join(' ');
    if (topic && docs.failure) return { typed: line, ...failed(docs.failure.message) };
    return { typed: line, text: help(docs.data ?? [], topic) };
  }
  let typed = args.length > 1 ? `${nameOf(args)} (arguments not kept)` : nameOf(args);
  try {
    const { secret, reason } = await inspect(args);
    if (!secret) {
      typed = line;
      remember(line);
    }
    if (nameOf(args) === 'SELECT') return { typed, ...await changeDatabase(args) };
    if (reason && !/^(ERR|NOPERM) /.test(reason)) return { typed, ...failed(reason) }; // the console's own refusal
    const { reply } = await send(args, { db, signal, cut: valueLimit, statuses: true });
    if (/^ERR unknown (sub)?command/.test(reply?.error)) { // that error repeats the arguments
      return { typed, retype: true, ...failed('The command or subcommand is unknown. HELP lists the commands.') };
    }
    return { typed, text: printed(args, reply), failed: reply?.error !== undefined };
  } catch (failure) {
    return { typed, ...failed(failure.message) };
  }
}

async function changeDatabase(args) {
  const db = args.length === 2 && /^\d+$/.test(args[1]) ? Number(args[1]) : databases;
  if (db >= databases) return failed(`SELECT takes one number from 0 to ${databases - 1}.`);
  await send(['PING'], { db }); // it fails for a user who may not select
  select(db);
  return { text: 'OK' };
}
