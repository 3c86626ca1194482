import { randomUUID } from 'node:crypto';
import { wholeNumber } from './options';
import { readable } from './text';

export const idHeader = 'goqueue-message-id';
export const uniqueHeader = 'goqueue-unique';
export const replaceHeader = 'goqueue-replace';
const maxTokenBytes = 255;

export type Bytes = string | Uint8Array;
export type Priority = 'critical' | 'high' | 'normal' | 'low' | 'background';

/** A message to publish. Strings are encoded as UTF-8. */
export interface OutgoingMessage {
  /** Messages with the same key are stored in order. */
  key?: Bytes | null;
  /** Null is a tombstone, which deletes the key in a compacted topic. */
  value: Bytes | null;
  headers?: Record<string, Bytes>;
  priority?: Priority;
  /** Identifies the message's owner. Queues divide deliveries fairly among these keys. */
  fairnessKey?: string;
  /** Deduplicates the message if your application resends it, for example after a crash. If omitted, the producer generates an id, which covers only its own retries. */
  messageId?: string;
  /**
   * Makes `messageId` a duplicate exactly while its job is pending. A schedule needs no id, and skips a run while the previous run is pending.
   * The topic needs a job history.
   */
  unique?: boolean;
  /** Replaces the run of `messageId` that has not started, or runs after the one in progress. Implies `unique`. The cluster needs format level 6. */
  replace?: boolean;
  /** 1 to 1,000 attempts before the message is dead-lettered, instead of the limit of the topic and of each group. */
  maxAttempts?: number;
  /** The timestamp by the producer's clock. Default: the broker's time. */
  timestamp?: Date;
}

interface WireMessage {
  partition: number;
  offset: string;
  timestampMs: string;
  key?: Buffer;
  value?: Buffer;
  headers: { key: string; value: Buffer }[];
  priority: string;
}

export interface WireResult {
  partition: number;
  offset: string;
  timestampMs: string;
  error: string;
  detail: string;
  duplicate: boolean;
}

/** A message as stored by the broker. */
export class Message {
  readonly topic: string;
  readonly partition: number;
  /** A 64-bit offset, without loss of precision. */
  readonly offset: bigint;
  readonly timestamp: Date;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly { key: string; value: Buffer }[];
  readonly priority: Priority;

  constructor(topic: string, message: WireMessage) {
    this.topic = topic;
    this.partition = message.partition;
    this.offset = BigInt(message.offset);
    this.timestamp = new Date(Number(message.timestampMs));
    this.key = message.key ?? null;
    this.value = message.value ?? null;
    this.headers = message.headers;
    const lane = message.priority.replace('PRIORITY_LANE_', '').toLowerCase();
    this.priority = lane === 'unspecified' ? 'normal' : (lane as Priority);
  }

  /** The value as text; empty for a tombstone. */
  get text(): string {
    return this.value?.toString() ?? '';
  }

  get keyText(): string | undefined {
    return this.key?.toString();
  }

  /** The id from the producer, which identifies the job. */
  get messageId(): string | undefined {
    return this.header(idHeader);
  }

  /** The value parsed as JSON. Numbers above 2^53 lose precision, as usual in JavaScript. */
  json<T = unknown>(): T {
    return JSON.parse(this.text) as T;
  }

  /** The value of the last header with this name, as text. */
  header(name: string): string | undefined {
    return this.headers.findLast((one) => one.key === name)?.value.toString();
  }

  /** For `JSON.stringify`. The offset becomes a string, and bytes become text or Base64. */
  toJSON(): Record<string, unknown> {
    const { topic, partition, offset, timestamp, priority, messageId, key, value } = this;
    const headers = this.headers.map((one) => ({ key: one.key, ...readable('value', one.value) }));
    return { topic, partition, offset: String(offset), timestamp, priority, messageId, ...readable('key', key), ...readable('value', value), headers };
  }
}

const priorities = new Set<string>(['critical', 'high', 'normal', 'low', 'background']);

function bytes(data: Bytes): Uint8Array {
  if (typeof data === 'string') return Buffer.from(data);
  if (data instanceof Uint8Array) return data;
  throw new TypeError(`keys, values and headers must be strings or bytes, not ${typeof data}; use JSON.stringify for an object`);
}

/** Converts `unique` and `replace` into their headers. The token tells a retry of this publish from a new job with the same id. */
export function withToken(message: OutgoingMessage, token: string = randomUUID()): OutgoingMessage {
  if (message.replace && message.unique === false) throw new TypeError('replace implies unique, so it cannot have unique: false');
  if (!message.messageId) throw new TypeError('a unique message needs a messageId');
  if (typeof token !== 'string' || !token || Buffer.byteLength(token) > maxTokenBytes) throw new TypeError(`token must be a string of 1 to ${maxTokenBytes} bytes`);
  const run = `${token}:${message.messageId}`;
  return { ...message, unique: false, replace: false, headers: { ...message.headers, [uniqueHeader]: run, ...(message.replace && { [replaceHeader]: run }) } };
}

export function toWire(message: OutgoingMessage, messageId: string | undefined): { messageId: string; [field: string]: unknown } {
  if (message.value === undefined) throw new TypeError('a message needs a value; null is a tombstone');
  if (message.priority !== undefined && !priorities.has(message.priority)) throw new TypeError(`priority '${message.priority}' is not one of ${[...priorities].join(', ')}`);
  if (message.maxAttempts === 0) throw new RangeError('maxAttempts is 0; it must be a whole number from 1 to 1000');
  const { headers } = message.unique || message.replace ? withToken(message) : message;
  return {
    ...(message.key == null ? {} : { key: bytes(message.key) }),
    ...(message.value === null ? {} : { value: bytes(message.value) }),
    headers: Object.entries(headers ?? {}).map(([key, value]) => ({ key, value: bytes(value) })),
    priority: message.priority === undefined || message.priority === 'normal' ? 0 : `PRIORITY_LANE_${message.priority.toUpperCase()}`,
    timestampMs: message.timestamp?.getTime() ?? 0,
    messageId: message.messageId ?? messageId ?? '',
    fairnessKey: message.fairnessKey ?? '',
    maxAttempts: wholeNumber('maxAttempts', message.maxAttempts, 1000),
  };
}

const length = (data: Bytes | null | undefined) => (data == null ? 0 : typeof data === 'string' ? Buffer.byteLength(data) : data.length);

/** About what a message takes on the wire. */
export function sizeOf(message: OutgoingMessage): number {
  const headers = Object.entries(message.headers ?? {}).reduce((sum, [key, value]) => sum + key.length + length(value) + 8, 0);
  return 64 + length(message.key) + length(message.value) + headers;
}
