import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GoQueue, GoQueueError } from '../dist/index';
import { address, fresh, readAll, until, useClient } from './fixture';
import { startRelay } from './relay';

const on = useClient();

test('what is sent is what is read', async () => {
  const topic = await on.topic();
  const value = Buffer.from([0, 255, 10, 0]);
  const report = await on.client.producer().send(topic, { key: 'ann', value, headers: { lang: 'de', raw: value }, priority: 'high' });
  await on.client.producer().send(topic, { key: 'ann', value: null });

  const [first, tombstone] = await readAll(on.client, topic);
  assert.deepEqual([first?.offset, first?.keyText, first?.value, first?.header('lang'), first?.priority], [report.offset, 'ann', value, 'de', 'high']);
  assert.deepEqual(first?.headers.find((one) => one.key === 'raw')?.value, value);
  assert.equal(tombstone?.value, null);
});

test('a topic can require schemas', async () => {
  const topic = await on.topic(1, { schemaValidation: 'enforce', schemaSubject: 'topic-name' });
  await assert.rejects(on.client.producer().send(topic, { value: 'no schema' }), { code: 'SCHEMA_MISMATCH' });
  await assert.rejects(on.topic(1, { schemaSubject: 'subject:' }), { code: 'INVALID_CONFIGURATION' });
});

test('many messages travel together and keep their order', async () => {
  const topic = await on.topic(3);
  const messages = Array.from({ length: 20_000 }, (_, i) => ({ key: `key-${i % 50}`, value: `${i}` }));
  const reports = await on.client.producer().sendBatch(topic, messages);
  assert.equal(reports.length, messages.length);

  const seen = new Map<string, number>();
  for (const message of await readAll(on.client, topic, 3)) {
    assert.ok(Number(message.text) > (seen.get(message.keyText!) ?? -1), `${message.text} of ${message.keyText} came late`);
    seen.set(message.keyText!, Number(message.text));
  }
  assert.equal(seen.size, 50);
});

test('connections that break lose nothing, and nothing is stored twice', async () => {
  const topic = await on.topic(2);
  const relay = await startRelay(address);
  const client = new GoQueue(relay.address);
  const producer = client.producer({ batchMessages: 50 });
  const sending = Array.from({ length: 3000 }, (_, i) => producer.send(topic, { key: `key-${i % 7}`, value: `${i}` }));
  for (let cuts = 0; cuts < 5; cuts++) {
    await new Promise((resolve) => setTimeout(resolve, 20));
    relay.cut();
  }
  await Promise.all(sending);
  await client.close();
  relay.close();

  const stored = (await readAll(on.client, topic, 2)).map((message) => Number(message.text));
  assert.equal(stored.length, 3000);
  assert.equal(new Set(stored).size, 3000);
});

test('a message that the program sends again is recognised by its id', async () => {
  const topic = await on.topic();
  const producer = on.client.producer();
  const first = await producer.send(topic, { value: 'pay', messageId: 'payment-7' });
  const second = await producer.send(topic, { value: 'pay', messageId: 'payment-7' });
  assert.deepEqual([first.isDuplicate, second.isDuplicate, second.offset], [false, true, first.offset]);
});

test('one message that is refused does not take others with it', async () => {
  const topic = await on.topic(1, {});
  const producer = on.client.producer();
  const sent = await Promise.allSettled([
    producer.send(topic, { value: 'good' }),
    producer.send(topic, { value: 'bad', messageId: 'x'.repeat(300) }),
    producer.send(topic, { value: 'good, too' }),
  ]);
  assert.deepEqual(sent.map((one) => one.status), ['fulfilled', 'rejected', 'fulfilled']);
  assert.deepEqual((await readAll(on.client, topic)).map((message) => message.text), ['good', 'good, too']);
});

test('sends wait when the buffer is full', async () => {
  const topic = await on.topic();
  const producer = on.client.producer({ bufferBytes: 1000 });
  await Promise.all(Array.from({ length: 200 }, () => producer.send(topic, { value: 'x'.repeat(300) })));
  await producer.flush();
  assert.equal((await readAll(on.client, topic)).length, 200);
});

test('a delayed message comes when it is due, unless it is cancelled', async () => {
  const topic = await on.topic();
  const producer = on.client.producer();
  const due = Date.now() + 600;
  await producer.sendLater(topic, { value: 'soon' }, { deliverAt: new Date(due) });
  const late = await producer.sendLater(topic, { value: 'never' }, { delay: 3_600_000 });
  await producer.sendLater(topic, { value: 'never' }, { delay: 3_600_000 }, 'reminder-7');
  await on.client.admin.cancelDelayed(topic, late);
  await on.client.admin.cancelDelayed(topic, { scheduleKey: 'reminder-7' });

  for await (const message of on.client.read(topic, 0)) {
    assert.equal(message.text, 'soon');
    assert.ok(Date.now() >= due);
    break;
  }
  await assert.rejects(on.client.admin.cancelDelayed(topic, { scheduleKey: 'reminder-7' }), { code: 'ALREADY_DELIVERED' });
});

test('errors say what is wrong by a code', async () => {
  const { client } = on;
  await assert.rejects(client.producer().send(fresh('missing'), { value: 'x' }), (error: GoQueueError) => error instanceof GoQueueError && error.code === 'UNKNOWN_TOPIC' && !error.isRetriable);
  await assert.rejects(client.producer().send('orders', { value: { a: 1 } as unknown as string }), TypeError);
  assert.throws(() => new GoQueue('http://localhost:9000'), /host:port/);
  assert.throws(() => client.producer({ batchMessages: 0 }), /batchMessages/);

  const nobody = new GoQueue({ address: '127.0.0.1:1', requestTimeout: 500 });
  await assert.rejects(nobody.admin.listTopics(), { code: 'UNREACHABLE' });
  await nobody.close();
});

test('offsets of 64 bits keep their digits', async () => {
  const topic = await on.topic();
  await assert.rejects(on.client.read(topic, 0, { from: 9007199254740993n }).next(), (error: GoQueueError) => error.code === 'OFFSET_OUT_OF_RANGE' && error.message.includes('9007199254740993'));
});

test('a node that is away does not matter while another one answers', async () => {
  const client = new GoQueue(`127.0.0.1:1,${address}`);
  assert.ok(Array.isArray(await client.admin.listTopics()));
  await client.close();
});

test('closing a client sends what its producers hold', async () => {
  const topic = await on.topic();
  const client = new GoQueue(address);
  const sending = client.producer().send(topic, { value: 'last words' });
  await client.close();
  await sending;
  let count = 0;
  for await (const message of on.client.read(topic, 0, { stopAtEnd: true })) count += message.text === 'last words' ? 1 : 0;
  await until(() => count === 1, 'the message is stored');
});
