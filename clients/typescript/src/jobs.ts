import type { Admin } from './admin';
import type { Connection } from './connection';
import type { DeadLetters, RedriveResult } from './dead-letters';
import { GoQueueError, ignoring, requireComplete, type UnavailablePartition } from './errors';
import { JobHandle } from './job-handle';
import { createQueue, type QueueOptions } from './job-queue';
import { withToken, type OutgoingMessage, type Priority } from './messages';
import { wholeNumber } from './options';
import { Producer } from './producer';
import { ResultWaits } from './result-waits';
import { readable } from './text';
import { abortable } from './time';

/**
 * `finished`: acknowledged; without a job history, also skipped. `skipped`: expired, filtered, purged or deleted. `failed`: failed permanently,
 * and not in the dead-letter queue. `settled`: has ended, but the broker no longer knows how. `unknown`: no job has the position or the id.
 */
export type JobState =
  | 'waiting' | 'running' | 'retrying' | 'delayed' | 'throttled' | 'dead' | 'cancelled' | 'finished' | 'skipped' | 'failed' | 'settled' | 'unknown';

export interface JobPosition {
  partition: number;
  offset: bigint;
}

/** `runId`, or `origin`, the position that a publish returned, selects one job among the jobs with the id. */
export type JobAddress = JobPosition | IdAddress;

export interface IdAddress {
  messageId: string;
  origin?: JobPosition | undefined;
  runId?: string | undefined;
}

/** A message as one shared group sees it. In `JSON.stringify`, offsets become strings, and bytes become text or Base64. */
export interface Job extends JobPosition {
  topic: string;
  state: JobState;
  /** The failed attempts; for a running or finished job, the number of its last attempt. */
  attempts: number;
  maxAttempts: number | undefined;
  /** The cause of the last failure or snooze, or the dead-letter reason. */
  error: string | undefined;
  /** When a retrying or delayed job is due. */
  nextRun: Date | undefined;
  /** Whether the job is a delayed message of the topic, which all groups wait for. */
  scheduled: boolean;
  /** The limit that holds the job back, such as `rate` or `keyConcurrency`. */
  throttledBy: string | undefined;
  /** The name of the consumer that runs the job. */
  consumer: string | undefined;
  /** The time since the delivery in ms. Undefined after a leader failover. */
  runningFor: number | undefined;
  progress: string | undefined;
  /** Whether the job is cancelled and its handler has not stopped yet. */
  cancelling: boolean;
  /** The position of a dead job's copy. */
  deadLetter: JobPosition & { topic: string } | undefined;
  /** Undefined in the result of an action, and if the message no longer exists. */
  message: JobMessage | undefined;
  /** When the job ended. The topic needs a job history. */
  endedAt?: Date | undefined;
  /** The result, parsed as JSON. A result that is not JSON is a string. */
  result?: unknown;
  /** Whether the job has a result, but the caller lacks the consume permission on the group. */
  resultHidden?: boolean;
  /** Identifies one run of a unique job through delays and redrives. The cluster needs format level 5. */
  runId?: string | undefined;
  /** For a run that is cancelled because a newer one has replaced it, the run id of that successor. */
  replacedBy?: string | undefined;
}

export interface EnqueueOptions {
  /** The group whose job the handle follows. Default: the name of the topic. */
  group?: string;
  /** Makes the message's id a duplicate exactly while its job is pending. */
  unique?: boolean;
  /** Replaces the run of the message's id that has not started, or runs after the one in progress. Implies `unique`. */
  replace?: boolean;
  /** Identifies one run of a unique job. The same id and token are a duplicate even after that run has ended. Default: a random token. */
  token?: string | undefined;
  /** The delay in ms. */
  delay?: number;
}

export interface GetJobOptions {
  /** How long to wait for the end of a pending job, in ms, at most 30,000. The call then returns the pending job. */
  wait?: number;
  /** The time limit of the call in ms. Default: `wait` plus the client's `requestTimeout`. */
  timeout?: number;
  signal?: AbortSignal;
  /** @internal */
  isResultWait?: boolean;
}

