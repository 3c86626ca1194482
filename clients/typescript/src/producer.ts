import { randomUUID } from 'node:crypto';
import type { Connection } from './connection';
import { errorOf, GoQueueError } from './errors';
import { GeneratedId, isUnavailable } from './generated-id';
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
  /** The entry of the request. It contains `message`, or is the same object. */
  wire: object;
  message: { messageId: string; key?: unknown };
  scheduleKey: string;
  id: GeneratedId;
  size: number;
  until: number;
  resolve: (report: DeliveryReport) => void;
  reject: (error: Error) => void;
}

/** Messages that are sent in order, with one request in flight. */
interface Queue {
  topic: string;
  isDelayed: boolean;
  waiting: Waiting[];
}

/** The messages of one unavailable partition. Later messages with the same keys queue after them. */
interface HeldQueue extends Queue {
  keys: Set<string>;
}

/**
 * Publishes messages. Each topic has one request in flight at a time, and messages sent in the meantime go into the next request.
 * This preserves their order, even across retries, and lets batches grow with the load.
 * The messages of an unavailable partition move to a queue of their own, so that they do not delay the other partitions.
 */
export class Producer {
  readonly #connection: Connection;
  readonly #options: Required<ProducerOptions>;
  readonly #topics = new Map<string, Waiting[]>();
  readonly #held = new Map<string, Map<number, HeldQueue>>();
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
    return this.#enqueue(topic, message, (wire) => ({ message: wire, scheduleKey, deliverAtMs: Math.round(at) }), true, scheduleKey);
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

