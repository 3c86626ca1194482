import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import * as loader from '@grpc/proto-loader';
import type { CallHooks, Channel } from './channel';
import { ClusterLevel } from './cluster-level';
import { expandConnectionString } from './connection-string';
import { GoQueueError } from './errors';
import { GrpcJsChannel } from './grpc-js-channel';
import { Http2Channel } from './http2-channel';
import type { ClientOptions, TlsOptions } from './options';
import { abortable, within } from './time';

export type Service = 'GoQueue' | 'Groups' | 'Delayed' | 'Transactions' | 'Schedules' | 'Redrives' | 'Jobs' | 'Cluster';

const load = (names: string[]): loader.PackageDefinition => loader.loadSync(
  names.map((name) => `goqueue/v1/${name}.proto`),
  { includeDirs: [join(__dirname, '..', 'proto')], longs: String, enums: String, defaults: true, oneofs: true },
);
const definition = load(['goqueue', 'groups', 'delayed', 'transactions', 'schedules', 'redrives', 'jobs']);

const firstPause = 50;
const longestPause = 2000;
const avoidFor = 30_000;

export interface CallOptions<Response = unknown> extends CallHooks<Response> {
  /** Whether doing it twice is the same as doing it once. Then it is tried again until the time is over, whatever happened to the answer. */
  isRepeatable: boolean;
  /** For all tries together, in ms. */
  timeout?: number | undefined;
  /** How long the broker may hold a long poll, in ms. It extends the default timeout. */
  wait?: number;
  /** Invoked after each failed attempt. It can change the request for the next one. */
  onFailure?: (error: unknown) => void;
  /** Selects the errors that the caller retries itself. */
  isRetriedByCaller?: (error: unknown) => boolean;
}

/** Calls on any node of the cluster: each of them passes on what another one leads, so one that answers is enough. */
export class Connection {
  readonly #nodes: Channel[];
  readonly #options: ClientOptions;
  readonly #requestTimeout: number;
  #level = new ClusterLevel(this);
  #current = 0;
  #outage: string | undefined;

