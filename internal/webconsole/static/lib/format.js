// Numbers, sizes and times as people read them.

const whole = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });
const rounded = (n) => String(Number(n.toPrecision(n < 1000 ? 3 : 4)));

export const count = (n) => whole.format(n);
export const compact = (n) => short.format(n);
export const plural = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;
export const percent = (share) => `${rounded(share * 100)}%`;

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${rounded(bytes / 1024 ** power)} ${units[power]}`;
}

export function latency(ms) {
  if (ms >= 1000) return `${rounded(ms / 1000)} s`;
  return ms >= 1 || ms === 0 ? `${rounded(ms)} ms` : `${rounded(ms * 1000)} µs`;
}

// duration gives the two largest units, such as "3 h 20 min".
export function duration(ms) {
  const s = Math.max(0, Math.round(ms / 1000));
  const parts = [[s / 86400, 'd'], [s / 3600 % 24, 'h'], [s / 60 % 60, 'min'], [s % 60, 's']];
  const first = parts.findIndex(([n]) => n >= 1);
  if (first < 0) return '0 s';
  return parts.slice(first, first + 2).filter(([n]) => n >= 1).map(([n, unit]) => `${Math.floor(n)} ${unit}`).join(' ');
}

export const clock = (ms) => new Date(ms).toLocaleTimeString('en-GB');

// second is a local time, with the date unless that is today.
export const second = (ms) => moment(ms).replace(/\.\d+$/, '');

// known formats a value that a node may not have reported.
export const known = (value, format) => (value === null || value === undefined ? '–' : format(value));

// moment is a local time with milliseconds, and with the date unless that is today.
export function moment(ms) {
  const date = new Date(ms);
  const time = `${clock(ms)}.${String(date.getMilliseconds()).padStart(3, '0')}`;
  if (date.toDateString() === new Date().toDateString()) return time;
  return `${date.toLocaleDateString('en-GB', { dateStyle: 'medium' })}, ${time}`;
}
