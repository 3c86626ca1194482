import { settings } from './settings';

const whole = new Intl.NumberFormat('en-US');
const two = (value: number) => String(value).padStart(2, '0');

export const count = (value: number): string => whole.format(value);

export const several = (value: number, one: string, many = `${one}s`): string => `${count(value)} ${value === 1 ? one : many}`;

export function bytes(value: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}

/** In its two largest units: 1 h 5 min. */
export function duration(millis: number): string {
  if (millis < 0) return 'unlimited';
  if (millis < 1000) return `${Math.round(millis)} ms`;
  const units: [string, number][] = [['d', 86_400], ['h', 3600], ['min', 60], ['s', 1]];
  let rest = Math.round(millis / 1000);
  const parts: string[] = [];
  for (const [name, size] of units) {
    const of = Math.floor(rest / size);
    rest -= of * size;
    if (of > 0) parts.push(`${of} ${name}`);
    else if (parts.length > 0) break;
  }
  return parts.slice(0, 2).join(' ');
}

/** In the clock that was chosen for all screens. */
export function time(millis: number, hasMillis = false): string {
  const date = new Date(millis);
  if (Number.isNaN(date.getTime())) return String(millis);
  const utc = settings().clock === 'utc';
  const [year, month, day] = utc ? [date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate()] : [date.getFullYear(), date.getMonth(), date.getDate()];
  const [hours, minutes, seconds] = utc ? [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()] : [date.getHours(), date.getMinutes(), date.getSeconds()];
  const fraction = hasMillis ? `.${String(date.getUTCMilliseconds()).padStart(3, '0')}` : '';
  return `${year}-${two(month + 1)}-${two(day)} ${two(hours)}:${two(minutes)}:${two(seconds)}${fraction}`;
}

/** Of the clock that was chosen: UTC, or UTC+01:00. */
export function zone(clock: 'local' | 'utc' = settings().clock): string {
  if (clock === 'utc') return 'UTC';
  const east = -new Date().getTimezoneOffset();
  const away = Math.abs(east);
  return `UTC${east < 0 ? '−' : '+'}${two(Math.floor(away / 60))}:${two(away % 60)}`;
}

/** Characters that have no shape of their own, or turn around what stands beside them, as something that can be seen. */
export function visible(text: string): string {
  return text.replace(/[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g, (found) => {
    const code = found.charCodeAt(0);
    return code < 0x20 ? String.fromCharCode(0x2400 + code) : code === 0x7f ? '\u2421' : `‹${code.toString(16).toUpperCase().padStart(4, '0')}›`;
  });
}

/** The same for text that has lines. */
export const visibleLines = (text: string): string => text.split(/\r?\n/).map((line) => line.split('\t').map(visible).join('\t')).join('\n');

/** At most `maxLength` UTF-16 code units, without splitting a surrogate pair. */
export const truncate = (text: string, maxLength: number) =>
  text.slice(0, (text.codePointAt(maxLength - 1) ?? 0) > 0xffff ? maxLength - 1 : maxLength);
