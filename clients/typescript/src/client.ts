import { Admin } from './admin';
import { Connection } from './connection';
import { Consumer, type ConsumerOptions } from './consumer';
import { DeadLetters } from './dead-letters';
import { Jobs } from './jobs';
import type { Message } from './messages';
import type { ClientOptions } from './options';
import { Producer, type ProducerOptions } from './producer';
import { QueueConsumer, type QueueConsumerOptions } from './queue-consumer';
import { readPartition, type ReadOptions } from './reader';
import { Schedules } from './schedules';
import { Transaction } from './transaction';

/** A client of one cluster. One client per process is enough. It connects on the first call. */
export class GoQueue {
  readonly admin: Admin;
  readonly schedules: Schedules;
  readonly deadLetters: DeadLetters;
  readonly jobs: Jobs;
  readonly #connection: Connection;
  readonly #open: { close(): Promise<void> }[] = [];
  readonly #transactions = new Map<string, Promise<unknown>>();

  /** @param options An address such as `localhost:9000`, a connection string, or an options object. */
  constructor(options: string | ClientOptions) {
    this.#connection = new Connection(typeof options === 'string' ? { address: options } : options);
    this.admin = new Admin(this.#connection);
    this.schedules = new Schedules(this.#connection);
    this.deadLetters = new DeadLetters(this.#connection, this.admin);
    this.jobs = this.#keep(new Jobs(this.#connection, this.admin, this.deadLetters));
  }

  producer(options: ProducerOptions = {}): Producer {
    return this.#keep(new Producer(this.#connection, options));
  }

  /** Creates a worker for one or more job queues. */
  consumer(options: QueueConsumerOptions): QueueConsumer;
  /** Creates a consumer in one group. */
  consumer(options: ConsumerOptions): Consumer;
  consumer(options: ConsumerOptions | QueueConsumerOptions): Consumer | QueueConsumer {
    return this.#keep('queues' in options && options.queues !== undefined ? new QueueConsumer(this.#connection, options) : new Consumer(this.#connection, options as ConsumerOptions));
  }

  /** Reads a partition by offset, without a consumer group. */
  read(topic: string, partition: number, options: ReadOptions = {}): AsyncGenerator<Message, void, undefined> {
    return readPartition(this.#connection, topic, partition, options);
  }

  /**
   * Runs `work` in a transaction. Commits when `work` resolves and aborts when it fails. Transactions with the same id run sequentially.
   * @param transactionalId Stable across restarts and unique per running instance. A transaction that a crashed instance left open is aborted.
   */
  async transaction<T>(transactionalId: string, work: (transaction: Transaction) => Promise<T>, options: { timeout?: number } = {}): Promise<T> {
    const before = this.#transactions.get(transactionalId);
    const own = (async () => {
      await before?.catch(() => undefined);
      const transaction = await Transaction.begin(this.#connection, transactionalId, options.timeout ?? 60_000);
      let result: T;
      try {
        result = await work(transaction);
      } catch (error) {
        await transaction.abort().catch(() => undefined); // then its time runs out
        throw error;
      }

      await transaction.commit();
      return result;
    })();
    this.#transactions.set(transactionalId, own);
    try {
      return await own;
    } finally {
      if (this.#transactions.get(transactionalId) === own) this.#transactions.delete(transactionalId);
    }
  }

  /** Flushes the producers, releases the consumers' leased messages, and closes the connections. */
  async close(): Promise<void> {
    await Promise.all(this.#open.map((one) => one.close()));
    this.#connection.close();
  }

  #keep<T extends { close(): Promise<void> }>(one: T): T {
    this.#open.push(one);
    return one;
  }
}
