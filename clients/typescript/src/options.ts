/** Certificates in PEM format, or a PFX file. */
export interface TlsOptions {
  /** The CA certificates to trust. Default: the CAs that Node.js trusts. */
  ca?: string | Buffer;
  /** The client certificate and its key, for mutual TLS (mTLS). */
  cert?: string | Buffer;
  key?: string | Buffer;
  /** The content of a PFX file, instead of `cert` and `key`. */
  pfx?: Buffer;
  /** The password of `pfx` or of an encrypted `key`. */
  passphrase?: string;
}

export interface ClientOptions {
  /** The gRPC addresses (`host:port`) of one or more nodes of a cluster. One reachable node is enough. A connection string also works. */
  address: string | string[];
  /** An API key, or a token from an issuer that the cluster trusts. A function is invoked for each call. */
  apiKey?: string | (() => string);
  /** Enables TLS. `true` trusts the default CAs. */
  tls?: boolean | TlsOptions;
  /** The timeout of one call, in ms. Default 30,000. */
  requestTimeout?: number;
  /** Receives outages, lost leases and the failures that no `onError` handles. Default: `console`, for warnings only. */
  logger?: { warn(message: string): void; info?(message: string): void };
}

/** A copy in which each option that is left out has its default. */
export function withDefaults<T extends object>(options: Partial<{ [K in keyof T]: T[K] | undefined }>, defaults: T): T {
  const all = { ...defaults };
  for (const [name, value] of Object.entries(options)) {
    if (value !== undefined) (all as Record<string, unknown>)[name] = value;
  }
  return all;
}

/** Options are checked where they are given, not when they first matter. */
export function checkNumbers(options: object, bounds: Record<string, [least: number, most: number]>): void {
  for (const [name, [least, most]] of Object.entries(bounds)) {
    const value = (options as Record<string, unknown>)[name];
    if (typeof value !== 'number' || !(value >= least && value <= most)) throw new RangeError(`${name} is ${String(value)}; it must be a number from ${least} to ${most}`);
  }
}

/** Validates an optional integer field, because the Protobuf encoder silently truncates other values. */
export function wholeNumber(name: string, value: number | undefined, max: number = Number.MAX_SAFE_INTEGER): number | undefined {
  if (value === undefined || (Number.isInteger(value) && value >= 0 && value <= max)) return value;
  throw new RangeError(`${name} is ${String(value)}; it must be a whole number from 0 to ${max}`);
}
