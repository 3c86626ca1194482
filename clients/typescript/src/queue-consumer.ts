import type { Connection } from './connection';
import { Consumer, type ConsumerOptions, type Handler, type RunOptions } from './consumer';
import type { SharedSlots } from './slot-share';

export interface QueueConsumerOptions extends Omit<ConsumerOptions, 'group' | 'topics'> {
  /** The job queues. Each is polled under the group of the same name. They share `concurrency` and `maxInFlight`, and their order is no priority. */
  queues: string | readonly string[];
}

/** Runs the jobs of one or more job queues with shared concurrency. */
export class QueueConsumer {
  readonly #consumers: Consumer[];

  /** @internal */
  constructor(connection: Connection, { queues, ...options }: QueueConsumerOptions) {
    const names = [...new Set([queues].flat())];
    const { group, topics }: Partial<ConsumerOptions> = options;
    if (names.length === 0 || group !== undefined || topics !== undefined) throw new TypeError('a consumer needs either queues, or a group and topics');
    const slots: SharedSlots | undefined = names.length > 1 ? { holders: [], line: new Set() } : undefined;
    this.#consumers = names.map((name) => new Consumer(connection, { ...options, group: name, topics: name }, slots));
  }

  /** Like `Consumer.run`. `message.topic` names a job's queue. A non-retriable broker error in one queue stops all of them. */
  async run(handler: Handler, options: RunOptions = {}): Promise<void> {
    const stop = () => this.stop();
    const { signal, ...rest } = options; // A listener for each queue would exceed the signal's listener limit.
    signal?.addEventListener('abort', stop, { once: true });
    if (signal?.aborted) stop();
    const runs = this.#consumers.map((consumer) => consumer.run(handler, rest));
    await Promise.allSettled(runs);
    signal?.removeEventListener('abort', stop);
    await Promise.all(runs);
  }

  /** Stops receiving new jobs. */
  stop(): void {
    this.#consumers.forEach((consumer) => consumer.stop());
  }

  /** Like `Consumer.close`. */
  async close(): Promise<void> {
    await Promise.all(this.#consumers.map((consumer) => consumer.close()));
  }
}
