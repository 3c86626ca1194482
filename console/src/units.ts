import { bytes, duration } from './format';

const short = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });

/** Formats a number with three significant digits: 0.25, 12.5 or 1.2M. */
export const compact = (value: number): string => short.format(Math.round(value * 100) / 100);

export const latency = (millis: number): string => (millis < 1000 ? `${compact(millis)} ms` : `${compact(millis / 1000)} s`);

const millisPerUnit = new Map([['ms', 1], ['s', 1000], ['m', 60_000], ['h', 3_600_000], ['d', 86_400_000], ['w', 604_800_000]]);
const bytesPerUnit = new Map([['B', 1], ['KiB', 2 ** 10], ['MiB', 2 ** 20], ['GiB', 2 ** 30], ['TiB', 2 ** 40]]);

function parseQuantity(text: string, units: Map<string, number>): number | undefined {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/i.exec(text.trim()) ?? [];
  const value = Math.round(Number(amount) * (units.get(unit === 'min' ? 'm' : unit) ?? NaN));
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Parses a duration such as "90s" or "1.5 h" into milliseconds. */
export const parseDuration = (text: string): number | undefined => parseQuantity(text, millisPerUnit);

/** Formats milliseconds without rounding, in a form that `parseDuration` accepts. */
export function exactDuration(millis: number): string {
  const [unit, size] = [...millisPerUnit].reverse().find(([, size]) => millis >= size && millis % size === 0) ?? ['ms', 1];
  return `${millis / size}${unit}`;
}

/** Parses the value of a setting whose name ends in Ms or Bytes. Returns undefined unless the text has a matching unit. */
export function parseSetting(name: string, text: string): number | undefined {
  if (name.endsWith('Ms')) return parseDuration(text);
  return name.endsWith('Bytes') ? parseQuantity(text, bytesPerUnit) : undefined;
}

/** Formats the value of a setting with the unit that its name implies. Returns undefined for a setting without a unit. */
export function formatSetting(name: string, value: unknown): string | undefined {
  if (!/(Ms|Bytes)$/.test(name)) return undefined;
  if (name === 'jobHistoryMs' && Number(value) === 0) return 'off';
  if (Number(value) < 0) return name.endsWith('AfterMs') ? 'never' : 'unlimited';
  return name.endsWith('Ms') ? duration(Number(value)) : bytes(Number(value));
}
