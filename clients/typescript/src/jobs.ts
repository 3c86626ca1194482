import type { Connection } from './connection';
import { GoQueueError } from './errors';
import type { Priority } from './messages';

/**
 * `finished`: acknowledged or skipped. `failed`: failed permanently, and not in the dead-letter queue. `settled`: has ended, but the broker no
 * longer knows how. `unknown`: no job has the position or the id.
 */
export type JobState = 'waiting' | 'running' | 'retrying' | 'delayed' | 'throttled' | 'dead' | 'cancelled' | 'finished' | 'failed' | 'settled' | 'unknown';

export interface JobPosition {
  partition: number;
  offset: bigint;
}

/** A message as one shared group sees it. */
export interface Job extends JobPosition {
  topic: string;
  state: JobState;
  /** The failed attempts; for a running job, the number of the current attempt. */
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
}

export interface JobFilter {
  /** Only the jobs with exactly this key. */
  key?: string;
  /** Only the jobs whose error contains this text, ignoring case. */
  error?: string;
}

/** At most 1,000 positions, at most 1,000 message ids within the deduplication window, or all jobs in a state. */
export type JobTarget = { positions: JobPosition[] } | { messageIds: string[] } | ({ state: JobState } & JobFilter);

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

/** Shows and controls the single jobs of a shared group. An action affects one group and is safe to repeat. */
export class Jobs {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Counts a group's jobs by state, in one topic or in all. */
  async count(group: string, topic?: string): Promise<JobCounts> {
    const { counts } = await this.#call<{ counts: JobCounts }>('Count', { group, topic });
    return { ...counts, ...Object.fromEntries(states.map((state) => [state, Number(counts[state])])) };
  }

  /** Yields the jobs in a state from `waiting` to `dead`, by topic, partition and offset. */
  async *list(group: string, state: JobState, filter: JobFilter & { topic?: string } = {}): AsyncGenerator<Job, void, undefined> {
    const request = { group, state: wireState(state), topic: filter.topic, key: filter.key, error: filter.error, pageSize: 200 };
    let pageToken: string | undefined;
    do {
      const page = await this.#call<{ jobs: WireJob[]; nextPageToken?: string }>('List', { ...request, pageToken });
      yield* page.jobs.map(jobOf);
      pageToken = page.nextPageToken;
    } while (pageToken);
  }

  /** Returns the job with a position or a message id. Fails with UNKNOWN_JOB. */
  async get(group: string, topic: string, job: JobPosition | { messageId: string }): Promise<Job> {
    const address = 'messageId' in job ? { messageId: job.messageId } : { position: wirePosition(job) };
    return jobOf((await this.#call<{ job: WireJob }>('Get', { group, topic, ...address })).job);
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
  if (!(states as readonly string[]).includes(state)) throw new TypeError(`state '${state}' is not one of ${states.join(', ')}`);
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
    ...('state' in jobs ? { selection: { state: wireState(jobs.state), key: jobs.key, error: jobs.error, pageToken } } : {}),
  };
}

function jobOf(wire: WireJob): Job {
  const { topic, partition, attempts, maxAttempts, error, scheduled, throttledBy, consumer, progress, cancelling, deadLetter } = wire;
  return {
    topic, partition, attempts, maxAttempts, error, scheduled, throttledBy, consumer, progress, cancelling,
    offset: BigInt(wire.offset),
    state: wire.state.replace('JOB_STATE_', '').replace('UNSPECIFIED', 'unknown').toLowerCase() as JobState,
    nextRun: wire.nextRunMs === undefined ? undefined : new Date(Number(wire.nextRunMs)),
    runningFor: wire.runningMs === undefined ? undefined : Number(wire.runningMs),
    deadLetter: deadLetter ? { ...deadLetter, offset: BigInt(deadLetter.offset) } : undefined,
    message: wire.message ? messageOf(wire.message) : undefined,
  };
}

function messageOf(wire: WireJobMessage): JobMessage {
  const bytes = (text?: string, base64?: string) => (base64 !== undefined ? Buffer.from(base64, 'base64') : text !== undefined ? Buffer.from(text) : null);
  const { priority, valueSize, messageId, type, headers } = wire;
  return { timestamp: new Date(Number(wire.timestampMs)), priority, key: bytes(wire.key, wire.keyBase64), value: bytes(wire.value, wire.valueBase64), valueSize, messageId, type, headers };
}
