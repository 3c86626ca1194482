import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { address, fresh, until, useClient } from '../build/fixture.js';
import { Consumer, GoQueue } from '../dist/index.js';

const broker = useClient();

async function queue(jobs = 0) {
  const name = fresh('queue');
  await broker.client.jobs.createQueue(name, { partitions: 1 });
  await broker.client.producer().sendBatch(name, Array.from({ length: jobs }, (_, i) => ({ value: `${i}` })));
  return name;
}

function work(t, options, handler) {
  const consumer = broker.client.consumer(options);
  const running = consumer.run(handler, { onError: () => undefined });
  t.after(() => (consumer.stop(), running));
}

const count = async (names, state) => (await Promise.all(names.map((name) => broker.client.jobs.count(name)))).reduce((sum, counts) => sum + counts[state], 0);

test('busy queues share one slot, and each job ends in its own queue', async (t) => {
  const queues = await Promise.all([queue(), queue(200), queue(3)]);
  const order = [];
  let running = 0;
  let most = 0;
  work(t, { queues, concurrency: 1 }, async (job) => {
    order.push(job.topic);
    most = Math.max(most, ++running);
    await sleep(20);
    running--;
    job.setResult(job.group);
  });
  await until(() => order.filter((topic) => topic === queues[2]).length === 3, 'the short queue is done');
  const late = await broker.client.jobs.enqueue(queues[0], { value: 'late' });
  assert.equal(await late.result(30_000), queues[0]);
  assert.ok(order.length < 100, `${order.length} jobs ran first`);
  assert.equal(most, 1);
});

test('a worker with full slots keeps no other leases, and a stop waits for its handlers', async () => {
  const queues = await Promise.all([queue(5), queue(5), queue()]);
  const stopping = new globalThis.AbortController();
  const finishers = [];
  const running = broker.client.consumer({ queues, concurrency: 2 }).run(() => new Promise((resolve) => finishers.push(resolve)), { signal: stopping.signal });
  await until(() => finishers.length === 2, 'the slots are full');
  await broker.client.jobs.enqueue(queues[2], { value: 'late' });
  await until(async () => (await count(queues, 'waiting')) === 9, 'only the started jobs are leased');
  stopping.abort();
  finishers.forEach((finish) => finish());
  await running;
  assert.deepEqual([finishers.length, await count(queues, 'running'), await count(queues, 'waiting')], [2, 0, 9]);
});

test('a missing queue stops the worker, unless the worker waits for topics', async (t) => {
  const queues = [fresh('missing'), await queue()];
  await assert.rejects(broker.client.consumer({ queues }).run(() => undefined), { code: 'UNKNOWN_TOPIC' });
  const client = new GoQueue({ address, logger: { warn: () => undefined } });
  const running = client.consumer({ queues, waitForTopics: true }).run((job) => job.setResult('done'));
  t.after(() => Promise.all([client.close(), running]));
  assert.equal(await (await client.jobs.enqueue(queues[1], { value: 'a' })).result(30_000), 'done');
});

test('queues exclude a group and topics', () => {
  for (const options of [{ queues: [] }, { queues: [''] }, { queues: 'a', group: 'a' }, { queues: 'a', topics: 'a' }]) assert.throws(() => broker.client.consumer(options), TypeError);
});

test('a consumer logs each warning of its polls once', async () => {
  const texts = ['a', '', 'a', 'b'];
  const logged = [];
  async function call(_, method) {
    await nextTurn();
    if (texts.length === 0) consumer.stop();
    return { messages: [], warning: method === 'Poll' ? texts.shift() : '' };
  }

  const consumer = new Consumer({ call, warn: (text) => logged.push(text) }, { group: 'g', topics: 't' });
  await consumer.run(() => undefined);
  assert.deepEqual(logged, ['a', 'b']);
});

test('a handler knows its id and its last attempt', async (t) => {
  const name = await queue();
  const seen = [];
  work(t, { queues: name }, (job) => (seen.push([job.messageId, job.isLastAttempt]), job.nack({ delay: 0 })));
  const job = await broker.client.jobs.enqueue(name, { value: 'a', maxAttempts: 2 });
  await assert.rejects(job.result(30_000), { reason: 'unsuccessful' });
  assert.deepEqual(seen, [[job.id, false], [job.id, true]]);
});

test('a result that is too large dead-letters the job in its first attempt', async (t) => {
  const name = await queue();
  work(t, { queues: name }, (job) => job.setResult('x'.repeat(5000)));
  const job = await broker.client.jobs.enqueue(name, { value: 'a' });
  await assert.rejects(job.result(30_000), /is dead: .*the result has 5002 bytes/);
  assert.equal((await job.get()).attempts, 1);
});

test('dead jobs are listed newest first, and lists and selections filter by type', async () => {
  const name = await queue();
  const { jobs } = broker.client;
  const ids = async (state, filter) => {
    const all = [];
    for await (const job of jobs.list(name, state, filter)) all.push(job.message.messageId);
    return all;
  };
  for (const [messageId, type] of [['a', 'Mail'], ['b', 'Sms'], ['c', 'Mail']]) await jobs.enqueue(name, { value: '', messageId, headers: { 'message-type': type } });
  assert.deepEqual(await ids('waiting', { type: 'Sms' }), ['b']);
  await jobs.deadLetter(name, name, { state: 'waiting', type: 'Mail' });
  await until(async () => (await ids('dead')).length === 2, 'the mails are dead');
  assert.deepEqual(await ids('dead', { newestFirst: true }), (await ids('dead')).reverse());
  assert.deepEqual(await ids('waiting'), ['b']);
});
