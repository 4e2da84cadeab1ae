// Reading a line and printing a reply, with the quoting and the layout that redis-cli users know.

import { bytesOf, escaped, fromBytes, isCut, readableText } from '../../lib/bytes.js';
import { count } from '../../lib/format.js';

const word = /"((?:\\[^]|[^"\\])*)"(?=\s|$)|'((?:\\'|[^'])*)'(?=\s|$)|([^\s"']\S*)|\S/g;
const controls = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

function unescape(text) {
  const parts = Array.from(text.matchAll(/\\x([0-9a-fA-F]{2})|\\([^])|[^\\]+/gu), ([part, hex, character]) => (
    hex ? [parseInt(hex, 16)] : [...bytesOf(character ? controls[character] ?? character : part)]));
  return fromBytes(parts.flat());
}

// split returns the arguments of a line, or null if a quote is not closed at the end of an argument.
export function split(line) {
  const args = Array.from(line.matchAll(word), ([, double, single, bare]) => (
    double === undefined ? single?.replaceAll("\\'", "'") ?? bare : unescape(double)));
  return args.includes(undefined) ? null : args;
}

const quoted = (value) => `"${escaped(value).replaceAll('"', '\\"')}"`;

// joined is the reverse of split.
export const joined = (args) => args.map((arg) => (/^[^\s"'\\]+$/.test(escaped(arg)) ? arg : quoted(arg))).join(' ');

const mostLines = 2000;
const mostCharacters = 200_000;

function scalar(reply) {
  if (reply === null) return '(nil)';
  if (typeof reply === 'number' || reply.integer) return `(integer) ${reply.integer ?? reply}`;
  if (reply.error !== undefined) return `(error) ${reply.error}`;
  if (reply.status !== undefined) return reply.status;
  return isCut(reply) ? `${quoted(reply)}… (${count(reply.length)} bytes in all)` : quoted(reply);
}

function* linesOf(reply) {
  if (!Array.isArray(reply)) yield scalar(reply);
  else if (reply.length === 0) yield '(empty array)';
  else {
    const width = String(reply.length).length + 2;
    for (const [i, element] of reply.entries()) {
      let prefix = `${i + 1}) `.padStart(width);
      for (const line of linesOf(element)) {
        yield prefix + line;
        prefix = ' '.repeat(width);
      }
    }
  }
}

// Commands whose reply is a report, which is printed without quotes.
const reports = /^(info|lolwut|ring|strong|cluster|client|latency|memory)$/i;

// printed returns the text of the reply to a command, or its beginning.
export function printed([name], reply) {
  const isReport = typeof reply === 'string' && reports.test(name) && readableText(reply) !== null;
  let text = '', lines = 0;
  for (const line of isReport ? reply.trimEnd().split(/\r?\n/) : linesOf(reply)) {
    if (lines === mostLines || text.length > mostCharacters) {
      return `${text}… The reply goes on after these ${count(lines)} lines. Ask for less, or use redis-cli.`;
    }
    text += `${line}\n`;
    lines++;
  }
  return text.slice(0, -1);
}
