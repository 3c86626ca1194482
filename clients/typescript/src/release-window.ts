const period = 2000;
const length = 500;

/**
 * The time in which a consumer releases the messages that it cannot process and does not poll, because its own polls would take them back
 * before a busy consumer asks. The windows follow the wall clock and are the same in all GoQueue clients, so that several such consumers
 * do not just pass the messages to each other.
 */
export class ReleaseWindow {
  #startsAt = -period;

  /** Reserves the current or the next window, and returns the time until it starts, in ms. */
  reserve(): number {
    const now = Date.now();
    const phase = now % period;
    this.#startsAt = now - phase + (phase < length ? 0 : period);
    return Math.max(0, this.#startsAt - now);
  }

  /** How long the next poll must wait, in ms. */
  get pollDelay(): number {
    const elapsed = Date.now() - this.#startsAt;
    return elapsed >= 0 && elapsed < length ? length - elapsed : 0;
  }
}
