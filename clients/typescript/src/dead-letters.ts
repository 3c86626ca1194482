import { setTimeout as sleep } from 'node:timers/promises';
import type { Admin, Topic } from './admin';
import type { Connection } from './connection';
import { GoQueueError, ignoring } from './errors';
import type { Message } from './messages';
import { readPartition } from './reader';

export interface DeadLetter {
  /** The message in the dead-letter topic, with its original key, value and headers. */
  message: Message;
  reason: string;
  /** The group in which the message failed. */
  group: string;
  attempts: number;
}

export interface DeadLetterFilter {
  /** A substring of the reason. Case is ignored. */
  reason?: string;
  /** The group in which the message failed. */
  group?: string;
}

export interface RedriveOptions extends DeadLetterFilter {
  /** Delivers the messages to every group, instead of the group in which they failed. */
  allGroups?: boolean;
  /** Publishes the messages to this topic instead of their source topic. */
  to?: string;
  /** The maximum number of messages per second. */
  rate?: number;
}

export interface RedriveResult {
  /** The messages that were redriven or discarded. */
  count: number;
  /** The messages that stay in the dead-letter topic: not selected, redriven too often, or superseded in a compacted topic. */
  skipped: number;
}

type WireJob = Record<'id' | 'state' | 'letters' | 'sent' | 'left' | 'tooOften' | 'superseded' | 'unread', string> & { error?: string };

/** Reads, redrives and discards dead-lettered messages. Each method takes a topic or a dead-letter topic. */
export class DeadLetters {
  readonly #connection: Connection;
  readonly #admin: Admin;

  /** @internal */
  constructor(connection: Connection, admin: Admin) {
    this.#connection = connection;
    this.#admin = admin;
  }

  /**
   * Yields the messages that have not been redriven or discarded, without consuming them.
   * If a partition stays offline, fails with NOT_LEADER after the messages of the other partitions.
   */
  async *peek(topic: string): AsyncGenerator<DeadLetter, void, undefined> {
    const queue = await this.#findQueue(topic);
    if (!queue) return;

    // The group that is named after the dead-letter topic tracks the redrives.
    const positions = await ignoring('UNKNOWN_GROUP', this.#admin.describeGroup(queue.name));
    for (const partition of await this.#admin.listPartitions(queue.name)) {
      const from = positions?.find((one) => one.topic === queue.name && one.partition === partition)?.committed;
      const options = { stopAtEnd: true, ...(from === undefined ? {} : { from }) };
      for await (const message of readPartition(this.#connection, queue.name, partition, options)) {
        if (positions && (await this.#isRedriven(message))) continue;
        const header = (name: string): string => message.header(`goqueue-dlq-${name}`) ?? '';
        yield { message, reason: header('reason'), group: header('group'), attempts: Number(header('attempts')) };
      }
    }
  }

  /** Redelivers messages to the group in which they failed. Fails with REDRIVE_INCOMPLETE if the cluster's job does not finish. */
  redrive(topic: string, { reason, group, allGroups, to, rate }: RedriveOptions = {}): Promise<RedriveResult> {
    return this.#runJob(topic, { reasonPart: reason, givenUpBy: group, allGroups, targetTopic: to, rate });
  }

  /** @internal */
  redriveOne({ topic, partition, offset }: Pick<Message, 'topic' | 'partition' | 'offset'>): Promise<RedriveResult> {
    return this.#runJob(topic, { letters: [{ partition, offset: String(offset) }] });
  }

  /** Permanently discards messages. */
  discard(topic: string, { reason, group }: DeadLetterFilter = {}): Promise<RedriveResult> {
    return this.#runJob(topic, { reasonPart: reason, givenUpBy: group, discard: true });
  }

  /** Resolves to undefined before the first dead letter. A misspelled source topic is still an error. */
  async #findQueue(topic: string): Promise<Topic | undefined> {
    const name = topic.endsWith('.dlq') ? topic : `${topic}.dlq`;
    const queue = await ignoring('UNKNOWN_TOPIC', this.#admin.getTopic(name));
    if (!queue && name !== topic) await this.#admin.getTopic(topic);
    return queue;
  }

  async #isRedriven({ topic, partition, offset }: Message): Promise<boolean> {
    const request = { group: topic, topic, partition, offset: offset.toString() };
    const { state } = await this.#connection.call<{ state: string }>('Groups', 'DescribeMessage', request, { isRepeatable: true });
    return state === 'GROUP_MESSAGE_STATE_DONE';
  }

  async #runJob(topic: string, plan: object): Promise<RedriveResult> {
    const queue = await this.#findQueue(topic);
    if (!queue) return { count: 0, skipped: 0 };

    let job = await this.#call('Plan', { ...plan, topic: queue.name });
    if (job.letters !== '0') job = await this.#call('Start', { id: job.id });
    while (job.letters !== '0' && ['REDRIVE_STATE_PLANNED', 'REDRIVE_STATE_RUNNING'].includes(job.state)) {
      await sleep(100);
      job = await this.#call('Get', { id: job.id });
    }

    const isFinished = job.letters === '0' || job.state === 'REDRIVE_STATE_DONE';
    if (!isFinished || job.unread !== '0') {
      const cause = isFinished ? `${job.unread} offsets were not scanned; run it again` : (job.error ?? job.state);
      throw new GoQueueError('REDRIVE_INCOMPLETE', `job ${job.id} stopped after ${job.sent} messages: ${cause}`);
    }

    return { count: Number(job.sent), skipped: Number(job.left) + Number(job.tooOften) + Number(job.superseded) };
  }

  async #call(method: string, request: object): Promise<WireJob> {
    return (await this.#connection.call<{ redrive: WireJob }>('Redrives', method, request, { isRepeatable: true })).redrive;
  }
}
