// Keys and values are untrusted bytes. They stay in the form in which the node sends and accepts them: a string if
// they are valid UTF-8, otherwise {base64}, with a length if the node has cut them.

const invisible = /[\p{C}\p{Zl}\p{Zp}]/gu; // includes the characters that reorder text
const binary = /[^\P{Cc}\t\r\n]/u;
const hexByte = (byte) => byte.toString(16).padStart(2, '0');
const escapeByte = (byte) => `\\x${hexByte(byte)}`;

const encoder = new TextEncoder();

export function bytesOf(value) {
  if (typeof value === 'string') return encoder.encode(value);
  return Uint8Array.from(atob(value.base64), (c) => c.charCodeAt(0));
}

export const isCut = (value) => typeof value !== 'string' && value.length !== undefined;
export const lengthOf = (value) => (isCut(value) ? value.length : bytesOf(value).length);
export const hexOf = (value) => Array.from(bytesOf(value), hexByte).join('');

// textOf returns the value as text, or null if it is not UTF-8. A cut may have split the last character.
function textOf(value) {
  if (typeof value === 'string') return value;
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytesOf(value), { stream: isCut(value) });
  } catch {
    return null;
  }
}

// readableText returns the value as text, or null if it is better shown as hex.
export function readableText(value) {
  const text = textOf(value);
  return text === null || binary.test(text) ? null : text;
}

// oneLine shows the start of a value on one line, with \xNN for what would be invisible.
export function oneLine(value, limit = 200) {
  const text = textOf(value);
  const units = text ?? bytesOf(value);
  const start = units.slice(0, text === null ? limit / 4 : limit); // an escaped byte takes four columns
  const shown = text === null
    ? Array.from(start, (b) => (b >= 0x20 && b < 0x7f ? String.fromCharCode(b) : escapeByte(b))).join('')
    : start.replace(invisible, (c) => Array.from(bytesOf(c), escapeByte).join(''));
  return units.length > start.length || isCut(value) ? `${shown}…` : shown;
}

export const spacedHex = (value) => Array.from(bytesOf(value), hexByte).join(' ');

// asBase64 returns bytes in the form whose size in a request does not depend on their contents.
export const asBase64 = (bytes) => ({ base64: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) });

// fromBytes is the reverse of bytesOf.
export function fromBytes(bytes) {
  const value = asBase64(bytes);
  return textOf(value) ?? value;
}

// identity returns a string that is equal for equal values.
export const identity = (value) => JSON.stringify(
  typeof value === 'string' || isCut(value) ? value : fromBytes(bytesOf(value)));

// fromHex reads pairs of hex digits, which spaces may separate. It returns null for anything else.
export function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return null;
  return fromBytes((digits.match(/../g) ?? []).map((pair) => parseInt(pair, 16)));
}

const namedEscapes = new Map([['\\', '\\\\'], ['\n', '\\n'], ['\r', '\\r'], ['\t', '\\t']]);
const namedBytes = new Map([...namedEscapes].map(([character, escape]) => [escape, character.charCodeAt(0)]));

const escapedBytes = Array.from({ length: 256 }, (_, byte) => {
  const c = String.fromCharCode(byte);
  return namedEscapes.get(c) ?? (byte >= 0x20 && byte < 0x7f ? c : escapeByte(byte));
});
const escapeBytes = (bytes) => Array.from(bytes, (byte) => escapedBytes[byte]).join('');

// escapeCharacter avoids the encoder for ASCII, because a value may consist of control characters.
const escapeCharacter = (c) => (c < '\x80' ? escapedBytes[c.charCodeAt(0)] : escapeBytes(bytesOf(c)));

// escaped returns all of a value on one line, with backslash escapes for what is not visible text.
export function escaped(value) {
  const text = textOf(value);
  return text === null ? escapeBytes(bytesOf(value)) : text.replace(/[\\\p{C}\p{Zl}\p{Zp}]/gu, escapeCharacter);
}

// fromEscaped is the reverse of escaped. It returns null if a backslash begins no escape.
export function fromEscaped(text) {
  const bytes = [];
  for (const [part] of text.matchAll(/\\x[0-9a-fA-F]{2}|\\[\\nrt]?|[^\\]+/g)) {
    if (part === '\\') return null;
    if (part[0] !== '\\') bytesOf(part).forEach((byte) => bytes.push(byte));
    else bytes.push(namedBytes.get(part) ?? parseInt(part.slice(2), 16));
  }
  return fromBytes(bytes);
}

// fromPattern turns each \xNN into its byte, and keeps other backslashes. In a glob, that byte matches only itself.
export function fromPattern(text, glob = true) {
  const parts = Array.from(text.matchAll(/\\x([0-9a-fA-F]{2})|\\[^]?|[^\\]+/gu), ([part, hex]) => {
    if (hex === undefined) return [...bytesOf(part)];
    return glob ? [0x5c, parseInt(hex, 16)] : [parseInt(hex, 16)];
  });
  return fromBytes(parts.flat());
}

// plainText returns a value as text if an input would show all of it and give back the same bytes, or else null.
// Browsers drop line breaks from an input, and turn CR into LF in a text area.
function plainText(value, multiline) {
  const text = textOf(value);
  return text === null || (multiline ? text.replace(/[\n\t]/g, '') : text).search(invisible) >= 0 ? null : text;
}

// formats are the ways to show bytes in a form. Both functions return null for what the format cannot express.
export const formats = {
  Text: { write: plainText, read: (text) => text },
  Escaped: { write: escaped, read: fromEscaped, hint: 'After a backslash, write xNN, n, r, t or another backslash.' },
  Hex: { write: spacedHex, read: fromHex, hint: 'Enter pairs of hex digits, such as 00 ff.' },
};

// editable returns a value as a form shows it: {format, text}.
export function editable(value, multiline = false) {
  const text = plainText(value, multiline);
  return text === null ? { format: 'Escaped', text: escaped(value) } : { format: 'Text', text };
}

// fromEditable is the reverse of editable. It returns null if the text is not valid in its format.
export const fromEditable = ({ format, text }) => formats[format].read(text);