/** The beginning of a job's message. */
export interface JobMessage {
  timestamp: Date;
  priority: Priority;
  /** At most 1,024 bytes. */
  key: Buffer | null;
  /** At most 4,096 bytes. */
  value: Buffer | null;
  /** The size of the whole value in bytes. */
  valueSize: number;
  messageId: string | undefined;
  type: string | undefined;
  headers: { key: string; value: string }[];
}

export interface JobCounts extends Record<'waiting' | 'running' | 'retrying' | 'delayed' | 'throttled' | 'dead', number> {
  /** Whether the waiting, delayed or throttled count is an estimate, because the broker has not examined every message. */
  isEstimate: boolean;
  /** Whether the dead count is a lower bound. */
  hasMoreDead: boolean;
  /** The jobs that a poll could get now, including due retries. Absent on brokers up to 0.3.0. */
  ready?: number;
  /** The longest time for which a job has been ready, in milliseconds. Absent if no job is ready. */
  oldestReadyAgeMs?: number;
  /** The partitions that are not counted. Absent if there are none. */
  unavailable?: UnavailablePartition[];
}

export interface JobFilter {
  /** Only the jobs with exactly this key. */
  key?: string;
  /** Only the jobs whose error contains this text, ignoring case. */
  error?: string;
  /** Only the jobs with exactly this `message-type` header. The cluster needs format level 6. */
  type?: string;
}

/** At most 1,000 positions, at most 1,000 message ids, or all jobs in a state. `runId` selects one run, and needs exactly one message id. */
export type JobTarget = { positions: JobPosition[] } | { messageIds: string[]; runId?: string | undefined } | ({ state: JobState } & JobFilter);

export interface JobActionOptions {
  /** Reports what would change, and changes nothing. */
  dryRun?: boolean;
  /** Stored with the dead-lettered message, or in the trace of the cancelled one. */
  reason?: string;
}

export interface JobResult {
  /** The job after the action. */
  job: Job;
  /** In a dry run, whether the action would change the job. */
  changed: boolean;
  /** Why the job is unchanged. */
  detail: string | undefined;
  /** The id with which the request named the job. */
  messageId: string | undefined;
}

interface WireJob extends Omit<Job, 'offset' | 'state' | 'deadLetter' | 'message'> {
  offset: string;
  state: string;
  nextRunMs?: string;
  runningMs?: string;
  endedMs?: string;
  result?: string;
  resultHidden: boolean;
  deadLetter: { topic: string; partition: number; offset: string } | null;
  message: WireJobMessage | null;
}

interface WireJobMessage extends Omit<JobMessage, 'timestamp' | 'key' | 'value'>, Partial<Record<'key' | 'keyBase64' | 'value' | 'valueBase64', string>> {
  timestampMs: string;
}

interface WireResults {
  results: (Omit<JobResult, 'job'> & { job: WireJob; error?: string })[];
  nextPageToken?: string;
}

const states = ['waiting', 'running', 'retrying', 'delayed', 'throttled', 'dead'] as const;
const listedStates: readonly JobState[] = [...states, 'finished', 'cancelled'];

/** Enqueues, shows and controls the single jobs of a shared group. An action affects one group and is safe to repeat. */
export class Jobs {
  readonly #connection: Connection;
  readonly #admin: Admin;
  readonly #deadLetters: DeadLetters;
  readonly #producer: Producer;
  /** A connection carries a limited number of calls, so the long polls have their own. */
  readonly #waitConnection: Connection;
  readonly #resultWaits = new ResultWaits();
  readonly #longPolls = new Set<AbortController>();

  /** @internal */
  constructor(connection: Connection, admin: Admin, deadLetters: DeadLetters) {
    this.#connection = connection;
    this.#admin = admin;
    this.#deadLetters = deadLetters;
    this.#producer = new Producer(connection, {});
    this.#waitConnection = connection.sibling();
  }

