import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';
import { GoQueueError } from './errors';
import { InvalidPayloadError } from './json';
import { LeasedMessage, Leases, type WireLeased } from './leases';
import { checkNumbers, withDefaults } from './options';

export interface ConsumerOptions {
  /** The group name. Consumers with the same group name share the messages. */
  group: string;
  /** The topics to read. `*` matches any characters and includes topics created later. */
  topics: string | string[];
  /** The number of handlers that `run` executes concurrently. Default 10. */
  concurrency?: number;
  /** The maximum number of unsettled messages that this consumer holds. Default 1,000. */
  maxInFlight?: number;
  /** The lease duration (visibility timeout) in ms. The consumer renews leases while its process is running. Default: the declared group's setting, or 30,000. */
  visibility?: number;
  /** How long the consumer keeps renewing the lease of a message, in ms. Default 30 minutes. */
  renewFor?: number;
  /** The start position of a new group. Default `earliest`. */
  start?: 'earliest' | 'latest';
  /** Whether later messages of a key wait while an earlier one is in flight, across all consumers. The group's first consumer fixes this setting. */
  keepKeyOrder?: boolean;
  /** How long running handlers may continue after the consumer is stopped, in ms. Default 30,000. */
  stopTimeout?: number;
  /** Shown to operators. */
  name?: string;
  /** Whether the consumer waits for a missing topic instead of failing with UNKNOWN_TOPIC. Default false. */
  waitForTopics?: boolean;
}

export interface RunOptions {
  /** Stops the consumer. */
  signal?: AbortSignal;
  /** Invoked when a handler or an acknowledgement fails. */
  onError?: (error: unknown, message: LeasedMessage) => void;
}

/** Processes a message. The message is acknowledged when the handler completes, and redelivered if the handler fails. */
export type Handler = (message: LeasedMessage) => unknown;

/** Shares the messages of topics with the other consumers of its group. Use either `run` or `for await`. */
export class Consumer implements AsyncIterable<LeasedMessage> {
  readonly #connection: Connection;
  readonly #options: Required<ConsumerOptions>;
  readonly #leases: Leases;
  readonly #stopping = new AbortController();
  #ready: LeasedMessage[] = [];
  #ahead: number;
  #polledAt = 0;
  #freed: (() => void) | undefined;
  #isClosed = false;
  readonly #hasVisibility: boolean;
  #awaitsTopic = false;

