import { constants, type ClientHttp2Session, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { errorOfStatus, pingInterval, pingTimeout, unavailable, type CallHooks } from './channel';
import { GoQueueError } from './errors';

/** A compression flag and a length precede each gRPC message. */
const prefixBytes = 5;
/** The header `grpc-timeout` has at most eight digits. A longer call has no deadline. */
const maxTimeout = 99_999_999;
/** A connection has about twice as many stream ids. */
const maxCalls = 500_000_000;
/** Silence is counted in ticks, so that a blocked event loop does not look like a frozen node. */
const tickInterval = 500;
const proxyStatuses = new Set(['429', '502', '503', '504']);

/** The calls on one established connection. The connection keeps the process alive only while it has calls. */
export class Http2Session {
  readonly #session: ClientHttp2Session;
  readonly #address: string;
  #ticker: NodeJS.Timeout | undefined;
  #silence = 0;
  #active = 0;
  #calls = 0;
  #failure = '';

  constructor(session: ClientHttp2Session, address: string) {
    this.#session = session;
    this.#address = address;
    session.on('error', (error: Error) => (this.#failure ||= error.message));
  }

  /** False after a failure, and after the server has announced that it closes the connection. */
  get isUsable(): boolean {
    return !this.#session.closed && !this.#session.destroyed && this.#calls < maxCalls;
  }

  close(): void {
    this.#session.close();
  }

  call(path: string, request: Buffer, authorization: string | undefined, timeout: number, { signal, onHeaders }: CallHooks): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const stream = this.#session.request(headersOf(path, authorization, timeout));
      const chunks: Buffer[] = [];
      let status: IncomingHttpHeaders = {};
      let hasEnded = false;
      const end = (outcome: () => Buffer) => {
        if (hasEnded) return;
        hasEnded = true;
        clearTimeout(timer);
        signal?.removeEventListener('abort', abort);
        if (--this.#active === 0) this.#session.unref();
        try {
          resolve(outcome());
        } catch (error) {
          stream.close(constants.NGHTTP2_CANCEL);
          reject(error);
        }
      };
      const fail = (error: unknown) => end(() => raise(error));
      const abort = () => fail(signal?.reason);
      const timer = timeout > maxTimeout ? undefined : setTimeout(() => fail(new GoQueueError('TIMEOUT', `${this.#address} did not respond within ${timeout} ms`)), timeout);
      this.#begin();
      signal?.addEventListener('abort', abort);
      stream.on('response', (headers) => {
        this.#silence = 0;
        status = headers;
        onHeaders?.(headers);
        if (headers[':status'] !== 200) fail(notGrpc(this.#address, headers));
      });
      stream.on('data', (chunk: Buffer) => {
        this.#silence = 0;
        chunks.push(chunk);
      });
      stream.on('trailers', (trailers: IncomingHttpHeaders) => (status = trailers));
      stream.on('end', () => status['grpc-status'] !== undefined && end(() => messageOf(status, chunks)));
      let cause = '';
      stream.on('error', (error: Error) => (cause = error.message));
      stream.on('close', () => end(() => raise(this.#lost(cause, stream.rstCode))));
      stream.end(framed(request));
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
    this.#failure = `no response to a ping within ${pingTimeout} ms`;
    this.#session.destroy();
  }

  #lost(cause: string, resetCode: number): GoQueueError {
    const detail = `the call to ${this.#address} ended without a status: ${this.#failure || cause || 'the connection was closed'}`;
    return new GoQueueError('UNREACHABLE', detail, resetCode !== constants.NGHTTP2_REFUSED_STREAM);
  }
}

function raise(error: unknown): never {
  throw error;
}

function headersOf(path: string, authorization: string | undefined, timeout: number): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', 'user-agent': 'goqueue-node' };
  if (timeout <= maxTimeout) headers['grpc-timeout'] = `${Math.ceil(timeout)}m`;
  if (authorization) headers.authorization = authorization;
  return headers;
}

function framed(message: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(prefixBytes + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}

function notGrpc(address: string, headers: IncomingHttpHeaders): GoQueueError {
  const status = String(headers[':status']);
  const detail = `${address} returned HTTP ${status}, which is not a gRPC response`;
  return proxyStatuses.has(status) ? errorOfStatus(unavailable, undefined, detail) : new GoQueueError('INTERNAL', detail);
}

function messageOf(trailers: IncomingHttpHeaders, chunks: Buffer[]): Buffer {
  const status = Number(trailers['grpc-status']);
  if (status !== 0) throw errorOfStatus(status, trailers['goqueue-error'], percentDecode(String(trailers['grpc-message'] ?? '')));
  const frame = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
  if (frame.length < prefixBytes || frame[0] !== 0 || frame.readUInt32BE(1) !== frame.length - prefixBytes) {
    throw new GoQueueError('INTERNAL', 'the response is not one uncompressed gRPC message');
  }

  return frame.subarray(prefixBytes);
}

function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
