import { setTimeout as sleep } from 'node:timers/promises';
import { GoQueueError } from './errors';
import type { IdAddress, Job, JobResult, Jobs, JobState } from './jobs';
import { checkNumbers } from './options';

const pendingStates: readonly JobState[] = ['waiting', 'running', 'retrying', 'delayed', 'throttled'];
const longPoll = 20_000;
/** How long after the end of a long poll its response may arrive, in ms. */
const responseTime = 4000;
const backoff = 100;

/** `JobHandle.result` cannot return a result. */
export class JobResultError extends Error {
  override readonly name = 'JobResultError';

  constructor(
    /** `unsuccessful`: the job has ended in another state than `finished`. `hidden`: the caller may not read the result. */
    readonly reason: 'unsuccessful' | 'hidden' | 'timeout',
    /** Undefined only after a timeout during which the broker never responded. */
    readonly job: Job | undefined,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Follows one job by its id. `T` is the type of the result. */
export class JobHandle<T = unknown> {
  readonly #jobs: Jobs;
  readonly #address: IdAddress;

  /** @internal */
  constructor(
    jobs: Jobs,
    readonly group: string,
    readonly topic: string,
    readonly id: string,
    /** Whether `enqueue` found a job with this id. The handle then follows that job. */
    readonly isDuplicate: boolean,
    run: Omit<IdAddress, 'messageId'> = {},
  ) {
    this.#jobs = jobs;
    this.#address = { ...run, messageId: id };
  }

  /** The run of a unique job that the handle follows. A handle from `enqueue` learns it from its first response. Without it, a handle for a stored id follows the latest run. */
  get runId(): string | undefined {
    return this.#address.runId;
  }

  /** Returns the job's current state. Fails with UNKNOWN_JOB, also after the job's history has expired. */
  async get(): Promise<Job> {
    return this.#remember(await this.#jobs.get(this.group, this.topic, this.#address));
  }

  /** Returns the handle of the run that has replaced this one, if any. That run may have been replaced too. */
  async successor(): Promise<JobHandle<T> | undefined> {
    const { replacedBy } = await this.get();
    return replacedBy ? this.#jobs.handle<T>(this.topic, this.id, { group: this.group, runId: replacedBy }) : undefined;
  }

  /** Cancels the job. A job that has ended stays unchanged. */
  async cancel(): Promise<JobResult> {
    const result = await this.#jobs.cancelOne(this.group, this.topic, this.#address);
    this.#remember(result.job);
    return result;
  }

  /**
   * Waits for the job to finish, also through outages, and returns its result, if any. Fails with JobResultError.
   * For a replaced run, it waits for the successor that runs.
   * @param timeout In ms. Default: no limit. The job continues after a timeout.
   */
  async result(timeout = Infinity, options: { signal?: AbortSignal } = {}): Promise<T | undefined> {
    checkNumbers({ timeout }, { timeout: [0, Infinity] });
    const job = await this.#awaitEnd(timeout, options);
    if (job.state !== 'finished') throw new JobResultError('unsuccessful', job, `job ${this.id} is ${job.state}${job.error ? `: ${job.error}` : ''}`);
    if (job.resultHidden) throw new JobResultError('hidden', job, `reading the result of job ${this.id} needs the consume permission on group ${this.group}`);
    return job.result as T | undefined;
  }

  #remember(job: Job): Job {
    if (this.#address.origin) this.#address.runId ??= job.runId;
    return job;
  }

  async #awaitEnd(timeout: number, options: { signal?: AbortSignal }): Promise<Job> {
    const deadline = performance.now() + timeout;
    let address = this.#address;
    let job: Job | undefined;
    let cause: GoQueueError | undefined;
    let isReplaced: boolean;
    do {
      isReplaced = false;
      const wait = Math.ceil(Math.min(Math.max(deadline - performance.now(), 0), longPoll));
      try {
        job = this.#remember(await this.#jobs.get(this.group, this.topic, address, { ...options, wait, timeout: wait + responseTime, isResultWait: true }));
        isReplaced = Boolean(job.replacedBy);
        if (!isReplaced && !pendingStates.includes(job.state)) return job;
        address = isReplaced ? { messageId: this.id, runId: job.replacedBy } : { ...address, runId: address.runId ?? job.runId };
        cause = undefined;
      } catch (error) {
        if (!(error instanceof GoQueueError && error.isRetriable)) throw error;
        cause = error;
      }

      if (!isReplaced) await sleep(backoff); // An older broker responds without waiting.
    } while (performance.now() < deadline + (isReplaced ? responseTime : 0)); // Even a wait of 0 ms reaches a finished successor.
    throw new JobResultError('timeout', job, `job ${this.id} did not end within ${timeout} ms`, cause && { cause });
  }
}
