// Help, hints and completion, from the node's own COMMAND DOCS.

import { command } from '../../lib/api.js';

const entriesOf = (flat = []) => flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : []));

function syntaxOf(flat) {
  const { name, type, token, flags = [], arguments: parts = [] } = Object.fromEntries(entriesOf(flat));
  const inner = { 'pure-token': '', oneof: parts.map(syntaxOf).join(' | '), block: parts.map(syntaxOf).join(' ') };
  const value = inner[type] ?? name;
  const once = [token, value].filter(Boolean).join(' ');
  const all = flags.includes('multiple') ? `${once} [${flags.includes('multiple_token') ? once : value} ...]` : once;
  if (flags.includes('optional')) return `[${all}]`;
  return type === 'oneof' ? `<${all}>` : all;
}

function docsOf([id, flat]) {
  const { summary = '', group, complexity, arguments: args = [], subcommands } = Object.fromEntries(entriesOf(flat));
  const name = id.replace('|', ' ').toUpperCase();
  const doc = { name, summary, group, complexity, syntax: [name, ...args.map(syntaxOf)].join(' ') };
  return [doc, ...entriesOf(subcommands).flatMap(docsOf)];
}

// loadDocs returns {name, summary, group, complexity, syntax} for all commands and subcommands, sorted by name.
export async function loadDocs() {
  return entriesOf(await command(['COMMAND', 'DOCS'])).flatMap(docsOf).sort((a, b) => (a.name < b.name ? -1 : 1));
}

const normal = (line) => line.trimStart().replace(/\s+/g, ' ').toUpperCase();

// docOf returns the documentation of the command or subcommand that a line begins with.
export const docOf = (docs, line) => docs.findLast(({ name }) => `${normal(line)} `.startsWith(`${name} `));

// completions returns the names that begin with a line, up to the end of the word that is being typed.
export function completions(docs, line) {
  const start = normal(line);
  return docs.map(({ name }) => name).filter((name) => name.startsWith(start) && !name.includes(' ', start.length));
}

// completed returns a line with as much added as all its completions share.
export function completed(docs, line) {
  const names = completions(docs, line);
  if (names.length < 2) return names.length === 0 ? line : `${names[0]} `;
  const [first, last] = [names[0], names.at(-1)];
  const differs = [...first].findIndex((c, i) => c !== last[i]);
  return differs < 0 ? first : first.slice(0, differs);
}

const introduction = `Type a command and press Enter. Quote an argument as "two words\\n\\xff" or as 'two words'.

HELP command   its syntax and summary      Up, Down   earlier commands
HELP @group    the commands of a group     Tab        complete a command's name
SELECT n       use another database        Escape     stop waiting for a reply
CLEAR          empty the screen and the history

Each command has its own connection. Use redis-cli for those that wait, subscribe or begin a transaction.`;

const table = (docs) => docs.map(({ name, summary }) => `${name.padEnd(24)} ${summary}`).join('\n');

// help is the reply to HELP with some words.
export function help(docs, topic) {
  const groups = [...new Set(docs.map(({ group }) => `@${group}`))].sort();
  if (topic === '') return groups.length > 0 ? `${introduction}\n\nGroups: ${groups.join(' ')}` : introduction;
  const members = docs.filter(({ group }) => `@${group}` === topic.toLowerCase());
  if (members.length > 0) return table(members);
  const doc = docOf(docs, topic);
  if (!doc) return 'No command or group has that name. HELP lists the groups.';
  const subcommands = docs.filter(({ name }) => name.startsWith(`${doc.name} `));
  const parts = [doc.syntax, doc.summary, doc.complexity && `Complexity: ${doc.complexity}`, table(subcommands)];
  return parts.filter(Boolean).join('\n');
}
