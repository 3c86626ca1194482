import { randomUUID } from 'node:crypto';
import type { Connection } from './connection';
import { GoQueueError, requireComplete, type UnavailablePartition } from './errors';
import type { JobState } from './jobs';
import { idHeader, toWire, uniqueHeader, type OutgoingMessage } from './messages';
import { wholeNumber } from './options';

/** A cron expression with an IANA time zone (default UTC), or an interval in ms. No message is published before `startAt`. */
export type Recurrence = ({ cron: string; timeZone?: string; every?: never } | { every: number; cron?: never }) & { startAt?: Date };

export interface Schedule {
  topic: string;
  name: string;
  recurrence: Recurrence;
  /** The beginning of 1970 while the schedule is paused. */
  nextRun: Date;
  paused: boolean;
  /** When the schedule last published its message. */
  lastRun?: Date;
  /** The state of the latest run that has ended or is retrying. The topic needs a job history. */
  lastOutcome?: JobState;
}

interface WireSchedule {
  topic: string;
  name: string;
  rule: { everyMs: string; cron: string; timeZone: string; startAtMs: string };
  nextRunMs: string;
  paused: boolean;
  lastRunMs?: string;
  lastOutcome?: JobState;
}

/** Manages recurring schedules. A schedule publishes its message exactly once per occurrence. */
export class Schedules {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Creates or replaces a schedule. Identical arguments change nothing, so an application can call this at startup.
   * With a `messageId`, every run has that id.
   */
  async upsert(topic: string, name: string, recurrence: Recurrence, message: OutgoingMessage): Promise<Schedule> {
    if (message.replace) throw new GoQueueError('INVALID_ARGUMENT', 'the message of a schedule cannot have replace; use unique to skip a run while the previous run is pending');
    const { every, startAt, ...cron } = recurrence;
    const rule = { ...cron, everyMs: wholeNumber('every', every), startAtMs: wholeNumber('startAt', startAt?.getTime()) };
    const headers = { ...message.headers, ...(message.messageId && { [idHeader]: message.messageId }), ...(message.unique && { [uniqueHeader]: 'schedule' }) };
    const request = { topic, name, rule, message: toWire({ ...message, headers, messageId: '', unique: false }, undefined) };
    return scheduleOf((await this.#call<{ schedule: WireSchedule }>('Upsert', request)).schedule);
  }

  /** Fails with UNKNOWN_SCHEDULE if the schedule does not exist. */
  async get(topic: string, name: string): Promise<Schedule> {
    return scheduleOf((await this.#call<{ schedule: WireSchedule }>('Get', { topic, name })).schedule);
  }

  /** Fails with NOT_LEADER while a partition of the topic is unavailable. */
  async list(topic: string): Promise<Schedule[]> {
    const { schedules, unavailable } = await this.listAvailable(topic);
    requireComplete(unavailable);
    return schedules;
  }

  /** Lists the schedules in the available partitions of a topic, and names the other partitions. */
  async listAvailable(topic: string): Promise<{ schedules: Schedule[]; unavailable: UnavailablePartition[] }> {
    const { schedules, unavailable } = await this.#call<{ schedules: WireSchedule[]; unavailable: UnavailablePartition[] }>('List', { topic });
    return { schedules: schedules.map(scheduleOf), unavailable };
  }

  /** Stops a schedule's runs until it is resumed. An upsert keeps the schedule paused. */
  async pause(topic: string, name: string): Promise<Schedule> {
    return scheduleOf((await this.#call<{ schedule: WireSchedule }>('Pause', { topic, name })).schedule);
  }

  /** Continues with the next occurrence. The occurrences during the pause are skipped. */
  async resume(topic: string, name: string): Promise<Schedule> {
    return scheduleOf((await this.#call<{ schedule: WireSchedule }>('Resume', { topic, name })).schedule);
  }

  /** Publishes the schedule's message once, now. The next run stays, and a paused schedule stays paused. */
  async run(topic: string, name: string): Promise<Schedule> {
    return scheduleOf((await this.#call<{ schedule: WireSchedule }>('Run', { topic, name, runId: randomUUID() })).schedule);
  }

  /** Deletes a schedule. It publishes nothing after the promise resolves. */
  async delete(topic: string, name: string): Promise<void> {
    await this.#connection.call('Schedules', 'Delete', { topic, name }, { isRepeatable: false });
  }

  #call<T>(method: string, request: object): Promise<T> {
    return this.#connection.call<T>('Schedules', method, request, { isRepeatable: true });
  }
}

function scheduleOf({ topic, name, rule, nextRunMs, paused, lastRunMs, lastOutcome }: WireSchedule): Schedule {
  const start = rule.startAtMs === '0' ? {} : { startAt: new Date(Number(rule.startAtMs)) };
  const repeat = rule.cron ? { cron: rule.cron, timeZone: rule.timeZone || 'UTC' } : { every: Number(rule.everyMs) };
  const last = lastRunMs === undefined ? {} : { lastRun: new Date(Number(lastRunMs)) };
  return { topic, name, recurrence: { ...repeat, ...start }, nextRun: new Date(Number(nextRunMs)), paused, ...last, ...(lastOutcome && { lastOutcome }) };
}
