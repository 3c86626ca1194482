import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Admin } from '../dist/admin.js';
import { DeadLetters } from '../dist/dead-letters.js';
import { GoQueueError } from '../dist/errors.js';
import { Jobs } from '../dist/jobs.js';
import { Producer } from '../dist/producer.js';
import { Schedules } from '../dist/schedules.js';
import { Transaction } from '../dist/transaction.js';

/** A topic with two partitions. Partition 0 owns the key `a` and half of the ids, and is offline until `isOnline` is set. */
function cluster() {
  const state = { isOnline: false, stored: [], sent: [], before: [] };
  const partitionOf = ({ key, messageId }) => (key ? Number(key.toString() !== 'a') : messageId.charCodeAt(0) % 2);
  const call = async (service, method, request, options) => {
    if (method === 'Begin') return { producerId: '1', epoch: 0 };
    state.before.splice(0).forEach((error) => options.onFailure(error));
    const results = request.messages.map((one) => one.message ?? one).map((message) => {
      const partition = partitionOf(message);
      state.sent.push(message.messageId);
      if (partition === 0 && !state.isOnline) return { partition, error: 'ERROR_CODE_NOT_LEADER', detail: 'offline' };
      return { partition, error: 'ERROR_CODE_UNSPECIFIED', offset: state.stored.push(message) - 1, timestampMs: 0 };
    });
    return { results };
  };
  return { state, connection: { call, warn() {} } };
}

const many = Array.from({ length: 64 }, (_, i) => ({ value: `${i}` }));

test('keyless messages avoid an offline partition, and are stored once under the reported id', async () => {
  for (const send of [
    (connection) => new Producer(connection, { deliveryTimeout: 5000 }).sendBatch('orders', many),
    (connection) => { const producer = new Producer(connection, { deliveryTimeout: 5000 }); return Promise.all(many.map((one) => producer.sendLater('orders', one, { delay: 1 }))); },
    async (connection) => (await Transaction.begin(connection, 'id', 1000)).publish('orders', many),
  ]) {
    const { state, connection } = cluster();
    const reports = await send(connection);
    assert.equal(state.stored.length, many.length);
    assert.deepEqual(reports.map((report) => state.stored.find((one) => one.messageId === report.messageId).value.toString()), many.map((one) => one.value));
  }
});

test('a message keeps its id after an unknown outcome', async () => {
  const { state, connection } = cluster();
  state.before.push(new GoQueueError('OUTCOME_UNKNOWN', ''));
  const producer = new Producer(connection, {});
  const sends = many.map((one) => producer.send('orders', one));
  await Promise.race(sends);
  state.isOnline = true;
  await Promise.all(sends);
  assert.ok(state.sent.length > many.length);
  assert.equal(new Set(state.sent).size, many.length);
});

test('the keys of an offline partition keep their order and do not block other keys', async () => {
  const { state, connection } = cluster();
  const producer = new Producer(connection, { batchMessages: 4, deliveryTimeout: 20_000 });
  const send = (key, value) => producer.send('orders', { key, value: `${value}` });
  const pairs = many.map((_, i) => [send('a', i), send('b', i)]);
  await Promise.all(pairs.map(([, other]) => other));
  state.isOnline = true;
  await Promise.all([...pairs.map(([held]) => held), send('a', many.length)]);
  const values = state.stored.filter((one) => one.key.toString() === 'a').map((one) => Number(one.value.toString()));
  assert.deepEqual(values, [...many.keys(), many.length]);
});

test('a list that lacks a partition says so', async () => {
  const unavailable = [{ topic: 'orders', partition: 2 }];
  const connection = { call: async () => ({ schedules: [], jobs: [], counts: {}, unavailable }), sibling: () => connection };
  const incomplete = { code: 'NOT_LEADER', message: /partition 2 of topic 'orders'/ };
  await assert.rejects(new Schedules(connection).list('orders'), incomplete);
  await assert.rejects(new Jobs(connection).list('workers', 'waiting').next(), incomplete);
  assert.deepEqual(await new Schedules(connection).listAvailable('orders'), { schedules: [], unavailable });
  assert.deepEqual((await new Jobs(connection).count('workers')).unavailable, unavailable);
});

test('a group description names an offline partition, and a peek reads the other partitions first', async () => {
  const position = { topic: 'orders.dlq', end: '0', lag: '0' };
  const call = async (service, method, { partition, offset }) => {
    if (method === 'GetTopic') return { topic: { version: '1', name: 'orders.dlq', partitions: [{ index: 0, leader: '' }, { index: 1, leader: 'n1' }] } };
    if (method === 'Describe') return { partitions: [{ ...position, partition: 0, error: 'offline' }, { ...position, partition: 1 }] };
    if (method === 'DescribeMessage') return { state: 'GROUP_MESSAGE_STATE_READY' };
    if (partition === 0) throw new GoQueueError('NOT_LEADER', 'offline');
    return { messages: offset ? [] : [{ partition, offset: '0', timestampMs: '0', headers: [], priority: 'PRIORITY_LANE_NORMAL' }], nextOffset: '1', highWatermark: '1' };
  };
  const admin = new Admin({ call });
  assert.deepEqual((await admin.describeGroup('orders.dlq')).map((one) => one.error), ['offline', undefined]);

  const letters = new DeadLetters({ call }, admin).peek('orders');
  assert.equal((await letters.next()).value.message.partition, 1);
  await assert.rejects(letters.next(), { code: 'NOT_LEADER' });
});
