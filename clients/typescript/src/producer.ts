import { randomUUID } from 'node:crypto';
import type { Connection } from './connection';
import { errorOf, GoQueueError } from './errors';
import { sizeOf, toWire, type OutgoingMessage, type WireResult } from './messages';
import { checkNumbers, withDefaults } from './options';

export interface ProducerOptions {
  /** Which replicas must store a message before it is acknowledged: `all` in-sync replicas, or only the `leader`. Default `all`. */
  acks?: 'all' | 'leader';
  /** The maximum number of messages per request. Default 1,000, at most 10,000. */
  batchMessages?: number;
  /** The approximate maximum size of a request in bytes. A larger message is sent in its own request. Default 512 KiB. */
  batchBytes?: number;
  /** The buffer size in bytes for unacknowledged messages. `send` waits while the buffer is full. Default 32 MiB. */
  bufferBytes?: number;
  /** A message fails if it is not acknowledged within this time, in ms. Default 120,000. */
  deliveryTimeout?: number;
  /** Whether messages get ids so that the broker deduplicates retries. Default true. If false, a send with an unknown outcome fails instead of being retried. */
  idempotent?: boolean;
}

/** For these a request is refused as a whole when one message of it is wrong. */
const mayBeOneOfThem = new Set<string>(['INVALID_ARGUMENT', 'MALFORMED_REQUEST', 'MESSAGE_TOO_LARGE', 'SCHEMA_MISMATCH']);

/** The location of a published message. */
export interface DeliveryReport {
  topic: string;
  partition: number;
  /** A 64-bit offset, without loss of precision. It identifies a delayed message only until delivery. */
  offset: bigint;
  timestamp: Date;
  /** Whether a message with the same id was already stored. The report then identifies the original. */
  isDuplicate: boolean;
  /** The given or generated id. Undefined if the message has no id and the producer is not idempotent. */
  messageId?: string | undefined;
}

/** When a message is delivered. */
export type Due = { /** The delay from now, in ms. */ delay: number } | { deliverAt: Date };

interface Waiting {
  wire: object;
  messageId: string;
  size: number;
  until: number;
  resolve: (report: DeliveryReport) => void;
  reject: (error: Error) => void;
}

/**
 * Publishes messages. Each topic has one request in flight at a time, and messages sent in the meantime go into the next request.
 * This preserves their order, even across retries, and lets batches grow with the load.
 */
export class Producer {
  readonly #connection: Connection;
  readonly #options: Required<ProducerOptions>;
  readonly #topics = new Map<string, Waiting[]>();
  readonly #blocked: { size: number; go: () => void }[] = [];
  #bytes = 0;
  #unsettled = 0;
  #idle: (() => void)[] = [];
  #isClosed = false;

