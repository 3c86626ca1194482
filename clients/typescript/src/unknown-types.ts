import type { Message } from './messages';

export const typeHeader = 'message-type';
export const maxTypeLength = 200;

const maxTypes = 1000;
/** How long an observation holds, in ms. A followed message that stays away for longer was handled by another consumer. */
const validFor = 30_000;

/** The consumer has no handler for the message's type. `Consumer.run` leaves the message to other consumers for `unknownTypeTimeout`. */
export class UnknownMessageTypeError extends Error {
  override readonly name = 'UnknownMessageTypeError';
}

interface Sighting {
  /** Undefined after the followed message was dead-lettered. */
  position: string | undefined;
  firstSeen: number;
  lastSeen: number;
  timedOutAt: number;
}

/**
 * Follows one message of each unknown type. If that message keeps returning for the whole timeout, no consumer handles the type.
 * The finding expires, and covers only messages that are older than the timeout, because a newer consumer can start at any time.
 */
export class UnknownTypes {
  readonly #timeout: number;
  readonly #warn: (text: string) => void;
  readonly #types = new Map<string, Sighting>();

  constructor(timeout: number, warn: (text: string) => void) {
    this.#timeout = timeout;
    this.#warn = warn;
  }

  shouldLeave(message: Message): boolean {
    const name = (message.header(typeHeader) ?? '').slice(0, maxTypeLength);
    const position = `${message.topic}/${message.partition}/${message.offset}`;
    const now = performance.now();
    for (const [type, { lastSeen }] of this.#types) if (now - lastSeen > validFor) this.#types.delete(type);

    let sighting = this.#types.get(name);
    if (!sighting) {
      if (this.#types.size >= maxTypes || this.#timeout === 0) return false;
      this.#warn(`no handler for message type ${JSON.stringify(name)}; leaving such messages to other consumers for ${this.#timeout} ms`);
      sighting = { position, firstSeen: now, lastSeen: now, timedOutAt: -Infinity };
      this.#types.set(name, sighting);
    }

    if (sighting.position === undefined) {
      sighting.position = position;
      sighting.firstSeen = now;
    }

    let isOverdue = now - sighting.timedOutAt <= validFor && Date.now() - Number(message.timestamp) >= this.#timeout;
    if (sighting.position === position) {
      sighting.lastSeen = now;
      if (now - sighting.firstSeen >= this.#timeout) {
        sighting.timedOutAt = now;
        isOverdue = true;
      }

      if (isOverdue) sighting.position = undefined;
    }

    return !isOverdue;
  }
}
