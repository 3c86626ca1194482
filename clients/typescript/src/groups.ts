import type { Connection } from './connection';
import { GoQueueError } from './errors';
import { wholeNumber } from './options';

/** A shared group. An omitted setting follows the job queue or the topic. */
export interface GroupDeclaration {
  /** Topic names or patterns. */
  topics: string | string[];
  /** The start position. It applies only to a new group. Default `earliest`. */
  start?: 'earliest' | 'latest' | Date;
  /** Whether later messages of a key wait while an earlier one is in flight. */
  keepKeyOrder?: boolean;
  /** The lease duration in ms. */
  visibility?: number;
  /** The number of failed deliveries before a message is dead-lettered. */
  maxAttempts?: number;
  /** The redelivery delays in ms after the first, second and later failures. */
  retrySchedule?: number[];
  /** The group's own dead-letter topic. Its name ends in `.dlq`. */
  deadLetterTopic?: string;
  /** Whether leases survive a leader failover. */
  durableLeases?: boolean;
  /** A CEL expression over key, headers and priority, such as `headers.region == "de"`, that selects messages. */
  filter?: string;
  /** The limit on deliveries across all consumers, such as `100/s`, `30/m` or `5/10s`. */
  rate?: string;
  /** The limit on leased messages across all consumers. */
  concurrency?: number;
  /** The limit on deliveries for each message key, such as `2/s`. */
  keyRate?: string;
  /** The limit on leased messages for each message key. */
  keyConcurrency?: number;
  /** How many deliveries `rate` saves up while consumers are idle or late. Default: those of 100 ms. */
  burst?: number;
  /** How many deliveries `keyRate` saves up for each key. Default: those of 100 ms. */
  keyBurst?: number;
  /** Whether an omitted `retrySchedule` or `durableLeases` takes the default of a job queue. `createQueue` sets this mark, and omitting it keeps it. */
  jobQueue?: boolean;
  /** Whether the group only watches jobs, so that it never counts for the uniqueness of a job. */
  observer?: boolean;
  /** Whether to keep the omitted settings, such as an operator's rate limit. A setting that the previous merge has named is still reset. */
  merge?: boolean;
}

export interface WireGroup {
  order: string;
  settings: Record<string, unknown> | null;
}

const maxInt32 = 2 ** 31 - 1;

/** Resolves to undefined if the group does not exist, or after a non-retriable error that the caller's next request also reports. */
export async function findGroup(connection: Connection, group: string, signal?: AbortSignal): Promise<WireGroup | undefined> {
  try {
    return await connection.call<WireGroup>('Groups', 'Describe', { group }, { isRepeatable: true, signal });
  } catch (error) {
    if (error instanceof GoQueueError && !error.isRetriable) return undefined;
    throw error;
  }
}

/** Describes the settings that differ; empty if there are none. */
export function settingChanges(before: WireGroup['settings'] | undefined, after: WireGroup['settings']): string {
  const text = (value: unknown): string => String(value || '') || 'none';
  return Object.keys({ ...before, ...after })
    .filter((name) => !name.startsWith('_') && text(before?.[name]) !== text(after?.[name]))
    .map((name) => `${name}: ${text(before?.[name])} -> ${text(after?.[name])}`)
    .join('; ');
}

export function groupDefinition(group: string, declaration: GroupDeclaration): object {
  const { topics, start = 'earliest', keepKeyOrder, visibility, maxAttempts, retrySchedule, deadLetterTopic, durableLeases } = declaration;
  if (!(start instanceof Date) && !['earliest', 'latest'].includes(start)) {
    throw new TypeError(`start is '${start}'; it must be 'earliest', 'latest' or a Date`);
  }

  return {
    group,
    ...(start instanceof Date ? { startTimeMs: wholeNumber('start', start.getTime()) } : { start: `GROUP_START_${start.toUpperCase()}` }),
    order: keepKeyOrder ? 'GROUP_ORDER_KEY' : 'GROUP_ORDER_UNSPECIFIED',
    merge: declaration.merge,
    settings: {
      topics: [topics].flat(),
      visibilityMs: wholeNumber('visibility', visibility, maxInt32),
      maxAttempts: wholeNumber('maxAttempts', maxAttempts, maxInt32),
      retryScheduleMs: retrySchedule?.map((delay) => wholeNumber('retrySchedule', delay, maxInt32)),
      deadLetterTopic,
      durableLeases,
      filter: declaration.filter,
      rate: declaration.rate,
      concurrency: wholeNumber('concurrency', declaration.concurrency, maxInt32),
      keyRate: declaration.keyRate,
      keyConcurrency: wholeNumber('keyConcurrency', declaration.keyConcurrency, maxInt32),
      burst: wholeNumber('burst', declaration.burst, maxInt32),
      keyBurst: wholeNumber('keyBurst', declaration.keyBurst, maxInt32),
      jobQueue: declaration.jobQueue,
      observer: declaration.observer,
    },
  };
}
