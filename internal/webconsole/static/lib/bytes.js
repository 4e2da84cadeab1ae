// Keys and values are untrusted bytes. They stay in the form in which the node sends and accepts them: a string if
// they are valid UTF-8, otherwise {base64}, with a length if the node has cut them.

const invisible = /[\p{C}\p{Zl}\p{Zp}]/gu; // includes the characters that reorder text
const binary = /[^\P{Cc}\t\r\n]/u;
const hexByte = (byte) => byte.toString(16).padStart(2, '0');
const escapeByte = (byte) => `\\x${hexByte(byte)}`;

export function bytesOf(value) {
  if (typeof value === 'string') return new TextEncoder().encode(value);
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

// fromHex reads pairs of hex digits, which spaces may separate. It returns null for anything else.
export function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return null;
  return { base64: btoa(digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)))) };
}

// editable returns a value as a form shows it: {hex, text}, where hex says how to read the text.
export function editable(value) {
  const text = textOf(value);
  return text === null || text.search(invisible) >= 0 ? { hex: true, text: spacedHex(value) } : { hex: false, text };
}

// fromEditable is the reverse of editable. It returns null if the text is not the hex that it claims to be.
export const fromEditable = ({ hex, text }) => (hex ? fromHex(text) : text);