  constructor(given: ClientOptions) {
    const options = expandConnectionString(given);
    const addresses = [options.address].flat().flatMap((one) => one.split(',')).map((one) => one.trim());
    // The error does not quote the address, because a mistyped one can contain a credential.
    const wrong = addresses.findIndex((one) => one.includes('gqk_') || !/^[^\s/:@;=?#]+(:\d+)?$|^\[[0-9a-fA-F:.]+\](:\d+)?$/.test(one));
    if (wrong >= 0 || addresses.length === 0) throw new TypeError(`address ${Math.max(wrong, 0) + 1} is not host:port; pass a credential as apiKey`);
    this.#options = options;
    this.#requestTimeout = options.requestTimeout ?? 30_000;
    if (!(this.#requestTimeout > 0)) throw new RangeError(`requestTimeout is ${this.#requestTimeout}; it must be greater than 0`);
    if (typeof options.apiKey === 'string') checked(options.apiKey);
    this.#nodes = channelsTo(addresses.map((one) => (/:\d+$/.test(one) ? one : `${one}:9000`)), options);
  }

  /** The answer of a method of the protocol; fails with a {@link GoQueueError}, or with the reason of the signal. */
  async call<T>(service: Service, method: string, request: object, options: CallOptions<T>): Promise<T> {
    const end = Date.now() + (options.timeout ?? this.#requestTimeout + (options.wait ?? 0));
    const checking = this.#level.check(request);
    if (checking) await this.#awaitConnection(checking, end, options.signal);
    for (let wait = firstPause, failures = 1; ; wait = Math.min(wait * 2, longestPause), failures++) {
      options.signal?.throwIfAborted();
      const node = this.#nodes[this.#current]!;
      try {
        const connecting = node.connect();
        if (connecting) await this.#awaitConnection(connecting, end, options.signal);
        const response = await this.#once<T>(node, service, method, request, Math.max(1, end - Date.now()), options);
        if (this.#outage) this.warn('the broker accepts requests again');
        this.#outage = undefined;
        return response;
      } catch (error) {
        options.onFailure?.(error);
        options.signal?.throwIfAborted();
        if (error instanceof GoQueueError && ['UNREACHABLE', 'SHUTTING_DOWN', 'METADATA_UNAVAILABLE', 'TIMEOUT'].includes(error.code)) this.#leave(node);
        const mayRepeat = error instanceof GoQueueError && error.isRetriable && (options.isRepeatable || !error.isOutcomeUnknown);
        if (options.isRetriedByCaller?.(error) || !mayRepeat || Date.now() + wait >= end) throw error;
        if (this.#outage !== error.code) this.warn(`retrying ${method} after a transient error: ${error.message}`);
        this.#outage = error.code;
        if (failures >= this.#nodes.length) await pause(wait * (0.5 + Math.random() / 2), undefined, options.signal ? { signal: options.signal } : {}).catch(() => options.signal?.throwIfAborted());
      }
    }
  }

  /** Returns a connection to the same cluster with its own sockets. The caller closes it. */
  sibling(): Connection {
    const sibling = new Connection(this.#options);
    sibling.#level = this.#level;
    return sibling;
  }

  get readsEarlyResponses(): boolean {
    return this.#nodes[0] instanceof Http2Channel;
  }

  warn(text: string): void {
    (this.#options.logger ?? console).warn(`goqueue: ${text}`);
  }

  info(text: string): void {
    this.#options.logger?.info?.(`goqueue: ${text}`);
  }

  close(): void {
    this.#nodes.forEach((node) => node.close());
  }

  /** Concurrent calls that failed on one node must not rotate back to it. */
  #leave(node: Channel): void {
    const now = performance.now();
    node.avoidUntil = now + avoidFor;
    if (this.#nodes[this.#current] !== node) return;
    const until = this.#nodes.map((one) => Math.max(now, one.avoidUntil));
    this.#current = until.indexOf(Math.min(...until));
  }

  async #awaitConnection(connecting: Promise<void>, end: number, signal: AbortSignal | undefined): Promise<void> {
    const waiting = abortable(connecting, signal);
    if (!(await within(end - Date.now(), waiting))) throw new GoQueueError('UNREACHABLE', 'no connection was established in time', false);
    await waiting;
  }

  async #once<T>(node: Channel, service: Service, method: string, request: object, timeout: number, { onEarlyResponse, ...hooks }: CallHooks<T>): Promise<T> {
    if (service === 'Cluster') definition['goqueue.v1.Cluster'] ??= load(['cluster'])['goqueue.v1.Cluster']!; // only older brokers need it
    const { path, requestSerialize, responseDeserialize } = (definition[`goqueue.v1.${service}`] as loader.ServiceDefinition)[method]!;
    const { apiKey } = this.#options;
    const authorization = apiKey ? `Bearer ${typeof apiKey === 'function' ? checked(apiKey()) : apiKey}` : undefined;
    let early: T | undefined;
    const decodeEarly = (response: Buffer) => {
      try {
        early = responseDeserialize(response) as T;
      } catch {
        return; // The end of the call reports the error.
      }

      onEarlyResponse?.(early);
    };
    const response = await node.call(path, coded(requestSerialize, request), authorization, timeout, { ...hooks, onEarlyResponse: decodeEarly });
    return early ?? (coded(responseDeserialize, response) as T);
  }
}

function coded<In, Out>(code: (value: In) => Out, value: In): Out {
  try {
    return code(value);
  } catch (error) {
    throw new GoQueueError('INTERNAL', `a message cannot be encoded or decoded: ${(error as Error).message}`, false, { cause: error });
  }
}

/** The error for an invalid header would quote the key. */
function checked(apiKey: string): string {
  if (!/^[\x21-\x7e]+$/.test(apiKey)) throw new TypeError('apiKey contains invalid characters; check for a trailing newline');
  return apiKey;
}

/** Without a PFX file or a passphrase, the TLS variables of gRPC apply, as in grpc-js. */
function contextOf({ ca, cert, key, pfx, passphrase }: TlsOptions): SecureContext {
  if (pfx || passphrase) return createSecureContext({ ca, cert, key, pfx, passphrase });
  if (!cert !== !key) throw new TypeError('tls needs both cert and key, or neither');
  const { GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: roots, GRPC_SSL_CIPHER_SUITES: ciphers } = process.env;
  return createSecureContext({ ca: ca ?? (roots ? readFileSync(roots) : undefined), cert, key, ciphers });
}

function channelsTo(addresses: string[], { tls }: ClientOptions): Channel[] {
  const files = tls === true ? {} : tls || undefined;
  if (GrpcJsChannel.isNeeded) return addresses.map((address) => new GrpcJsChannel(address, files));
  const context = files && contextOf(files);
  return addresses.map((address) => new Http2Channel(address, context));
}
