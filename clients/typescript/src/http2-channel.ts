import { lookup, type LookupAddress } from 'node:dns';
import { connect, type ClientHttp2Session } from 'node:http2';
import type { LookupFunction } from 'node:net';
import type { SecureContext } from 'node:tls';
import { firstConnectTimeout, maxConnectTimeout, type CallHooks, type Channel } from './channel';
import { GoQueueError } from './errors';
import { Http2Session } from './http2-session';

/** With the default of 64 KiB, a large response would wait for window updates. */
const windowBytes = 4 << 20;

/** gRPC directly on `node:http2`. A call takes half the CPU time of one through grpc-js. */
export class Http2Channel implements Channel {
  readonly #address: string;
  readonly #tls: SecureContext | undefined;
  #session: Http2Session | undefined;
  #connecting: Promise<void> | undefined;
  #connectTimeout = firstConnectTimeout;
  #timeouts = 0;
  #isClosed = false;

  avoidUntil = 0;

  constructor(address: string, tls: SecureContext | undefined) {
    this.#address = address;
    this.#tls = tls;
  }

  connect(): Promise<void> | undefined {
    if (this.#isClosed) throw new Error('the client is closed');
    if (this.#session?.isUsable) return undefined;
    this.#connecting ??= this.#open().finally(() => (this.#connecting = undefined));
    return this.#connecting;
  }

  call(path: string, request: Buffer, authorization: string | undefined, timeout: number, hooks: CallHooks): Promise<Buffer> {
    if (!this.#session?.isUsable) return Promise.reject(new GoQueueError('UNREACHABLE', `${this.#address} closed the connection`, false));
    return this.#session.call(path, request, authorization, timeout, hooks);
  }

  close(): void {
    this.#isClosed = true;
    this.#session?.close();
  }

  async #open(): Promise<void> {
    this.#session?.close();
    let session: ClientHttp2Session | undefined;
    let timer: NodeJS.Timeout | undefined;
    try {
      const opening = (session = connect(`${this.#tls ? 'https' : 'http'}://${this.#address}`, {
        ...(this.#tls && { secureContext: this.#tls }),
        ...{ lookup: this.#lookUp, autoSelectFamily: true },
        settings: { enablePush: false, initialWindowSize: windowBytes },
        maxSessionMemory: Number.MAX_SAFE_INTEGER, // Each request limits its response.
      }));
      opening.unref(); // The caller's timeout keeps the process alive.
      await new Promise((resolve, reject) => {
        opening.once('remoteSettings', resolve).on('error', reject).once('close', () => reject(new Error('the connection was closed')));
        timer = setTimeout(() => reject(this.#timeOut()), this.#connectTimeout).unref();
      });
      opening.setLocalWindowSize(windowBytes);
      this.#connectTimeout = firstConnectTimeout;
      this.#session = new Http2Session(opening, this.#address);
      if (this.#isClosed) this.#session.close();
    } catch (error) {
      session?.destroy();
      const cause = error instanceof AggregateError ? error.errors.join('; ') : (error as Error).message;
      throw new GoQueueError('UNREACHABLE', `no connection to ${this.#address}: ${cause}`, false);
    } finally {
      clearTimeout(timer);
    }
  }

  #timeOut(): Error {
    const error = new Error(`the handshake did not complete within ${this.#connectTimeout} ms`);
    this.#connectTimeout = Math.min(this.#connectTimeout * 2, maxConnectTimeout);
    this.#timeouts++;
    return error;
  }

  /** A name can have an address for each node. After a handshake timeout, the next address goes first. */
  readonly #lookUp: LookupFunction = (host, options, callback) =>
    lookup(host, { ...options, all: true }, (error, found: LookupAddress[]) => {
      const first = error ? 0 : this.#timeouts % found.length;
      callback(error, error ? [] : [...found.slice(first), ...found.slice(0, first)]);
    });
}
