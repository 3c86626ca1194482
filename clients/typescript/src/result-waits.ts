/** More lookups would keep the broker from serving other calls. */
const maxLookups = 500;
/** The remaining lookups stay available for short turns. */
const maxLongPolls = 400;
const turnTime = 2000;

/** Bounds the lookups of a client's result waits. Many waits take short turns, in the order of their arrival. */
export class ResultWaits {
  readonly #queue: (() => void)[] = [];
  /** The lookups that are in flight or queued. */
  #count = 0;

  /** Shortens the long poll by its time in the queue, and to one turn if other waits may need it. */
  async takeTurn<T>(wait: number, lookUp: (wait: number) => Promise<T>): Promise<T> {
    const queuedAt = performance.now();
    if (++this.#count > maxLookups) await new Promise<void>((begin) => this.#queue.push(begin));
    try {
      const left = Math.max(0, wait - Math.floor(performance.now() - queuedAt));
      return await lookUp(this.#count > maxLongPolls ? Math.min(left, turnTime) : left);
    } finally {
      this.#count--;
      this.#queue.shift()?.();
    }
  }
}
