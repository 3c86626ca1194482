import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { address, fresh, until, useClient } from '../build/fixture.js';
import { GoQueue, jsonType } from '../dist/index.js';

const broker = useClient();
const Order = jsonType((value) => {
  if (typeof value.id !== 'number') throw new TypeError('id is missing');
  return value;
});

async function deadLetters(topic, count) {
  for (; ; await sleep(20)) {
    const all = [];
    for await (const one of broker.client.deadLetters.peek(topic)) all.push(one);
    if (all.length === count) return all;
  }
}

test('bytes in a typed message are Base64', () => {
  const File = jsonType({ bytes: ['data', 'parts'] });
  const { value } = File.message({ data: Buffer.from([0, 255]), parts: [new Uint8Array([1])] });
  assert.equal(value, '{"data":"AP8=","parts":["AQ=="]}');
  assert.deepEqual(File.decode({ value: Buffer.from(value) }), { data: Buffer.from([0, 255]), parts: [Buffer.from([1])] });
  assert.throws(() => File.decode({ value: Buffer.from('{"data":"not Base64"}') }), /data is not Base64/);
});

test('a schedule is replaced, publishes and is deleted', async () => {
  const { schedules } = broker.client;
  const topic = await broker.topic();
  await schedules.upsert(topic, 'tick', { cron: '0 9 29 2 *', timeZone: 'Europe/Berlin' }, Order.message({ id: 1 }));
  assert.equal((await schedules.get(topic, 'tick')).recurrence.timeZone, 'Europe/Berlin');
  await schedules.upsert(topic, 'tick', { every: 1000 }, Order.message({ id: 2 }));
  assert.deepEqual((await schedules.list(topic)).map((one) => one.recurrence.every), [1000]);
  assert.deepEqual(Order.decode((await broker.client.read(topic, 0).next()).value), { id: 2 });
  await schedules.delete(topic, 'tick');
  await assert.rejects(schedules.get(topic, 'tick'), { code: 'UNKNOWN_SCHEDULE' });
});

test('failed and invalid messages are dead-lettered, redriven and discarded', async () => {
  const { client } = broker;
  const topic = await broker.topic();
  const group = fresh('group');
  await client.producer().send(topic, { value: 'before the start' });
  await client.admin.declareGroup(group, { topics: topic, start: 'latest', maxAttempts: 2, retrySchedule: [10] });
  assert.deepEqual(await client.deadLetters.redrive(topic), { count: 0, skipped: 0 });
  await assert.rejects(client.deadLetters.peek('missing').next(), { code: 'UNKNOWN_TOPIC' });
  await client.producer().sendBatch(topic, [{ value: '{' }, { value: '{}' }, { value: '\ufeff{"id":7}' }]);

  const seen = [];
  const consumer = client.consumer({ group, topics: topic });
  const ship = (order) => {
    if (seen.push(order.id) <= 2) throw new Error('no stock');
  };
  const running = consumer.run(Order.handler(ship), { onError: () => undefined });
  const letters = await deadLetters(topic, 3);
  assert.match(letters.find((one) => one.message.text === '{}').reason, /id is missing/);
  const failed = letters.find((one) => one.reason.includes('no stock'));
  assert.deepEqual([failed.group, failed.attempts], [group, 2]);
  assert.match(failed.reason, /at ship/);

  assert.deepEqual(await client.deadLetters.redrive(topic, { reason: 'no stock' }), { count: 1, skipped: 2 });
  await until(() => seen.length === 3, 'the redelivery');
  await deadLetters(topic, 2);
  assert.equal((await client.deadLetters.discard(topic)).count, 2);
  consumer.stop();
  await running;
});

test('a consumer waits for its topic, uses the declared visibility and reports a hanging handler', async (context) => {
  const log = [];
  const client = new GoQueue({ address, logger: { warn: (line) => log.push(line) } });
  context.after(() => client.close());
  const name = fresh('later');
  await client.admin.declareGroup(name, { topics: `${name}*`, visibility: 1000 });
  const consumer = client.consumer({ group: name, topics: name, waitForTopics: true, renewFor: 0, stopTimeout: 0 });
  const running = consumer.run(() => new Promise(() => undefined));
  await until(() => log.some((line) => line.includes('waiting for its topic')), 'the warning');
  assert.equal((await client.admin.createTopicIfNotExists(name, { partitions: 2 })).partitions, 2);
  assert.equal((await client.admin.createTopicIfNotExists(name, { partitions: 5 })).partitions, 2);
  await client.producer().send(name, { value: 'hangs' });
  await until(() => log.some((line) => line.includes('renewFor')), 'the lost lease');
  consumer.stop();
  await running;
});

test('a filter and a limit select the delivered messages', async () => {
  const { client } = broker;
  const topic = await broker.topic();
  await client.admin.declareGroup(topic, { topics: topic, filter: 'key == "a"', keyRate: '1/h', concurrency: 5 });
  await client.producer().sendBatch(topic, ['b', 'a', 'a'].map((key) => ({ key, value: key })));
  const seen = [];
  const consumer = client.consumer({ group: topic, topics: topic });
  const running = consumer.run((message) => void seen.push(message.text));
  const isThrottled = async () => (await client.admin.describeGroup(topic)).some((one) => one.throttledBy === 'keyRate' && one.lag === 1n);
  await until(isThrottled, 'the throttled key');
  consumer.stop();
  await running;
  assert.deepEqual(seen, ['a']);
});

test('invalid settings are named', async () => {
  const { admin, schedules } = broker.client;
  await assert.rejects(admin.declareGroup('g', { topics: 't', retrySchedule: ['5m'] }), /retrySchedule is 5m/);
  await assert.rejects(admin.declareGroup('g', { topics: 't', start: 'newest' }), /start is 'newest'/);
  await assert.rejects(schedules.upsert('t', 's', { every: 1000, startAt: new Date('x') }, { value: '' }), /startAt/);
});

test('a lease is renewed beyond renewFor while its handler is within handlerTimeout', async () => {
  const { client } = broker;
  const topic = await broker.topic();
  const job = await client.jobs.enqueue(topic, { value: 'long' });
  const consumer = client.consumer({ group: topic, topics: topic, renewFor: 1, handlerTimeout: 600_000 });
  const renewed = until(async () => (await job.get().catch(() => undefined))?.progress === 'renewed', 'a renewal');
  const running = consumer.run((message) => (message.reportProgress('renewed'), renewed));
  await renewed;
  consumer.stop();
  await running;
});
