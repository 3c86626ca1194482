// The TypeScript program of tests/acceptance/client-scenarios/test_contract.py, which describes its input and output.
import console from 'node:console';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { GoQueue, jsonType, route } from '../dist/index.js';

const [command, address, json] = process.argv.slice(2);
const { topic, concurrency, handlerTimeout, stopTimeout, unknownTypeTimeout, handlesOrders } = JSON.parse(json);
const Step = jsonType({ name: 'Step' });
const OrderPlaced = jsonType({ name: 'OrderPlaced', dates: ['placedAt'] });
const client = new GoQueue(address);
const failed = new Set();

async function handle({ name, ms, gate, failsOnce, hangs, returns }, { signal }) {
  if (!name) return;
  if (name === 'memory') {
    globalThis.gc();
    console.log(`memory ${process.memoryUsage().heapUsed}`);
  }

  console.log(`started ${name}`);
  signal.addEventListener('abort', () => console.log(`cancelled ${name}`));
  if (hangs) await new Promise(() => undefined);
  if (ms) await sleep(ms);
  while (gate && !existsSync(gate)) {
    await sleep(50);
    if (returns && signal.aborted) return;
    signal.throwIfAborted();
  }

  if (failsOnce && !failed.has(name)) {
    failed.add(name);
    throw new Error('first attempt');
  }

  console.log(`done ${name}`);
}

if (command === 'work') {
  const orders = OrderPlaced.handler(({ orderId, placedAt, total }) => console.log(`order ${orderId} ${placedAt.getTime()} ${total}`));
  const timeouts = { handlerTimeout: handlerTimeout * 1000, stopTimeout: stopTimeout * 1000, unknownTypeTimeout: unknownTypeTimeout * 1000 };
  const handler = route(Step.handler(handle), ...(handlesOrders ? [orders] : []));
  await Promise.all(topic.split(',').map((name) => client.consumer({ group: name, topics: name, concurrency, ...timeouts }).run(handler)));
} else {
  const producer = client.producer();
  const order = { orderId: 7, placedAt: new Date('2030-01-02T03:04:05.678+02:00'), total: 19.99 };
  for await (const name of createInterface(process.stdin)) {
    await producer.send(topic, name === 'order' ? OrderPlaced.message(order, { key: name }) : Step.message({ name }, { key: name }));
    console.log(`published ${name}`);
  }
}

await client.close();