  /** @internal */
  constructor(connection: Connection, options: ProducerOptions) {
    this.#connection = connection;
    this.#options = withDefaults<Required<ProducerOptions>>(options, {
      acks: 'all', batchMessages: 1000, batchBytes: 512 << 10, bufferBytes: 32 << 20, deliveryTimeout: 120_000, idempotent: true,
    });
    checkNumbers(this.#options, { batchMessages: [1, 10_000], batchBytes: [1, 32 << 20], bufferBytes: [1, Infinity], deliveryTimeout: [1, 86_400_000] });
  }

  /** Sends a message. Resolves when the message is stored as `acks` requires. */
  send(topic: string, message: OutgoingMessage): Promise<DeliveryReport> {
    return this.#enqueue(topic, message, (wire) => wire);
  }

  /** Sends the messages and returns their reports in the same order. After all have completed, rejects with the first failure, if any. */
  async sendBatch(topic: string, messages: readonly OutgoingMessage[]): Promise<DeliveryReport[]> {
    const settled = await Promise.allSettled(messages.map((message) => this.send(topic, message)));
    return settled.map((one) => {
      if (one.status === 'rejected') throw one.reason;
      return one.value;
    });
  }

  /** Stores the message now for delivery later. It replaces any pending message with the same `scheduleKey`. */
  sendLater(topic: string, message: OutgoingMessage, due: Due, scheduleKey = ''): Promise<DeliveryReport> {
    const time = 'delay' in due ? due.delay : due.deliverAt.getTime();
    if (!Number.isFinite(time)) return Promise.reject(new TypeError('a delayed message needs a delay in ms or a valid deliverAt'));
    const at = 'delay' in due ? Date.now() + time : time; // fixed here, so that a repeat does not move it
    return this.#enqueue(topic, message, (wire) => ({ message: wire, scheduleKey, deliverAtMs: Math.round(at) }), true);
  }

  /** Resolves when all earlier sends have completed. */
  async flush(): Promise<void> {
    if (this.#unsettled > 0) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  /** Rejects new messages and waits for the outstanding ones. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flush();
  }

  async #enqueue(topic: string, message: OutgoingMessage, wrap: (wire: object) => object, isDelayed = false): Promise<DeliveryReport> {
    if (this.#isClosed) throw new Error('the producer is closed');
    const wire = toWire(message, this.#options.idempotent ? randomUUID() : undefined);
    const size = sizeOf(message);
    this.#unsettled++;
    try {
      if (this.#blocked.length > 0 || (this.#bytes > 0 && this.#bytes + size > this.#options.bufferBytes)) await new Promise<void>((go) => this.#blocked.push({ size, go }));
      else this.#bytes += size;
      return await new Promise<DeliveryReport>((resolve, reject) => {
        const name = isDelayed ? `${topic} later` : topic; // no topic has a space in its name
        const one = { wire: wrap(wire), messageId: wire.messageId, size, until: Date.now() + this.#options.deliveryTimeout, resolve, reject };
        const waiting = this.#topics.get(name);
        if (waiting) {
          waiting.push(one);
        } else {
          const first = [one];
          this.#topics.set(name, first);
          setImmediate(() => void this.#sendAll(topic, name, first, isDelayed)); // with what is sent in the same moment
        }
      });
    } finally {
      this.#settled(size);
    }
  }

  async #sendAll(topic: string, name: string, waiting: Waiting[], isDelayed: boolean): Promise<void> {
    let most = this.#options.batchMessages;
    while (waiting.length > 0) {
      const batch = this.#take(waiting, most);
      const again: Waiting[] = [];
      let failure: GoQueueError | undefined;
      try {
        const results = await this.#publish(topic, batch, isDelayed);
        results.forEach((result, i) => {
          const error = errorOf(result);
          const one = batch[i]!;
          if (!error) one.resolve(reportOf(topic, result, one.messageId));
          else if (this.#mayRepeat(error, one)) again.push(one), (failure = error);
          else one.reject(error);
        });
        most = Math.min(most * 2, this.#options.batchMessages);
      } catch (error) {
        if (batch.length > 1 && error instanceof GoQueueError && mayBeOneOfThem.has(error.code)) {
          waiting.unshift(...batch); // in smaller parts, until the one that is wrong is alone
          most = Math.ceil(batch.length / 2);
          continue;
        }

        batch.forEach((one) => (this.#mayRepeat(error, one) ? again.push(one) : one.reject(error as Error)));
        failure = error as GoQueueError;
      }

      if (again.length > 0) {
        waiting.unshift(...again); // before what came later, so that keys keep their order
        await new Promise((resolve) => setTimeout(resolve, failure?.code === 'NOT_LEADER' ? 20 : 100));
      }
    }

    this.#topics.delete(name);
  }

  #take(waiting: Waiting[], most: number): Waiting[] {
    let count = 0;
    let bytes = 0;
    while (count < Math.min(waiting.length, most) && (count === 0 || bytes + waiting[count]!.size <= this.#options.batchBytes)) bytes += waiting[count++]!.size;
    return waiting.splice(0, count);
  }

  async #publish(topic: string, batch: Waiting[], isDelayed: boolean): Promise<WireResult[]> {
    const messages = batch.map((one) => one.wire);
    const options = { isRepeatable: this.#options.idempotent, timeout: Math.max(1, Math.min(...batch.map((one) => one.until)) - Date.now()) };
    const { results } = isDelayed
      ? await this.#connection.call<{ results: WireResult[] }>('Delayed', 'Publish', { topic, messages }, options)
      : await this.#connection.call<{ results: WireResult[] }>('GoQueue', 'Publish', { topic, messages, acks: this.#options.acks === 'all' ? 'ACKS_ALL' : 'ACKS_LEADER' }, options);
    return results;
  }

  #mayRepeat(error: unknown, one: Waiting): boolean {
    return error instanceof GoQueueError && error.isRetriable && (this.#options.idempotent || !error.isOutcomeUnknown) && Date.now() < one.until;
  }

  #settled(size: number): void {
    this.#bytes -= size;
    while (this.#blocked[0] && (this.#bytes === 0 || this.#bytes + this.#blocked[0].size <= this.#options.bufferBytes)) {
      const next = this.#blocked.shift()!;
      this.#bytes += next.size;
      next.go();
    }

    if (--this.#unsettled === 0) {
      this.#idle.forEach((resolve) => resolve());
      this.#idle = [];
    }
  }
}

/** @internal */
export function reportOf(topic: string, result: WireResult, messageId: string): DeliveryReport {
  const { partition, offset, timestampMs, duplicate } = result;
  return { topic, partition, offset: BigInt(offset), timestamp: new Date(Number(timestampMs)), isDuplicate: duplicate, messageId: messageId || undefined };
}
