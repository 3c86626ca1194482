import { randomUUID } from 'node:crypto';
import { GoQueueError } from './errors';
import type { OutgoingMessage } from './messages';

/** More rejections than this suggest that no partition can commit, so further retries use the backoff. */
const immediateRetries = 32;

/** Whether a partition rejected a publish because it cannot commit. It has then stored nothing. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof GoQueueError && !error.isOutcomeUnknown && ['NOT_LEADER', 'NOT_ENOUGH_REPLICAS', 'DISK_FULL'].includes(error.code);
}

/**
 * The id of a keyless message determines its partition, so a new id gives a rejected message another partition.
 * A message keeps its id once an attempt may have stored it, because only that partition can recognize the duplicate.
 */
export class GeneratedId {
  readonly #wire: { messageId: string };
  #isMovable: boolean;
  #renewals = 0;

  constructor(message: OutgoingMessage, wire: { messageId: string }, scheduleKey = '') {
    this.#wire = wire;
    this.#isMovable = message.messageId == null && message.key == null && !scheduleKey;
  }

  /** Keeps the id from now on. */
  pin(): void {
    this.#isMovable = false;
  }

  /** Records a failed attempt. Returns whether the retry can reach another partition and needs no backoff. */
  renew(error: unknown): boolean {
    if (!(error instanceof GoQueueError) || error.isOutcomeUnknown) this.pin();
    if (!this.#isMovable || !isUnavailable(error)) return false;
    if (this.#wire.messageId) this.#wire.messageId = randomUUID();
    return ++this.#renewals <= immediateRetries;
  }
}