  /** @internal */
  constructor(connection: Connection, options: ConsumerOptions) {
    this.#connection = connection;
    this.#options = withDefaults<Required<ConsumerOptions>>(options, {
      group: '', topics: [], concurrency: 10, maxInFlight: 1000, visibility: 30_000, renewFor: 1_800_000, start: 'earliest', keepKeyOrder: false, stopTimeout: 30_000, name: '',
      waitForTopics: false,
    });
    this.#hasVisibility = options.visibility !== undefined;
    checkNumbers(this.#options, { concurrency: [1, 10_000], maxInFlight: [1, 100_000], visibility: [1000, 43_200_000], renewFor: [0, Infinity], stopTimeout: [0, Infinity] });
    if (!this.#options.group || this.#options.topics.length === 0) throw new TypeError('a consumer needs a group and topics');
    this.#ahead = this.#options.concurrency;
    this.#leases = new Leases(connection, this.#options.group, this.#options.visibility, this.#options.renewFor, () => this.#freed?.());
  }

  /**
   * Passes messages to the handler until `stop` is called or the signal is aborted. Running handlers then finish, and messages that
   * were not started are released immediately. Fails on a non-retriable broker error.
   */
  async run(handler: Handler, options: RunOptions = {}): Promise<void> {
    const running = new Set<Promise<void>>();
    const stopped = new Promise<void>((resolve) => this.#stopping.signal.addEventListener('abort', () => resolve(), { once: true }));
    const stop = () => this.stop();
    options.signal?.addEventListener('abort', stop, { once: true });
    if (options.signal?.aborted) stop();
    try {
      for await (const message of this) {
        const work = this.#handle(handler, message, options.onError).finally(() => running.delete(work));
        running.add(work);
        if (running.size >= this.#options.concurrency) await Promise.race([...running, stopped]);
      }
    } finally {
      options.signal?.removeEventListener('abort', stop);
      await this.#giveBack();
      await within(this.#options.stopTimeout, Promise.all(running));
      await this.close();
    }
  }

  /** Yields messages one at a time. The caller must settle each message. Ends when the consumer is stopped. */
  async *[Symbol.asyncIterator](): AsyncGenerator<LeasedMessage, void, undefined> {
    while (!this.#stopping.signal.aborted) {
      const message = this.#ready.shift();
      if (!message) await this.#poll();
      else if (!message.isSettled) yield message; // else its lease was lost before anybody took it
    }
  }

  /** Stops receiving new messages. */
  stop(): void {
    this.#stopping.abort();
    this.#freed?.();
  }

  /** Releases unsettled messages, and waits for the responses to outstanding settlements. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.stop();
    await this.#leases.flush();
    await this.#giveBack();
    await this.#leases.release(this.#leases.all);
    this.#leases.close();
  }

  async #handle(handler: Handler, message: LeasedMessage, onError: RunOptions['onError']): Promise<void> {
    try {
      await handler(message);
      if (!message.isSettled) await message.ack();
    } catch (error) {
      const isInvalid = error instanceof InvalidPayloadError;
      const reason = (error instanceof Error && !isInvalid ? error.stack : undefined) ?? String(error);
      if (onError) onError(error, message);
      else this.#connection.warn(`attempt ${message.attempt} of ${message.topic}/${message.partition}/${message.offset} failed: ${reason}`);
      if (!message.isSettled) await (isInvalid ? message.reject(reason) : message.nack({ reason })).catch(() => undefined); // then its lease runs out, and it comes again
    }
  }

  /** A quick consumer takes more ahead, a slow one only what it works on, so that others get their share. */
  async #poll(): Promise<void> {
    const { group, topics, concurrency, maxInFlight, visibility, start, keepKeyOrder, name } = this.#options;
    const now = Date.now();
    this.#ahead = now - this.#polledAt < 500 ? Math.min(this.#ahead * 2, 1000) : Math.max(concurrency, Math.ceil(this.#ahead / 2));
    this.#polledAt = now;
    const room = Math.min(this.#ahead, maxInFlight - this.#leases.count);
    if (room <= 0) {
      await new Promise<void>((resolve) => (this.#freed = resolve));
      this.#freed = undefined;
      return;
    }

    const request = {
      group, topics: [topics].flat(), maxMessages: room, waitMs: 20_000, visibilityMs: this.#leases.visibility, consumer: name,
      start: start === 'latest' ? 'GROUP_START_LATEST' : 'GROUP_START_EARLIEST',
      order: keepKeyOrder ? 'GROUP_ORDER_KEY' : 'GROUP_ORDER_UNSPECIFIED',
    };
    try {
      // Endless tries: a broker that is away comes back. What an answer that was lost had leased comes again when its lease is over.
      const { messages, groupVisibilityMs } = await this.#connection.call<{ messages: WireLeased[]; groupVisibilityMs: string }>('Groups', 'Poll', request, { isRepeatable: true, timeout: 30_000, signal: this.#stopping.signal });
      this.#ready = messages.map((one) => this.#leases.add(one));
      if (!this.#hasVisibility) this.#leases.setVisibility(Number(groupVisibilityMs) || visibility);
    } catch (error) {
      if (this.#options.waitForTopics && error instanceof GoQueueError && error.code === 'UNKNOWN_TOPIC') {
        if (!this.#awaitsTopic) this.#connection.warn(`the consumer of group ${group} is waiting for its topic: ${error.message}`);
        this.#awaitsTopic = true;
        return sleep(500);
      }

      if (!this.#stopping.signal.aborted && !(error as { isRetriable?: boolean }).isRetriable) throw error;
    }
  }

  #giveBack(): Promise<void> {
    const messages = this.#ready;
    this.#ready = [];
    return this.#leases.release(messages);
  }
}

async function within(time: number, work: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([work, new Promise((resolve) => (timer = setTimeout(resolve, Math.min(time, 2 ** 31 - 1))))]);
  clearTimeout(timer);
}
