import type { Http2Stream } from './http2-stream';

/** A short stream stays within the timeouts of proxies, and lets them balance the load. */
const lifetime = 5000;
/** nginx limits the requests of one call to 1 MiB by default. */
const maxStreamBytes = 900 << 10;
/** For a larger request, the cost of a call is negligible. */
const maxRequestBytes = 64 << 10;
/** Rarer publishes would not repay the cost of opening a stream. */
const maxInterval = 1000;

/** Keeps a `PublishSequence` call open while a connection publishes frequently. A request on it costs less than a unary call. */
export class PublishSequence {
  readonly #open: (authorization: string | undefined) => Http2Stream;
  #current: { stream: Http2Stream; authorization: string | undefined; bytes: number; timer: NodeJS.Timeout } | undefined;
  #lastUse = -Infinity;

  constructor(open: (authorization: string | undefined) => Http2Stream) {
    this.#open = open;
  }

  /** Returns undefined if the request needs a unary call. A failed stream is replaced only at the end of its lifetime. */
  take(bytes: number, authorization: string | undefined): Http2Stream | undefined {
    if (bytes > maxRequestBytes) return undefined;
    const previous = this.#lastUse;
    this.#lastUse = performance.now();
    if (this.#current && (this.#current.authorization !== authorization || this.#current.bytes > maxStreamBytes)) {
      this.close();
    } else if (this.#current?.stream.isReady) {
      this.#current.bytes += bytes + 5; // with the gRPC prefix
      return this.#current.stream;
    } else if (!this.#current && this.#lastUse - previous < maxInterval) {
      this.#current = { stream: this.#open(authorization), authorization, bytes: 0, timer: setTimeout(() => this.close(), lifetime).unref() };
    }

    return undefined;
  }

  close(): void {
    clearTimeout(this.#current?.timer);
    this.#current?.stream.close();
    this.#current = undefined;
  }
}