  /**
   * Creates a topic that keeps unprocessed jobs and a job history, and a shared group with durable leases and 10 attempts over about 3 days.
   * Existing settings stay. Fails with PRECONDITION_FAILED if the topic has no job history or the group does not read the topic.
   */
  createQueue(name: string, options: QueueOptions = {}): Promise<void> {
    return createQueue(this.#connection, this.#admin, name, options);
  }

  /** Publishes a job. Generates an id unless the message has one. */
  async enqueue<T = unknown>(topic: string, message: OutgoingMessage, options: EnqueueOptions = {}): Promise<JobHandle<T>> {
    const { group = topic, replace = message.replace ?? false, unique = message.unique ?? replace, token, delay } = options;
    if (token !== undefined && !unique && !replace) throw new TypeError('a token needs unique: true');
    const job = { ...(unique || replace ? withToken({ ...message, unique, replace }, token) : message), unique: false, replace: false };
    if (!job.messageId) delete job.messageId; // the producer generates it
    const { isDuplicate, partition, offset, messageId } = await (delay === undefined ? this.#producer.send(topic, job) : this.#producer.sendLater(topic, job, { delay }));
    return new JobHandle(this, group, topic, messageId!, isDuplicate, { origin: offset < 0n ? undefined : { partition, offset } });
  }

  /** Returns the handle for a stored id, without a request. A stored `runId` selects one run of a unique job. */
  handle<T = unknown>(topic: string, id: string, { group = topic, runId }: Pick<EnqueueOptions, 'group'> & Pick<Job, 'runId'> = {}): JobHandle<T> {
    return new JobHandle(this, group, topic, id, false, { runId });
  }

  /** Counts a group's jobs by state, in one topic or in all. */
  async count(group: string, topic?: string): Promise<JobCounts> {
    const { counts, unavailable } = await this.#call<{ counts: JobCounts; unavailable: UnavailablePartition[] }>('Count', { group, topic });
    const names = ([...states, 'ready', 'oldestReadyAgeMs'] as const).filter((name) => counts[name] !== undefined);
    return { ...counts, ...Object.fromEntries(names.map((name) => [name, Number(counts[name])])), ...(unavailable.length > 0 ? { unavailable } : {}) };
  }

  /**
   * Yields the jobs in a state from `waiting` to `dead`, by topic, partition and offset. With a job history, also `finished` or `cancelled`, newest first.
   * `newestFirst` puts the newest `dead` jobs first, and needs format level 6.
   * If a partition is unavailable, fails with NOT_LEADER after the jobs of the other partitions.
   */
  async *list(group: string, state: JobState, filter: JobFilter & { topic?: string; newestFirst?: boolean } = {}): AsyncGenerator<Job, void, undefined> {
    const { topic, key, error, type, newestFirst } = filter;
    const request = { group, state: wireState(state), topic, key, error, type, newestFirst, pageSize: 200 };
    const unavailable: UnavailablePartition[] = [];
    let pageToken: string | undefined;
    do {
      const page = await this.#call<{ jobs: WireJob[]; nextPageToken?: string; unavailable: UnavailablePartition[] }>('List', { ...request, pageToken });
      yield* page.jobs.map(jobOf);
      unavailable.push(...page.unavailable);
      pageToken = page.nextPageToken;
    } while (pageToken);
    requireComplete(unavailable);
  }

  /** Returns the job with a position or a message id. Fails with UNKNOWN_JOB. */
  async get(group: string, topic: string, job: JobAddress, options: GetJobOptions = {}): Promise<Job> {
    const waitMs = wholeNumber('wait', options.wait, 30_000);
    const address = 'messageId' in job ? { messageId: job.messageId, origin: job.origin && wirePosition(job.origin), runId: job.runId } : { position: wirePosition(job) };
    const call = new AbortController();
    if (waitMs) this.#longPolls.add(call);
    try {
      const connection = waitMs ? this.#waitConnection : this.#connection;
      const lookUp = (wait: number | undefined) =>
        connection.call<{ job: WireJob }>('Jobs', 'Get', { group, topic, ...address, waitMs: wait }, { ...options, signal: call.signal, isRepeatable: true });
      const response = options.isResultWait ? this.#resultWaits.takeTurn(waitMs ?? 0, lookUp) : lookUp(waitMs);
      return jobOf((await abortable(response, options.signal)).job);
    } finally {
      this.#longPolls.delete(call);
      if (options.signal?.aborted) call.abort();
    }
  }

  /** Makes a delayed, snoozed or retrying job due now, and returns whether it changed. A message published with a delay becomes due for all groups. */
  async runNow(group: string, topic: string, address: JobAddress): Promise<boolean> {
    const job = await this.get(group, topic, address);
    if (job.state === 'delayed' && job.scheduled) {
      const request = { topic, ...wirePosition(job), deliverAtMs: Date.now() };
      const moved = await ignoring('ALREADY_DELIVERED', this.#connection.call('Delayed', 'Move', request, { isRepeatable: true }));
      return moved !== undefined;
    }

    const results = await this.retry(group, topic, { positions: [job] });
    return results.some((result) => result.changed);
  }

  /** Redelivers one dead job to its group. The count is 0 if the job is not dead, or was redriven too often. */
  async redrive(group: string, topic: string, address: JobAddress): Promise<RedriveResult> {
    const found = 'messageId' in address ? await this.get(group, topic, address) : { partition: address.partition, offset: address.offset, deadLetter: undefined };
    if (found.deadLetter) return this.#deadLetters.redriveOne(found.deadLetter);

    // Only the list has an earlier dead run of an id, and on brokers up to 0.3.0 the position of a dead letter.
    const { partition, offset } = found;
    const anyRun = 'messageId' in address && address.runId === undefined && !address.origin ? address.messageId : undefined;
    for await (const job of this.list(group, 'dead', { topic })) {
      const isEarlierRun = anyRun !== undefined && job.message?.messageId === anyRun;
      if (job.deadLetter && (isEarlierRun || (job.partition === partition && job.offset === BigInt(offset)))) return this.#deadLetters.redriveOne(job.deadLetter);
    }

    return { count: 0, skipped: 0 };
  }

  /** Makes retrying and snoozed jobs due now. Their attempt counts stay. */
  retry(group: string, topic: string, jobs: JobTarget, options: Pick<JobActionOptions, 'dryRun'> = {}): Promise<JobResult[]> {
    return this.#apply('Retry', { group, topic, dryRun: options.dryRun }, jobs);
  }

  /** Moves jobs that are not running to the dead-letter topic. */
  deadLetter(group: string, topic: string, jobs: JobTarget, options: JobActionOptions = {}): Promise<JobResult[]> {
    return this.#apply('DeadLetter', { group, topic, dryRun: options.dryRun, reason: options.reason }, jobs);
  }

  /** Cancels jobs. The signal of a running job is aborted at its next lease renewal. */
  cancel(group: string, topic: string, jobs: JobTarget, options: JobActionOptions = {}): Promise<JobResult[]> {
    return this.#apply('Cancel', { group, topic, dryRun: options.dryRun, reason: options.reason }, jobs);
  }

  /** @internal */
  async cancelOne(group: string, topic: string, { messageId, origin, runId }: IdAddress): Promise<JobResult> {
    const results = await this.#apply('Cancel', { group, topic, origin: origin && wirePosition(origin) }, { messageIds: [messageId], runId });
    return results[0]!;
  }

  /** @internal An open long poll would keep the process running. */
  close(): Promise<void> {
    this.#longPolls.forEach((call) => call.abort(new Error('the client is closed')));
    this.#waitConnection.close();
    return this.#producer.close();
  }

  async #apply(method: string, request: object, jobs: JobTarget): Promise<JobResult[]> {
    const all: JobResult[] = [];
    let pageToken: string | undefined;
    do {
      const page = await this.#call<WireResults>(method, { ...request, ...wireTarget(jobs, pageToken) });
      all.push(...page.results.map(({ job, changed, detail, messageId }) => ({ job: jobOf(job), changed, detail, messageId })));
      const failure = page.results.find((result) => result.error);
      if (failure?.error) {
        const changed = all.filter((result) => result.changed).length;
        throw new GoQueueError(failure.error.replace('ERROR_CODE_', ''), `${failure.detail} (${changed} other jobs were changed; it is safe to repeat the action)`);
      }

      pageToken = page.nextPageToken;
    } while (pageToken);
    return all;
  }

  #call<T>(method: string, request: object): Promise<T> {
    return this.#connection.call<T>('Jobs', method, request, { isRepeatable: true });
  }
}

function wireState(state: JobState): string {
  if (!listedStates.includes(state)) throw new TypeError(`state '${state}' is not one of ${listedStates.join(', ')}`);
  return `JOB_STATE_${state.toUpperCase()}`;
}

/** A missing number must not become 0, which is the position of another job. */
function wirePosition({ partition, offset }: JobPosition): object {
  if (!Number.isInteger(partition) || partition < 0 || partition >= 2 ** 31 || !/^\d{1,18}$/.test(String(offset))) {
    throw new TypeError('a position needs a partition and an offset, both whole numbers from 0');
  }

  return { partition, offset: String(offset) };
}

/** The broker rejects a target that names its jobs in more than one way. */
function wireTarget(jobs: JobTarget, pageToken: string | undefined): object {
  return {
    ...('positions' in jobs ? { positions: jobs.positions.map(wirePosition) } : {}),
    ...('messageIds' in jobs ? { messageIds: jobs.messageIds } : {}),
    ...('runId' in jobs ? { runId: jobs.runId } : {}),
    ...('state' in jobs ? { selection: { state: wireState(jobs.state), key: jobs.key, error: jobs.error, type: jobs.type, pageToken } } : {}),
  };
}

function jobOf(wire: WireJob): Job {
  const { topic, partition, attempts, maxAttempts, error, scheduled, throttledBy, consumer, progress, cancelling, deadLetter } = wire;
  const job: Job = {
    topic, partition, attempts, maxAttempts, error, scheduled, throttledBy, consumer, progress, cancelling,
    offset: BigInt(wire.offset),
    state: wire.state.replace('JOB_STATE_', '').replace('UNSPECIFIED', 'unknown').toLowerCase() as JobState,
    nextRun: wire.nextRunMs === undefined ? undefined : new Date(Number(wire.nextRunMs)),
    runningFor: wire.runningMs === undefined ? undefined : Number(wire.runningMs),
    deadLetter: deadLetter ? { ...deadLetter, offset: BigInt(deadLetter.offset) } : undefined,
    message: wire.message ? messageOf(wire.message) : undefined,
    endedAt: wire.endedMs === undefined ? undefined : new Date(Number(wire.endedMs)),
    result: wire.result === undefined ? undefined : resultOf(wire.result),
    resultHidden: wire.resultHidden,
    runId: wire.runId,
    replacedBy: wire.replacedBy,
  };
  // The method is not enumerable, so that a job can be cloned and compared as plain data.
  return Object.defineProperty(job, 'toJSON', { value: () => jsonOf(job) });
}

function resultOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function jsonOf({ message, deadLetter, ...job }: Job): object {
  return {
    ...job,
    offset: String(job.offset),
    deadLetter: deadLetter && { ...deadLetter, offset: String(deadLetter.offset) },
    message: message && { ...message, key: undefined, value: undefined, ...readable('key', message.key), ...readable('value', message.value) },
  };
}

function messageOf(wire: WireJobMessage): JobMessage {
  const bytes = (text?: string, base64?: string) => (base64 !== undefined ? Buffer.from(base64, 'base64') : text !== undefined ? Buffer.from(text) : null);
  const { priority, valueSize, messageId, type, headers } = wire;
  return { timestamp: new Date(Number(wire.timestampMs)), priority, key: bytes(wire.key, wire.keyBase64), value: bytes(wire.value, wire.valueBase64), valueSize, messageId, type, headers };
}
