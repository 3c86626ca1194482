import type { LeasedMessage } from './leases';

/** The size of the largest poll. */
const maxAhead = 10_000;
const maxUnknownTypes = 1000;
/** A consumer that needs longer than this for a response, in ms, is limited by its work, so more prefetching would not help. */
const quickRead = 100;
/** A queue that needs more than this number of check intervals to drain is released. */
const maxChecksToDrain = 5;
/** Each message of an unknown type enlarges the next poll by this number of messages. */
const pollGrowth = 8;

/** What to request in a poll. Only a small poll waits; a large one would take a whole burst of slow jobs away from the other workers. */
export interface Demand {
  messages: number;
  waits: boolean;
}

/** The messages that were polled and not yet started. If the consumer is too slow for them, the queue releases them to the group. */
export class PrefetchQueue {
  readonly #release: (messages: LeasedMessage[]) => void;
  readonly #maxAhead: number;
  readonly #sharesSlots: boolean;
  #chains: LeasedMessage[][] = [];
  #timer: NodeJS.Timeout | undefined;
  #ahead = 0;
  #wasFull = false;
  #hasBacklog = false;
  #receivedAt = 0;
  #checkedAt = 0;
  #takenSinceCheck = 0;
  #leftSincePoll = 0;

  /** How often the queue checks that the consumer keeps up, in ms. */
  checkInterval = 1000;

  /** @param sharesSlots Whether another queue can take the free slot during a poll, so that even a single message can wait. */
  constructor(maxInFlight: number, release: (messages: LeasedMessage[]) => void, sharesSlots: boolean) {
    this.#sharesSlots = sharesSlots;
    this.#maxAhead = Math.min(maxInFlight, maxAhead);
    this.#release = release;
  }

  get isEmpty(): boolean {
    return this.#chains.length === 0;
  }

  /** Call this when the queue is empty. */
  demand(freeSlots: number, concurrency: number): Demand {
    const readTime = performance.now() - this.#receivedAt;
    if (this.#wasFull && readTime <= quickRead) this.#ahead = Math.min(Math.max(this.#ahead, freeSlots) * 2, this.#maxAhead);
    else if (this.#hasBacklog && readTime > quickRead) this.#ahead = Math.floor((this.#ahead * quickRead) / readTime);
    this.#wasFull = false;

    const wanted = Math.max(freeSlots, this.#ahead, Math.min(this.#leftSincePoll * pollGrowth, maxUnknownTypes));
    this.#leftSincePoll = 0;
    const waits = wanted <= 2 * concurrency || !this.#hasBacklog;
    return { messages: waits ? Math.min(wanted, 2 * concurrency) : wanted, waits };
  }

  /** @param chains Each holds the messages that must be handled one after another. */
  fill(chains: LeasedMessage[][], asked: number, concurrency: number): void {
    const count = chains.reduce((sum, chain) => sum + chain.length, 0);
    this.#chains = chains.reverse();
    this.#wasFull = count >= asked;
    this.#hasBacklog = count >= Math.min(asked, 2 * concurrency);
    this.#receivedAt = this.#checkedAt = performance.now();
    this.#takenSinceCheck = 0;
    clearInterval(this.#timer);
    if (count > (this.#sharesSlots ? 0 : 1)) this.#timer = setInterval(() => this.#check(), this.checkInterval / 2).unref();
  }

  take(): LeasedMessage[] | undefined {
    this.#check(); // A handler that blocks the event loop also delays the timer.
    this.#takenSinceCheck++;
    return this.#chains.pop();
  }

  /** Counts a message of an unknown type. Such messages return first, and small polls would not get past them between two release windows. */
  countLeft(): void {
    this.#leftSincePoll++;
  }

  releaseAll(): void {
    clearInterval(this.#timer);
    this.#release(this.#chains.splice(0).reverse().flat());
  }

  #check(): void {
    const now = performance.now();
    const checks = (now - this.#checkedAt) / this.checkInterval;
    if (this.#chains.length === 0) clearInterval(this.#timer);
    if (this.#chains.length === 0 || checks < 1) return;

    const takenPerCheck = this.#takenSinceCheck / checks;
    this.#checkedAt = now;
    this.#takenSinceCheck = 0;
    if (this.#chains.length > takenPerCheck * maxChecksToDrain) {
      this.#ahead = Math.min(this.#ahead, Math.floor(takenPerCheck));
      this.#wasFull = false;
      this.releaseAll();
    }
  }
}
