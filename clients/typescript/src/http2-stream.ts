import { constants, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import { errorOfStatus, type CallHooks } from './channel';
import { GoQueueError } from './errors';

/** A compression flag and a length precede each gRPC message. */
const prefixBytes = 5;

export interface StreamOwner {
  readonly address: string;
  /** Why the connection has failed, or empty. */
  readonly failure: string;
  recordActivity(): void;
}

/** One gRPC call. A unary call has one request. A sequence has many, and each follows the response to the previous one. */
export class Http2Stream {
  readonly #stream: ClientHttp2Stream;
  readonly #isSequence: boolean;
  #chunks: Buffer[] = [];
  #onResponse: ((response: Buffer | GoQueueError) => void) | undefined;
  #isAccepted = false;
  #isClosing = false;

  constructor(stream: ClientHttp2Stream, owner: StreamOwner, isSequence: boolean, { onHeaders, onEarlyResponse, onTrailers }: CallHooks = {}) {
    this.#stream = stream;
    this.#isSequence = isSequence;
    let status: IncomingHttpHeaders = {};
    let cause = '';
    let early: Buffer | undefined;
    stream.on('response', (headers) => {
      owner.recordActivity();
      status = headers;
      this.#isAccepted = headers['grpc-status'] === undefined;
      onHeaders?.(headers);
      if (headers[':status'] !== 200 || !headers['content-type']?.startsWith('application/grpc')) this.#respond(notGrpc(owner.address, headers));
    });
    stream.on('data', (chunk: Buffer) => {
      owner.recordActivity();
      this.#chunks.push(chunk);
      const message = isSequence && this.#takeMessage();
      if (message) this.#respond(message);
      if (status['goqueue-acks-pending'] && (early = this.#takeMessage())) onEarlyResponse?.(early);
    });
    stream.on('trailers', (trailers: IncomingHttpHeaders) => {
      status = trailers;
      onTrailers?.(trailers);
    });
    stream.on('end', () => {
      if (status['grpc-status'] !== undefined) this.#respond(errorOf(status) ?? early ?? this.#takeMessage() ?? new GoQueueError('INTERNAL', 'the response is not one uncompressed gRPC message'));
      else if (isSequence) this.cancel();
    });
    stream.on('error', (error: Error) => (cause = error.message));
    stream.on('close', () => {
      if (!this.#onResponse) return;
      const detail = `the call to ${owner.address} ended without a status: ${owner.failure || cause || 'the connection was closed'}`;
      this.#respond(new GoQueueError('UNREACHABLE', detail, stream.rstCode !== constants.NGHTTP2_REFUSED_STREAM));
    });
  }

  /** Whether a sequence can take a request. An older broker or a buffering proxy never accepts the call. */
  get isReady(): boolean {
    return this.#isAccepted && !this.#onResponse && !this.#stream.closed && !this.#stream.destroyed;
  }

  send(request: Buffer, onResponse: (response: Buffer | GoQueueError) => void): void {
    this.#onResponse = onResponse;
    const frame = Buffer.allocUnsafe(prefixBytes + request.length);
    frame[0] = 0;
    frame.writeUInt32BE(request.length, 1);
    frame.set(request, prefixBytes);
    if (this.#isSequence) this.#stream.write(frame);
    else this.#stream.end(frame);
  }

  /** Ends a sequence after the response that is in flight. */
  close(): void {
    this.#isClosing = true;
    if (this.isReady) this.#stream.end();
    else if (!this.#onResponse) this.cancel();
  }

  cancel(): void {
    this.#stream.close(constants.NGHTTP2_CANCEL);
  }

  #respond(response: Buffer | GoQueueError): void {
    const onResponse = this.#onResponse;
    this.#onResponse = undefined;
    if (response instanceof GoQueueError) this.cancel();
    else if (this.#isClosing) this.close();
    onResponse?.(response);
  }

  #takeMessage(): Buffer | undefined {
    const frame = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    if (frame.length < prefixBytes || frame[0] !== 0 || frame.readUInt32BE(1) !== frame.length - prefixBytes) return undefined;
    this.#chunks = [];
    return frame.subarray(prefixBytes);
  }
}

function notGrpc(address: string, headers: IncomingHttpHeaders): GoQueueError {
  return new GoQueueError('UNREACHABLE', `${address} returned HTTP ${String(headers[':status'])}, which is not a gRPC response`, true);
}

function errorOf(trailers: IncomingHttpHeaders): GoQueueError | undefined {
  const status = Number(trailers['grpc-status']);
  return status === 0 ? undefined : errorOfStatus(status, trailers['goqueue-error'], percentDecode(String(trailers['grpc-message'] ?? '')));
}

function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