  async #enqueue(topic: string, message: OutgoingMessage, wrap: (wire: object) => object, isDelayed = false, scheduleKey = ''): Promise<DeliveryReport> {
    if (this.#isClosed) throw new Error('the producer is closed');
    const wire = toWire(message, this.#options.idempotent ? randomUUID() : undefined);
    const size = sizeOf(message);
    this.#unsettled++;
    try {
      if (this.#blocked.length > 0 || (this.#bytes > 0 && this.#bytes + size > this.#options.bufferBytes)) await new Promise<void>((go) => this.#blocked.push({ size, go }));
      else this.#bytes += size;
      return await new Promise<DeliveryReport>((resolve, reject) => {
        const name = isDelayed ? `${topic} later` : topic; // no topic has a space in its name
        const id = new GeneratedId(message, wire, scheduleKey);
        const one = { wire: wrap(wire), message: wire, scheduleKey, id, size, until: Date.now() + this.#options.deliveryTimeout, resolve, reject };
        const waiting = this.#heldWith(name, one) ?? this.#topics.get(name);
        if (waiting) {
          waiting.push(one);
        } else {
          const first = [one];
          this.#topics.set(name, first);
          setImmediate(() => void this.#sendAll(name, { topic, isDelayed, waiting: first }, () => this.#topics.delete(name))); // with what is sent in the same moment
        }
      });
    } finally {
      this.#settled(size);
    }
  }

  async #sendAll(name: string, queue: Queue | HeldQueue, end: () => void): Promise<void> {
    const { topic, waiting } = queue;
    let most = this.#options.batchMessages;
    let isReported = false;
    while (waiting.length > 0) {
      const batch = this.#take(waiting, most);
      const again: Waiting[] = [];
      let failure: GoQueueError | undefined;
      const fail = (one: Waiting, error: unknown, partition?: number): void => {
        if (!this.#mayRepeat(error, one)) one.reject(error as Error);
        else if (one.id.renew(error)) again.push(one);
        else if (partition !== undefined) this.#hold(name, queue, partition, one);
        else again.push(one), (failure = error as GoQueueError);
      };
      try {
        const results = await this.#publish(queue, batch);
        const errors = results.map(errorOf);
        const working = new Set('keys' in queue ? [] : results.filter((_, i) => !errors[i]).map((result) => result.partition));
        results.forEach((result, i) => {
          const one = batch[i]!;
          if (!errors[i]) one.resolve(reportOf(topic, result, one.message.messageId));
          else fail(one, errors[i], working.size > 0 && !working.has(result.partition) ? result.partition : undefined);
        });
        most = Math.min(most * 2, this.#options.batchMessages);
      } catch (error) {
        if (batch.length > 1 && error instanceof GoQueueError && mayBeOneOfThem.has(error.code)) {
          waiting.unshift(...batch); // in smaller parts, until the one that is wrong is alone
          most = Math.ceil(batch.length / 2);
          continue;
        }
        batch.forEach((one) => fail(one, error));
      }
      waiting.unshift(...again); // before what came later, so that keys keep their order
      this.#sortHeld(name, queue);
      if (isUnavailable(failure) && !isReported) this.#connection.warn(`retrying Publish after a transient error: ${failure!.message}`);
      isReported = isUnavailable(failure);
      if (failure) await new Promise((resolve) => setTimeout(resolve, failure?.code === 'DISK_FULL' ? 1000 : 100));
    }
    end();
  }

  #hold(name: string, { topic, isDelayed }: Queue, partition: number, one: Waiting): void {
    const queues = this.#held.get(name) ?? new Map<number, HeldQueue>();
    this.#held.set(name, queues);
    const queue = queues.get(partition) ?? { topic, isDelayed, waiting: [], keys: new Set<string>() };
    if (!queues.has(partition)) {
      queues.set(partition, queue);
      const end = (): void => void (queues.delete(partition) && queues.size === 0 && this.#held.delete(name));
      setImmediate(() => void this.#sendAll(name, queue, end));
    }
    queue.waiting.push(one);
    keysOf(one).forEach((key) => queue.keys.add(key));
  }

  /** Returns the held messages that this message must not overtake. */
  #heldWith(name: string, one: Waiting): Waiting[] | undefined {
    const queues = this.#held.get(name);
    if (!queues) return undefined;
    const keys = keysOf(one);
    const queue = [...queues.values()].find((held) => keys.some((key) => held.keys.has(key)));
    keys.forEach((key) => queue?.keys.add(key));
    return queue?.waiting;
  }

  /** Between two requests, a held queue forgets the keys that it has finished, and the main queue hands over the held keys. */
  #sortHeld(name: string, queue: Queue | HeldQueue): void {
    if ('keys' in queue) {
      if (queue.keys.size > 4 * queue.waiting.length) queue.keys = new Set(queue.waiting.flatMap(keysOf));
    } else if (this.#held.has(name)) {
      for (const one of queue.waiting.splice(0)) (this.#heldWith(name, one) ?? queue.waiting).push(one);
    }
  }

  #take(waiting: Waiting[], most: number): Waiting[] {
    let count = 0;
    let bytes = 0;
    while (count < Math.min(waiting.length, most) && (count === 0 || bytes + waiting[count]!.size <= this.#options.batchBytes)) bytes += waiting[count++]!.size;
    return waiting.splice(0, count);
  }

  async #publish({ topic, isDelayed }: Queue, batch: Waiting[]): Promise<WireResult[]> {
    const messages = batch.map((one) => one.wire);
    const options = {
      isRepeatable: this.#options.idempotent,
      timeout: Math.max(1, Math.min(...batch.map((one) => one.until)) - Date.now()),
      isRetriedByCaller: isUnavailable,
      // A failed request of delayed messages can have stored those of other partitions.
      onFailure: (error: unknown): void => {
        if (!(error instanceof GoQueueError) || error.isOutcomeUnknown || (isDelayed && batch.length > 1)) batch.forEach((one) => one.id.pin());
      },
    };
    const { results } = isDelayed
      ? await this.#connection.call<{ results: WireResult[] }>('Delayed', 'Publish', { topic, messages, errorsInResults: true }, options)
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

/** Returns the names under which the message keeps its order. */
function keysOf({ message, scheduleKey }: Waiting): string[] {
  const keys = message.key instanceof Uint8Array ? [`key ${Buffer.from(message.key).toString('latin1')}`] : [];
  return scheduleKey ? [...keys, `schedule ${scheduleKey}`] : keys;
}

/** @internal */
export function reportOf(topic: string, result: WireResult, messageId: string): DeliveryReport {
  const { partition, offset, timestampMs, duplicate } = result;
  return { topic, partition, offset: BigInt(offset), timestamp: new Date(Number(timestampMs)), isDuplicate: duplicate, messageId: messageId || undefined };
}
