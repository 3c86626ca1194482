import { createSecureContext } from 'node:tls';
import * as grpc from '@grpc/grpc-js';
import { errorOfStatus, firstConnectTimeout, maxConnectTimeout, pingInterval, pingTimeout, type CallHooks, type Channel } from './channel';
import { GoQueueError } from './errors';
import type { TlsOptions } from './options';

const channelOptions: grpc.ChannelOptions = {
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 2000,
  'grpc.keepalive_time_ms': pingInterval,
  'grpc.keepalive_timeout_ms': pingTimeout,
  'grpc.max_receive_message_length': -1, // Each request limits its response, but a single larger message is still returned.
  'grpc.use_local_subchannel_pool': 1, // Otherwise all channels to an address share one connection.
};

const unchanged = (bytes: Buffer) => bytes;

/** Calls through grpc-js, which can connect through the HTTP proxy that the environment names. */
export class GrpcJsChannel implements Channel {
  static get isNeeded(): boolean {
    return ['grpc_proxy', 'https_proxy', 'http_proxy'].some((name) => process.env[name]);
  }

  readonly #address: string;
  readonly #credentials: grpc.ChannelCredentials;
  #client: grpc.Client;
  #connecting: Promise<void> | undefined;
  #connectTimeout = firstConnectTimeout;
  #isClosed = false;

  avoidUntil = 0;

  constructor(address: string, tls: TlsOptions | undefined) {
    this.#address = address;
    this.#credentials = credentialsOf(tls);
    this.#client = new grpc.Client(address, this.#credentials, channelOptions);
  }

  connect(): Promise<void> | undefined {
    if (this.#isSettled()) return undefined;
    this.#connecting ??= this.#awaitHandshake().finally(() => (this.#connecting = undefined));
    return this.#connecting;
  }

  call(path: string, request: Buffer, authorization: string | undefined, timeout: number, { signal, onHeaders }: CallHooks): Promise<Buffer> {
    const metadata = new grpc.Metadata();
    if (authorization) metadata.set('authorization', authorization);
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(path, unchanged, unchanged, request, metadata, { deadline: Date.now() + timeout }, (error, response) => {
        signal?.removeEventListener('abort', cancel);
        if (error?.metadata) onHeaders?.(error.metadata.getMap());
        if (!error) resolve(response!);
        else reject(signal?.aborted ? signal.reason : translate(error));
      });
      if (onHeaders) call.on('metadata', (headers: grpc.Metadata) => onHeaders(headers.getMap()));
      const cancel = () => call.cancel();
      signal?.addEventListener('abort', cancel, { once: true });
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#client.close();
  }

  #isSettled(): boolean {
    const state = this.#client.getChannel().getConnectivityState(!this.#isClosed);
    return state !== grpc.connectivityState.IDLE && state !== grpc.connectivityState.CONNECTING;
  }

  async #awaitHandshake(): Promise<void> {
    const deadline = Date.now() + this.#connectTimeout;
    const channel = this.#client.getChannel();
    while (!this.#isSettled()) {
      const timedOut = await new Promise((resolve) => channel.watchConnectivityState(channel.getConnectivityState(true), deadline, resolve));
      if (timedOut && !this.#isSettled()) throw this.#replace();
    }

    this.#connectTimeout = firstConnectTimeout;
  }

  /** A load balancer can route the new connection to another node. */
  #replace(): GoQueueError {
    const error = new GoQueueError('UNREACHABLE', `${this.#address} did not complete a connection within ${this.#connectTimeout} ms`, false);
    this.#connectTimeout = Math.min(this.#connectTimeout * 2, maxConnectTimeout);
    this.#client.close();
    this.#client = new grpc.Client(this.#address, this.#credentials, channelOptions);
    return error;
  }
}

function credentialsOf(tls: TlsOptions | undefined): grpc.ChannelCredentials {
  if (!tls) return grpc.credentials.createInsecure();
  if (tls.pfx || tls.passphrase) return grpc.credentials.createFromSecureContext(createSecureContext(tls));
  const bytes = (pem: string | Buffer | undefined) => (pem === undefined ? null : Buffer.from(pem as string));
  return grpc.credentials.createSsl(bytes(tls.ca), bytes(tls.key), bytes(tls.cert));
}

function translate(error: grpc.ServiceError): GoQueueError {
  const reason = error.metadata?.get('goqueue-error')[0];
  const wasNeverSent = !reason && error.code === grpc.status.UNAVAILABLE && /No connection established|Name resolution failed/i.test(error.details);
  return wasNeverSent ? new GoQueueError('UNREACHABLE', error.details, false) : errorOfStatus(error.code, reason, error.details);
}
