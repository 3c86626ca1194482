// The TypeScript client's program for tests/acceptance/client-scenarios.
import console from 'node:console';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { GoQueue, jsonType } from '../dist/index.js';

const Job = jsonType();
const client = new GoQueue(process.argv[3]);

async function handle({ name }) {
  console.log(`started ${name}`);
  while (name.startsWith('/') && !existsSync(name)) await sleep(200);
  if (name === 'fail') throw new Error('out of stock');
  console.log(`done ${name}`);
}

if (process.argv[2] === 'work') {
  const consumer = client.consumer({ group: 'workers', topics: 'jobs', concurrency: 4, waitForTopics: true });
  process.once('SIGTERM', () => consumer.stop());
  await consumer.run(Job.handler(handle));
} else {
  await client.admin.createTopicIfNotExists('jobs', { partitions: 1 });
  await client.admin.declareGroup('workers', { topics: 'jobs', maxAttempts: 4, retrySchedule: [10], visibility: 3000 });
  await client.schedules.upsert('jobs', 'tick', { cron: '* * * * * *' }, Job.message({ name: 'tick' }));
  const producer = client.producer();
  for await (const name of createInterface(process.stdin)) {
    const message = Job.message({ name });
    await (name === 'delayed' ? producer.sendLater('jobs', message, { delay: 1000 }) : producer.send('jobs', message));
    console.log(`published ${name}`);
  }
}

await client.close();
