import type { ClientHttp2Session, OutgoingHttpHeaders } from 'node:http2';
import { pingInterval, pingTimeout, type CallHooks } from './channel';
import { GoQueueError } from './errors';
import { Http2Stream, type StreamOwner } from './http2-stream';
import { PublishSequence } from './publish-sequence';

const publishPath = '/goqueue.v1.GoQueue/Publish';
/** The header `grpc-timeout` has at most eight digits. A longer call has no deadline. */
const maxTimeout = 99_999_999;
/** A connection has about twice as many stream ids. */
const maxCalls = 500_000_000;
/** Silence is counted in ticks, so that a blocked event loop does not look like a frozen node. */
const tickInterval = 500;

/** The calls on one established connection. The connection keeps the process alive only while it has calls. */
export class Http2Session implements StreamOwner {
  readonly #session: ClientHttp2Session;
  readonly #publishes = new PublishSequence((authorization) => new Http2Stream(this.#session.request(headersOf(this.address, `${publishPath}Sequence`, authorization, Infinity)), this, true));
  #ticker: NodeJS.Timeout | undefined;
  #silence = 0;
  #active = 0;
  #calls = 0;

  readonly address: string;
  failure = '';

  constructor(session: ClientHttp2Session, address: string) {
    this.#session = session;
    this.address = address;
    session.on('error', (error: Error) => (this.failure ||= error.message));
    session.on('goaway', () => this.#publishes.close());
  }

  /** False after a failure, and after the server has announced that it closes the connection. */
  get isUsable(): boolean {
    return !this.#session.closed && !this.#session.destroyed && this.#calls < maxCalls;
  }

  recordActivity(): void {
    this.#silence = 0;
  }

  close(): void {
    this.#publishes.close();
    this.#session.close();
  }

  call(path: string, request: Buffer, authorization: string | undefined, timeout: number, hooks: CallHooks): Promise<Buffer> {
    const { signal } = hooks;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const open = path === publishPath ? this.#publishes.take(request.length, authorization) : undefined;
      const stream = open ?? new Http2Stream(this.#session.request(headersOf(this.address, path, authorization, timeout)), this, false, hooks);
      let hasEnded = false;
      const end = (settle: () => void) => {
        if (hasEnded) return;
        hasEnded = true;
        clearTimeout(timer);
        signal?.removeEventListener('abort', abort);
        if (--this.#active === 0) this.#session.unref();
        settle();
      };
      const fail = (error: unknown) => {
        end(() => reject(error));
        stream.cancel();
      };
      const abort = () => fail(signal?.reason);
      const timer = timeout > maxTimeout ? undefined : setTimeout(() => fail(new GoQueueError('TIMEOUT', `${this.address} did not respond within ${timeout} ms`)), timeout);
      this.#begin();
      signal?.addEventListener('abort', abort);
      stream.send(request, (response) => end(() => (response instanceof GoQueueError ? reject(response) : resolve(response))));
    });
  }

  #begin(): void {
    this.#calls++;
    if (this.#active++ === 0) this.#session.ref();
    this.#ticker ??= setInterval(() => this.#tick(), tickInterval).unref();
  }

  #tick(): void {
    // Node.js cancels the pings of a connection that is closing, so only their deadlines limit its last calls.
    if (this.#active === 0 || this.#session.destroyed || this.#session.closed) {
      clearInterval(this.#ticker);
      this.#ticker = undefined;
      return;
    }

    this.#silence += tickInterval;
    if (this.#silence === pingInterval) this.#session.ping((error) => (this.#silence = error ? this.#silence : 0));
    if (this.#silence < pingInterval + pingTimeout) return;
    this.failure = `no response to a ping within ${pingTimeout} ms`;
    this.#session.destroy();
  }
}

/** Node's default authority lacks the brackets of an IPv6 address. */
function headersOf(authority: string, path: string, authorization: string | undefined, timeout: number): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = { ':method': 'POST', ':authority': authority, ':path': path, 'content-type': 'application/grpc', te: 'trailers', 'user-agent': 'goqueue-node' };
  if (timeout <= maxTimeout) headers['grpc-timeout'] = `${Math.ceil(timeout)}m`;
  if (authorization) headers.authorization = authorization;
  return headers;
}
