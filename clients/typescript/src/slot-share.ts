/** How long a queue keeps its turn after its poll has begun, in ms. An unavailable queue must not stop the others. */
const maxTurnTime = 500;

/** The consumer of one queue. */
export interface ShareHolder {
  running(): number;
  leased(): number;
  wake(): void;
  stop(): void;
}

/** What the queues of one worker have in common. The first share in `line` has the turn. */
export interface SharedSlots {
  readonly holders: ShareHolder[];
  readonly line: Set<SlotShare>;
}

/**
 * One queue's access to the handler slots of a worker with several queues.
 * Busy queues poll in turn without waiting, so each gets free slots and only one prefetches.
 * A queue whose last poll was empty waits for a single message outside the line, so it blocks no slot.
 */
export class SlotShare {
  readonly #slots: SharedSlots;
  #turnTimer: NodeJS.Timeout | undefined;

  /** Whether the next poll must wait for the turn. */
  needsTurn = true;

  constructor(slots: SharedSlots, holder: ShareHolder) {
    this.#slots = slots;
    slots.holders.push(holder);
  }

  /** The running handlers of all queues. */
  get running(): number {
    return this.#slots.holders.reduce((sum, holder) => sum + holder.running(), 0);
  }

  /** The leases of all queues. */
  get leased(): number {
    return this.#slots.holders.reduce((sum, holder) => sum + holder.leased(), 0);
  }

  /** Ends a used turn and joins the line if necessary. Call this when the messages of the last poll have started or were released. */
  mayPoll(hasFreeSlot: boolean): boolean {
    const { line } = this.#slots;
    this.endTurn();
    this.needsTurn ||= !hasFreeSlot;
    if (this.needsTurn) line.add(this);
    return hasFreeSlot && (!this.needsTurn || line.values().next().value === this);
  }

  /** Returns the fields that the poll request must override. */
  beginPoll(): { waitMs: number } | { maxMessages: number } {
    this.needsTurn = false;
    if (!this.#slots.line.has(this)) return { maxMessages: 1 };
    this.#turnTimer = setTimeout(() => this.endTurn(), maxTurnTime).unref();
    return { waitMs: 0 };
  }

  /** Passes the turn on, if this queue has used it. */
  endTurn(): void {
    if (!this.#turnTimer) return;
    clearTimeout(this.#turnTimer);
    this.#turnTimer = undefined;
    this.#slots.line.delete(this);
    this.wakeAll();
  }

  wakeAll(): void {
    this.#slots.holders.forEach((holder) => holder.wake());
  }

  stopAll(): void {
    this.#slots.holders.forEach((holder) => holder.stop());
  }
}
