import { after, before } from 'node:test';
import { GoQueue, type Message } from '../dist/index';

export const address = process.env.GOQUEUE_GRPC ?? 'localhost:9000';

let names = 0;
/** A name that no other test uses. */
export const fresh = (what: string) => `${what}-${process.pid}-${names++}`;

/** One client for the tests of a file, against the broker that GOQUEUE_GRPC names. */
export function useClient(): { readonly client: GoQueue; topic: (partitions?: number, settings?: object) => Promise<string> } {
  const holder = {
    client: undefined as unknown as GoQueue,
    async topic(partitions = 1, settings = {}) {
      const name = fresh('topic');
      await holder.client.admin.createTopic(name, { partitions, ...settings });
      return name;
    },
  };
  before(() => void (holder.client = new GoQueue(address)));
  after(() => holder.client.close());
  return holder;
}

export async function readAll(client: GoQueue, topic: string, partitions = 1): Promise<Message[]> {
  const all: Message[] = [];
  for (let partition = 0; partition < partitions; partition++) {
    for await (const message of client.read(topic, partition, { stopAtEnd: true })) all.push(message);
  }
  return all;
}

export async function until(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
  const end = Date.now() + 30_000;
  while (!(await condition())) {
    if (Date.now() > end) throw new Error(`never became true: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
