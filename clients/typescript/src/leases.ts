import type { Connection } from './connection';
import { errorOf, GoQueueError } from './errors';
import { Message } from './messages';

export interface WireLeased {
  topic: string;
  message: ConstructorParameters<typeof Message>[1];
  receipt: string;
  attempt: number;
}

interface SettleResult {
  error: string;
  detail: string;
}

export interface NackOptions {
  /** The redelivery delay in ms. Default: the topic's retry backoff. */
  delay?: number;
  /** Stored with the dead-lettered message. */
  reason?: string;
}

/** A message leased to this consumer. It is redelivered, to this or another consumer, until it is acknowledged. */
export class LeasedMessage extends Message {
  /** Identifies this delivery in direct API calls. */
  readonly receipt: string;
  /** The delivery attempt: 1 for the first delivery to the group. */
  readonly attempt: number;
  /** Aborted when the lease is lost, because the message was held too long or the broker was not reachable in time. */
  readonly signal: AbortSignal;
  readonly #leases: Leases;

  /** @internal */
  constructor(leases: Leases, leased: WireLeased, signal: AbortSignal) {
    super(leased.topic, leased.message);
    this.#leases = leases;
    this.receipt = leased.receipt;
    this.attempt = leased.attempt;
    this.signal = signal;
  }

  /** The consumer group that received the message. */
  get group(): string {
    return this.#leases.group;
  }

  get isSettled(): boolean {
    return !this.#leases.has(this);
  }

  /** Acknowledges the message. Once the promise resolves, it is never redelivered to the group. Acknowledgements are sent in batches. */
  ack(): Promise<void> {
    return this.#leases.ack(this);
  }

  /** Reports a failure. The message is redelivered after a backoff, and dead-lettered after the topic's maximum number of attempts. */
  nack(options: NackOptions = {}): Promise<void> {
    const delayMs = options.delay === undefined ? {} : { delayMs: Math.round(options.delay) };
    return this.#leases.settle(this, 'Nack', { ...delayMs, reason: (options.reason ?? '').slice(0, 1000) });
  }

  /** Reports a permanent failure. The message is dead-lettered immediately. */
  reject(reason = ''): Promise<void> {
    return this.#leases.settle(this, 'Reject', { reason: reason.slice(0, 1000) });
  }

  /** @internal A transaction has settled it, or given it back. */
  forget(): void {
    this.#leases.forget(this);
  }

  /** Releases the message unprocessed. This does not count as a failed attempt. */
  release(): Promise<void> {
    return this.#leases.settle(this, 'SetVisibility', { visibilityMs: 0 });
  }
}

interface Held {
  lost: AbortController;
  until: number;
}

/** What one consumer has leased: renews it, and settles it. */
export class Leases {
  readonly #held = new Map<LeasedMessage, Held>();
  #timer: NodeJS.Timeout | undefined;
  #acks: { message: LeasedMessage; resolve: () => void; reject: (error: Error) => void }[] = [];
  #acking: Promise<void> | undefined;
  #renewing = false;

  constructor(
    readonly connection: Connection,
    readonly group: string,
    public visibility: number,
    readonly renewFor: number,
    readonly onFreed: () => void,
  ) {
    this.setVisibility(visibility);
  }

  /** Applies a changed lease duration to the current leases immediately. */
  setVisibility(visibility: number): void {
    if (this.#timer && visibility === this.visibility) return;
    this.visibility = visibility;
    void this.#renew();
    clearInterval(this.#timer);
    this.#timer = setInterval(() => void this.#renew(), visibility / 3);
    this.#timer.unref();
  }

  get count(): number {
    return this.#held.size;
  }

  get all(): LeasedMessage[] {
    return [...this.#held.keys()];
  }

  has(message: LeasedMessage): boolean {
    return this.#held.has(message);
  }

  add(leased: WireLeased): LeasedMessage {
    const lost = new AbortController();
    const message = new LeasedMessage(this, leased, lost.signal);
    this.#held.set(message, { lost, until: Date.now() + this.renewFor });
    return message;
  }

  ack(message: LeasedMessage): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#acks.push({ message, resolve, reject });
      this.#acking ??= this.#sendAcks();
    });
  }

  async settle(message: LeasedMessage, method: 'Nack' | 'Reject' | 'SetVisibility', fields: object): Promise<void> {
    const [error] = await this.#call(method, [message], fields);
    this.forget(message);
    if (error) throw error;
  }

  /** It is settled, or somebody else's. */
  forget(message: LeasedMessage): void {
    if (this.#held.delete(message)) this.onFreed();
  }

  /** Gives back what nobody works on. */
  async release(messages: readonly LeasedMessage[]): Promise<void> {
    for (let i = 0; i < messages.length; i += 10_000) {
      await this.#call('SetVisibility', messages.slice(i, i + 10_000), { visibilityMs: 0 }).catch(() => undefined); // then their leases run out
    }

    messages.forEach((message) => this.forget(message));
  }

  /** Settles when all acknowledgements are answered. */
  async flush(): Promise<void> {
    while (this.#acking) await this.#acking;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** One request at a time; what comes meanwhile goes with the next. */
  async #sendAcks(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    while (this.#acks.length > 0) {
      const acks = this.#acks.splice(0, 10_000);
      try {
        const errors = await this.#call('Ack', acks.map((one) => one.message), {});
        acks.forEach((one, i) => (errors[i] ? one.reject(errors[i]) : one.resolve()));
      } catch (error) {
        acks.forEach((one) => one.reject(error as Error));
      }

      acks.forEach((one) => this.forget(one.message));
    }

    this.#acking = undefined;
  }

  /** The failure of each message, or undefined. Repeated until the leases would have run out. */
  async #call(method: string, messages: readonly LeasedMessage[], fields: object): Promise<(GoQueueError | undefined)[]> {
    const request = { group: this.group, receipts: messages.map((one) => one.receipt), ...fields };
    try {
      const { results } = await this.connection.call<{ results: SettleResult[] }>('Groups', method, request, { isRepeatable: true, timeout: this.visibility });
      return results.map(errorOf);
    } catch (error) {
      const code = (error as GoQueueError).code;
      if (code === 'LEASE_EXPIRED' || code === 'UNKNOWN_RECEIPT') return messages.map(() => error as GoQueueError); // all for the same reason
      throw error;
    }
  }

  async #renew(): Promise<void> {
    if (this.#renewing) return;
    this.#renewing = true;
    try {
      const now = Date.now();
      for (const [message, held] of this.#held) {
        if (now > held.until + 2 * this.visibility) this.#lose(message, new GoQueueError('LEASE_EXPIRED', 'it was not settled within renewFor'));
      }

      const messages = [...this.#held].filter(([, held]) => held.until > now).map(([message]) => message);
      for (let i = 0; i < messages.length; i += 10_000) {
        const part = messages.slice(i, i + 10_000);
        const errors = await this.#call('SetVisibility', part, { visibilityMs: this.visibility });
        part.forEach((message, at) => errors[at] && this.#lose(message, errors[at]));
      }
    } catch {
      // The next round comes while the leases still hold, and settling says what became of them.
    } finally {
      this.#renewing = false;
    }
  }

  #lose(message: LeasedMessage, why: GoQueueError): void {
    if (this.has(message)) this.connection.warn(`the lease of ${message.topic}/${message.partition}/${message.offset} was lost: ${why.message}`);
    this.#held.get(message)?.lost.abort(why);
    this.forget(message);
  }
}
