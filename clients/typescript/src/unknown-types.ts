import type { Message } from './messages';

export const typeHeader = 'message-type';
export const maxTypeLength = 200;

const maxTypes = 1000;
/** A followed message that has not returned for this long, in ms, was handled by another consumer. */
const takenAfter = 30_000;

/** The consumer has no handler for the message's type. `Consumer.run` leaves the message to other consumers for `unknownTypeTimeout`. */
export class UnknownMessageTypeError extends Error {
  override readonly name = 'UnknownMessageTypeError';
}

interface Sighting {
  position: string;
  firstSeen: number;
  lastSeen: number;
}

/** Follows one message of each unknown type. If that message keeps returning for the whole timeout, no consumer handles the type. */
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
    for (const [type, { lastSeen }] of this.#types) if (now - lastSeen > takenAfter) this.#types.delete(type);

    let sighting = this.#types.get(name);
    if (!sighting) {
      if (this.#types.size >= maxTypes || this.#timeout === 0) return false;
      this.#warn(`no handler for message type ${JSON.stringify(name)}; leaving such messages to other consumers for ${this.#timeout} ms`);
      sighting = { position, firstSeen: now, lastSeen: now };
      this.#types.set(name, sighting);
    }

    if (sighting.position === position || sighting.lastSeen - sighting.firstSeen >= this.#timeout) sighting.lastSeen = now;
    return sighting.lastSeen - sighting.firstSeen < this.#timeout;
  }
}
