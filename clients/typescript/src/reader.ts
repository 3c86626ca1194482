import type { Connection } from './connection';
import { Message } from './messages';

export interface ReadOptions {
  /** The start position: an offset, a time, or the end. Default: the start of the log. */
  from?: bigint | Date | 'latest';
  /** Stops at the end of the log instead of waiting for new messages. */
  stopAtEnd?: boolean;
  signal?: AbortSignal;
}

interface Fetched {
  messages: ConstructorParameters<typeof Message>[1][];
  nextOffset: string;
  highWatermark: string;
  lastEpoch?: number;
  topicId: string;
}

/** Reads the messages of a partition in order, without a group. It takes no leases and does not affect other consumers. */
export async function* readPartition(connection: Connection, topic: string, partition: number, options: ReadOptions): AsyncGenerator<Message, void, undefined> {
  const { from, stopAtEnd = false, signal } = options;
  let position: object = from === undefined ? {} : from === 'latest' ? { offset: -1 } : from instanceof Date ? { fromTimeMs: from.getTime() } : { offset: from.toString() };
  while (!signal?.aborted) {
    const fetched = await connection
      .call<Fetched>('GoQueue', 'Fetch', { topic, partition, ...position, waitMs: stopAtEnd ? 0 : 20_000 }, { isRepeatable: true, signal })
      .catch((error: unknown) => {
        if (signal?.aborted) return undefined;
        throw error;
      });
    if (!fetched) return;
    for (const one of fetched.messages) yield new Message(topic, one);

    // Sent back, the epoch and the topic say when the log is not the one any more that was read so far.
    position = { offset: fetched.nextOffset, topicId: fetched.topicId, ...(fetched.lastEpoch === undefined ? {} : { lastEpoch: fetched.lastEpoch }) };
    if (stopAtEnd && fetched.messages.length === 0 && BigInt(fetched.nextOffset) >= BigInt(fetched.highWatermark)) return;
  }
}
