import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fresh, readAll, until, useClient } from '../build/fixture.js';

const broker = useClient();

async function queue(partitions = 1) {
  const name = fresh('queue');
  await broker.client.jobs.createQueue(name, { partitions });
  return name;
}

test('the handle of a replaced run says so, and leads to the run that ran', async (t) => {
  const name = await queue();
  const { jobs } = broker.client;
  const message = (value) => ({ messageId: 'sync', value });
  const first = await jobs.enqueue(name, message('1'), { replace: true });
  const second = await jobs.enqueue(name, message('2'), { replace: true, token: 'second' });
  assert.equal((await jobs.enqueue(name, message('2'), { replace: true, token: 'second' })).isDuplicate, true);
  assert.equal((await broker.client.producer().send(name, { ...message('3'), replace: true })).isDuplicate, false);
  await assert.rejects(first.result(0), (error) => error.reason === 'timeout' && error.job.state === 'waiting');

  const ran = [];
  const consumer = broker.client.consumer({ queues: name });
  const running = consumer.run((job) => (ran.push(job.text), job.setResult(job.text)));
  t.after(() => (consumer.stop(), running));
  assert.equal(await first.result(30_000), '3');
  assert.equal(await first.result(0), '3');
  assert.deepEqual(ran, ['3']);

  const { state, replacedBy } = await first.get();
  assert.deepEqual([state, replacedBy, (await first.successor()).runId], ['cancelled', (await second.get()).runId, second.runId]);
  const last = await second.successor();
  assert.deepEqual([(await last.get()).state, await last.successor()], ['finished', undefined]);
});

test('a replacing job debounces a delayed run', async () => {
  const name = await queue();
  const enqueue = (value) => broker.client.jobs.enqueue(name, { messageId: 'sync', value }, { replace: true, delay: 3_600_000 });
  const first = await enqueue('1');
  await enqueue('2');
  assert.equal((await first.get()).state, 'cancelled');
  const { state, message } = await (await first.successor()).get();
  assert.deepEqual([state, message.value.toString()], ['delayed', '2']);
});

test('options that contradict each other are rejected', async () => {
  const name = await queue(2);
  const { client } = broker;
  const message = { messageId: 'sync', value: '' };
  await assert.rejects(client.jobs.enqueue(name, { value: '' }, { replace: true }), /needs a messageId/);
  await assert.rejects(client.jobs.enqueue(name, message, { replace: true, unique: false }), /replace implies unique/);
  await assert.rejects(client.producer().send(name, { ...message, replace: true, unique: false }), /replace implies unique/);
  await assert.rejects(client.schedules.upsert(name, 'hourly', { every: 3_600_000 }, { ...message, replace: true }), { code: 'INVALID_ARGUMENT' });
  for (const option of [{ unique: true }, { replace: true }]) {
    await assert.rejects(client.producer().sendLater(name, { ...message, ...option }, { delay: 1 }, 'key'), { code: 'INVALID_ARGUMENT' });
    await assert.rejects(client.transaction(name, (transaction) => transaction.publish(name, { ...message, ...option })), { code: 'INVALID_ARGUMENT' });
  }
});

test('the id of a schedule reaches its runs', async () => {
  const name = await queue();
  const { schedules } = broker.client;
  for (const [schedule, options] of [['a', { messageId: 'report' }], ['b', { messageId: 'sync', unique: true }], ['c', {}]]) {
    await schedules.upsert(name, schedule, { cron: '0 9 29 2 *' }, { value: '', ...options });
    await schedules.run(name, schedule);
  }

  await until(async () => (await readAll(broker.client, name)).length === 3, 'the runs are published');
  assert.deepEqual((await readAll(broker.client, name)).map((run) => run.messageId?.replace(/:\d+:manual$/, ':DUE')), ['report', 'sync', 'c:DUE']);
});
