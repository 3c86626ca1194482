import { randomUUID } from 'node:crypto';
import type { Connection } from './connection';
import { errorOf } from './errors';
import { GeneratedId } from './generated-id';
import type { LeasedMessage } from './leases';
import { toWire, type OutgoingMessage, type WireResult } from './messages';
import { reportOf, type DeliveryReport } from './producer';

interface Name {
  transactionalId: string;
  producerId: string;
  epoch: number;
}

/** Publishes and acknowledgements that take effect atomically. */
export class Transaction {
  readonly #connection: Connection;
  readonly #name: Name;
  readonly #acked: LeasedMessage[] = [];

  private constructor(connection: Connection, name: Name) {
    this.#connection = connection;
    this.#name = name;
  }

  /** @internal */
  static async begin(connection: Connection, transactionalId: string, timeout: number): Promise<Transaction> {
    const { producerId, epoch } = await connection.call<Name>('Transactions', 'Begin', { transactionalId, timeoutMs: timeout }, { isRepeatable: true });
    return new Transaction(connection, { transactionalId, producerId, epoch });
  }

  /** Publishes messages that become visible to consumers when the transaction commits. */
  async publish(topic: string, messages: OutgoingMessage | readonly OutgoingMessage[]): Promise<DeliveryReport[]> {
    const reports: DeliveryReport[] = [];
    let pending = ([messages].flat() as OutgoingMessage[]).map((message, index) => {
      const wire = toWire(message, randomUUID());
      return { index, wire, id: new GeneratedId(message, wire) };
    });
    do {
      const sent = pending;
      const request = { topic, messages: sent.map((one) => one.wire), transaction: this.#name };
      const onFailure = (error: unknown): void => sent.forEach((one) => one.id.renew(error));
      const { results } = await this.#connection.call<{ results: WireResult[] }>('GoQueue', 'Publish', request, { isRepeatable: true, onFailure });
      pending = sent.filter(({ index, wire, id }, i) => {
        const error = errorOf(results[i]!);
        if (!error) reports[index] = reportOf(topic, results[i]!, wire.messageId);
        else if (!id.renew(error)) throw error;
        return error !== undefined;
      });
    } while (pending.length > 0);
    return reports;
  }

  /** Acknowledges the messages if the transaction commits. Otherwise they are redelivered. */
  async ack(messages: LeasedMessage | readonly LeasedMessage[]): Promise<void> {
    const all = [messages].flat() as LeasedMessage[];
    for (const some of byRequest(all)) {
      const { group, result } = some[0]!;
      some.forEach((one) => one.setInTransaction(true));
      const request = { group, result, receipts: some.map((one) => one.receipt), transaction: this.#name };
      try {
        const { results } = await this.#connection.call<{ results: { error: string; detail: string }[] }>('Groups', 'Ack', request, { isRepeatable: true });
        const error = results.map(errorOf).find((one) => one);
        if (error) throw error;
      } catch (error) {
        some.forEach((one) => one.setInTransaction(false));
        throw error;
      }

      this.#acked.push(...some);
    }
  }

  /** Commits the transaction. The outcome is final once the promise resolves. */
  commit(): Promise<void> {
    return this.#end('Commit');
  }

  abort(): Promise<void> {
    return this.#end('Abort');
  }

  async #end(how: 'Commit' | 'Abort'): Promise<void> {
    let isCommitted = false;
    try {
      await this.#connection.call('Transactions', how, { transaction: this.#name }, { isRepeatable: true });
      isCommitted = how === 'Commit';
    } finally {
      this.#acked.forEach((one) => one.forget(isCommitted));
    }
  }
}

/** A request names one group, and a message with a result needs its own request. */
function byRequest(messages: LeasedMessage[]): Iterable<LeasedMessage[]> {
  const all = new Map<unknown, LeasedMessage[]>();
  for (const one of messages) {
    const key = one.result === undefined ? one.group : one;
    all.set(key, [...(all.get(key) ?? []), one]);
  }

  return all.values();
}
