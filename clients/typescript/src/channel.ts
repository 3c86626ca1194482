import { GoQueueError } from './errors';

export interface CallHooks<Response = Buffer> {
  signal?: AbortSignal | undefined;
  /** Invoked with the response headers, which can arrive long before the response. */
  onHeaders?: (headers: Record<string, unknown>) => void;
  /** Invoked with a response message that precedes the end of its call. Only `Http2Channel` supports this and the next hook. */
  onEarlyResponse?: (response: Response) => void;
  onTrailers?: (trailers: Record<string, unknown>) => void;
}

/** Unary gRPC calls to one address. */
export interface Channel {
  /** The time until which other addresses are preferred, by `performance.now`. */
  avoidUntil: number;
  /** Returns undefined if a call can start now. The promise rejects if no connection is established. */
  connect(): Promise<void> | undefined;
  /** Takes and returns an encoded message. Fails with a {@link GoQueueError}, or with the reason of the signal. */
  call(path: string, request: Buffer, authorization: string | undefined, timeout: number, hooks: CallHooks): Promise<Buffer>;
  /** Calls in flight continue. */
  close(): void;
}

/** Pings detect a frozen node while calls are active. The cluster itself replaces a node that is silent for 3 seconds. */
export const pingInterval = 1500;
export const pingTimeout = 4000;

/** A frozen node accepts a connection and never completes the handshake. The timeout doubles, so that a slow handshake still succeeds. */
export const firstConnectTimeout = 3000;
export const maxConnectTimeout = 24_000;

const deadlineExceeded = 4;
const unimplemented = 12;
const unavailable = 14;

/** @param reason The broker's error code, from the trailer `goqueue-error`. */
export function errorOfStatus(status: number, reason: unknown, detail: string): GoQueueError {
  if (reason) return new GoQueueError(String(reason), detail);
  if (status === deadlineExceeded) return new GoQueueError('TIMEOUT', detail);
  if (status === unimplemented && detail.includes('no such method')) return new GoQueueError('INTERNAL', `gRPC status ${status}: ${detail}; this call needs GoQueue 0.2.0 or later`);
  // The broker names all its other errors. This status comes from a proxy, or grpc-js has derived it from a proxy's error page.
  return new GoQueueError('UNREACHABLE', status === unavailable ? detail : `gRPC status ${status}: ${detail}`, true);
}
