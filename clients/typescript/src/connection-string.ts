import { readFileSync } from 'node:fs';
import { apiKeyOf, tlsOptionsOf } from './credential-files';
import type { ClientOptions, TlsOptions } from './options';

const used = ['Address', 'ApiKey', 'ApiKeyFile', 'TlsCa', 'TlsCertificate', 'TlsKey', 'TlsPasswordFile', 'RequestTimeout'];
const forOtherClients = ['Http', 'DirectConnection', 'ClientId', 'ConnectTimeout', 'RetryBackoff', 'RetryBackoffMax'];
const keys = new Map([...used, ...forOtherClients].map((key) => [key.toLowerCase(), key]));
const millisPerUnit: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const keyFileMaxAge = 1000;

/**
 * Expands an address that is a connection string in the format of the .NET client. Explicit options take precedence.
 * Errors never quote a value, because it can be a credential.
 */
export function expandConnectionString(options: ClientOptions): ClientOptions {
  if (typeof options.address !== 'string' || !options.address.includes('=')) return options;

  const values = pairsOf(options.address.trim());
  const urls = values.get('Address')?.split(',').map((url) => url.trim());
  if (!urls) throw new TypeError('the connection string needs the key Address, such as Address=localhost:9000');

  const laterKey = [...values.keys()].filter((key) => key.startsWith('ApiKey')).pop();
  const apiKey = options.apiKey ?? (laterKey === 'ApiKeyFile' ? keyFile(values) : values.get('ApiKey'));
  const address = urls.map((url) => url.replace(/^https?:\/\/([^/]*)\/?$/i, '$1'));
  const tls = options.tls || tlsOf(values) || urls.some((url) => /^https:/i.test(url));
  if (tls && urls.some((url) => /^http:/i.test(url))) throw new TypeError('TLS is enabled, but an address starts with http://');
  const timeout = values.get('RequestTimeout');
  const requestTimeout = options.requestTimeout ?? (timeout === undefined ? undefined : millisOf(timeout));
  return { ...options, address, ...(apiKey && { apiKey }), ...(tls && { tls }), ...(requestTimeout !== undefined && { requestTimeout }) };
}

function pairsOf(connectionString: string): Map<string, string> {
  const text = connectionString.split(';')[0]?.includes('=') ? connectionString : `Address=${connectionString}`;
  const pair = /([^=;]+)=\s*(?:"((?:[^"]|"")*)"\s*|'((?:[^']|'')*)'\s*|([^;"'\s][^;]*)?)(?:;[;\s]*|$)/y;
  const values = new Map<string, string>();
  while (pair.lastIndex < text.length) {
    const [, name, doubleQuoted, singleQuoted, plain] = pair.exec(text) ?? [];
    const key = keys.get(name?.replace(/\s/g, '').toLowerCase() ?? '');
    if (!key) throw new TypeError(`address is not host:port, or key=value pairs with the keys ${[...keys.values()].join(', ')}`);
    const value = doubleQuoted?.replaceAll('""', '"') ?? singleQuoted?.replaceAll("''", "'") ?? plain?.trim();
    if (value) values.set(key, value);
    else values.delete(key);
  }

  return values;
}

function fileOf(values: Map<string, string>, key: string): Buffer {
  try {
    return readFileSync(values.get(key) ?? '');
  } catch {
    throw new TypeError(`the file of ${key} in the connection string cannot be read`);
  }
}

/** Reads the file again after a second, so that a rotated key takes effect. */
function keyFile(values: Map<string, string>): () => string {
  const read = (): { key: string; at: number } => ({ key: apiKeyOf(fileOf(values, 'ApiKeyFile')), at: performance.now() });
  let last = read();
  return () => {
    if (performance.now() - last.at > keyFileMaxAge) last = read();
    return last.key;
  };
}

function tlsOf(values: Map<string, string>): TlsOptions | undefined {
  const read = (key: string) => (values.has(key) ? fileOf(values, key) : undefined);
  return tlsOptionsOf({ ca: read('TlsCa'), cert: read('TlsCertificate'), key: read('TlsKey'), password: read('TlsPasswordFile') });
}

function millisOf(text: string): number {
  const clock = /^(\d\d?):(\d\d):(\d\d(?:\.\d+)?)$/.exec(text);
  if (clock) return (Number(clock[1]) * 3600 + Number(clock[2]) * 60 + Number(clock[3])) * 1000;

  const part = /(\d+(?:\.\d+)?)\s*(ms|[smhd])\s*/g;
  if (text.replace(part, '') !== '') throw new TypeError('RequestTimeout in the connection string is not a duration such as 30s or 00:00:30');
  return [...text.matchAll(part)].reduce((sum, [, amount, unit]) => sum + Number(amount) * (millisPerUnit[unit ?? ''] ?? 0), 0);
}
