import * as grpc from '@grpc/grpc-js';
import { GoQueueError } from './errors';

const channelOptions: grpc.ChannelOptions = {
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 2000,
  // Pings detect a frozen node while calls are active. The cluster itself replaces a node that is silent for 3 seconds.
  'grpc.keepalive_time_ms': 1500,
  'grpc.keepalive_timeout_ms': 4000,
  'grpc.max_receive_message_length': -1, // Each request limits its response, but a single larger message is still returned.
};

const firstConnectTimeout = 3000;
const maxConnectTimeout = 24_000;

/** The connection to one address. A frozen node accepts a connection and never completes the handshake, which gRPC does not time out. */
export class NodeChannel {
  readonly #address: string;
  readonly #credentials: grpc.ChannelCredentials;
  #client: grpc.Client;
  #connecting: Promise<void> | undefined;
  #connectTimeout = firstConnectTimeout;
  #isClosed = false;

  /** The time until which other addresses are preferred, by `performance.now`. */
  avoidUntil = 0;

  constructor(address: string, credentials: grpc.ChannelCredentials) {
    this.#address = address;
    this.#credentials = credentials;
    this.#client = new grpc.Client(address, credentials, channelOptions);
  }

  get client(): grpc.Client {
    return this.#client;
  }

  /** Returns undefined if a call can start now. The promise rejects if the handshake times out. */
  connect(): Promise<void> | undefined {
    if (this.#isSettled()) return undefined;
    this.#connecting ??= this.#awaitHandshake().finally(() => (this.#connecting = undefined));
    return this.#connecting;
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

  /** A load balancer can route the new connection to another node. The timeout doubles, so that a slow handshake still succeeds. */
  #replace(): GoQueueError {
    const error = new GoQueueError('UNREACHABLE', `${this.#address} did not complete a connection within ${this.#connectTimeout} ms`, false);
    this.#connectTimeout = Math.min(this.#connectTimeout * 2, maxConnectTimeout);
    this.#client.close();
    this.#client = new grpc.Client(this.#address, this.#credentials, { ...channelOptions, 'grpc.use_local_subchannel_pool': 1 });
    return error;
  }
}
