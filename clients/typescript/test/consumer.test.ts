import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { GoQueue, type LeasedMessage } from '../dist/index';
import { address, fresh, readAll, useClient } from './fixture';

const on = useClient();
const pause = (time: number) => new Promise((resolve) => setTimeout(resolve, time));

test('consumers of a group share the messages, and no more handlers run than allowed', async () => {
  const topic = await on.topic(3);
  await on.client.producer().sendBatch(topic, Array.from({ length: 500 }, (_, i) => ({ value: `${i}` })));
  const group = fresh('group');
  const seen: string[] = [];
  let running = 0;
  let most = 0;
  const consumers = [1, 2].map(() => on.client.consumer({ group, topics: topic, concurrency: 5 }));
  const runs = consumers.map((one) =>
    one.run(async (message) => {
      most = Math.max(most, ++running);
      await pause(1);
      running--;
      if (seen.push(message.text) === 500) consumers.forEach((consumer) => consumer.stop());
    }),
  );
  await Promise.all(runs);

  assert.equal(new Set(seen).size, 500);
  assert.ok(most <= 10, `${most} handlers at once`);
  const positions = await on.client.admin.describeGroup(group);
  assert.equal(positions.reduce((sum, one) => sum + one.lag, 0n), 0n);
});

test('a message whose handler fails comes again, and then goes to the dead letters', async () => {
  const topic = await on.topic(1, { maxAttempts: 2, retryBackoffMs: 10 });
  await on.client.producer().send(topic, { value: 'broken' });
  const attempts: number[] = [];
  const errors: unknown[] = [];
  const consumer = on.client.consumer({ group: fresh('group'), topics: topic });
  const running = consumer.run(
    (message) => {
      attempts.push(message.attempt);
      throw new Error('no such customer');
    },
    { onError: (error) => errors.push(error) },
  );
  let letters: LeasedMessage | undefined;
  const deadLetters = `${topic}.dlq`;
  while (!(await on.client.admin.listTopics()).some((one) => one.name === deadLetters)) await pause(10);
  for await (const letter of on.client.consumer({ group: fresh('group'), topics: deadLetters })) {
    letters = letter;
    await letter.ack();
    break;
  }
  consumer.stop();
  await running;

  assert.deepEqual([attempts, errors.length, letters?.text], [[1, 2], 2, 'broken']);
  assert.match(letters?.header('goqueue-dlq-reason') ?? '', /no such customer/);
});

test('long work keeps its message', async () => {
  const topic = await on.topic();
  await on.client.producer().send(topic, { value: 'long' });
  const options = { group: fresh('group'), topics: topic, visibility: 1000 };
  let taken = 0;
  const consumers = [1, 2].map(() => on.client.consumer(options));
  await Promise.all(
    consumers.map((one) =>
      one.run(async (message) => {
        taken++;
        await pause(2500);
        assert.ok(!message.signal.aborted);
        await message.ack();
        consumers.forEach((consumer) => consumer.stop());
      }),
    ),
  );
  assert.equal(taken, 1);
});

test('a consumer that stops finishes what it has begun, and gives the rest back at once', async () => {
  const topic = await on.topic();
  await on.client.producer().sendBatch(topic, Array.from({ length: 20 }, (_, i) => ({ value: `${i}` })));
  const group = fresh('group');
  const stop = new AbortController();
  const done: string[] = [];
  const first = on.client.consumer({ group, topics: topic, concurrency: 2 });
  await first.run(
    async (message) => {
      stop.abort();
      await pause(50);
      done.push(message.text);
    },
    { signal: stop.signal },
  );
  const begun = done.length;
  assert.ok(begun >= 1 && begun <= 2, `${begun} were begun`);

  const began = Date.now();
  for await (const message of on.client.consumer({ group, topics: topic })) {
    assert.equal(message.attempt <= 2, true);
    await message.ack();
    if (done.push(message.text) === 20) break;
  }
  assert.equal(new Set(done).size, 20);
  assert.ok(Date.now() - began < 10_000, 'nobody waited for a lease to run out');
});

test('messages settled by hand: acknowledged, given back, rejected, and too late', async () => {
  const topic = await on.topic(1, { retryBackoffMs: 10 });
  await on.client.producer().sendBatch(topic, [{ value: 'reject' }, { value: 'again' }, { value: 'late' }]);
  const seen: string[] = [];
  const consumer = on.client.consumer({ group: fresh('group'), topics: topic, visibility: 1000, renewFor: 0 });
  for await (const message of consumer) {
    seen.push(`${message.text} ${message.attempt}`);
    if (message.text === 'reject') await message.reject('never valid');
    else if (message.text === 'again' && message.attempt === 1) await message.nack({ delay: 1 });
    else if (message.text === 'late' && message.attempt === 1) {
      await pause(1300);
      await assert.rejects(message.ack(), { code: 'LEASE_EXPIRED' });
    } else await message.ack();
    if (seen.includes('again 2') && seen.includes('late 2')) break;
  }
  await consumer.close();
  assert.deepEqual(seen.sort(), ['again 1', 'again 2', 'late 1', 'late 2', 'reject 1']);
});

test('a transaction happens as a whole or not at all', async () => {
  const [orders, bills] = [await on.topic(), await on.topic()];
  await on.client.producer().sendBatch(orders, [{ value: '3 apples' }]);
  const consumer = on.client.consumer({ group: fresh('group'), topics: orders });
  const id = fresh('billing');
  let tries = 0;
  for await (const order of consumer) {
    await on.client.transaction(id, async (transaction) => {
      await transaction.publish(bills, [{ value: `bill for ${order.text}` }]);
      await transaction.ack(order);
      if (++tries === 1) throw new Error('out of paper');
    }).catch((error: Error) => assert.equal(error.message, 'out of paper'));
    if (tries === 2) break;
  }
  await consumer.close();
  assert.deepEqual((await readAll(on.client, bills)).map((bill) => bill.text), ['bill for 3 apples']);
});

test('a broker that refuses for good ends the run', async () => {
  const consumer = on.client.consumer({ group: fresh('group'), topics: fresh('missing') });
  await assert.rejects(consumer.run(() => undefined), { code: 'UNKNOWN_TOPIC' });
});

test('TLS and keys', { skip: !process.env.GOQUEUE_SECURE }, async () => {
  const ca = readFileSync(process.env.GOQUEUE_CA!);
  const apiKey = readFileSync(process.env.GOQUEUE_KEY!, 'utf8').trim();
  const secure = process.env.GOQUEUE_SECURE!;
  const known = new GoQueue({ address: secure, tls: { ca }, apiKey });
  await known.admin.createTopic('secrets');
  await known.producer().send('secrets', { value: 'hello' });
  assert.equal((await readAll(known, 'secrets', 3)).length, 1);
  await known.close();

  const stranger = new GoQueue({ address: secure, tls: { ca } });
  await assert.rejects(stranger.admin.listTopics(), { code: 'UNAUTHENTICATED' });
  await stranger.close();
  const distrustful = new GoQueue({ address: secure, tls: true, requestTimeout: 1000 });
  await assert.rejects(distrustful.admin.listTopics(), { code: 'UNREACHABLE' });
  await distrustful.close();
  assert.notEqual(address, secure);
});

test('a producer key confirms an existing queue and creates none', { skip: !process.env.GOQUEUE_SECURE }, async () => {
  const { GOQUEUE_BIN, GOQUEUE_SECURE, GOQUEUE_CA, GOQUEUE_KEY } = process.env;
  const admin = ['--server', GOQUEUE_SECURE!, '--tls-ca', GOQUEUE_CA!, '--key-file', GOQUEUE_KEY!];
  const cli = (...command: string[]) => execFileSync(`${GOQUEUE_BIN}/goqueue`, [...command, ...admin], { encoding: 'utf8', stdio: 'pipe' });
  cli('job', 'create-queue', 'mails');
  const [apiKey] = /gqk_\S+/.exec(cli('key', 'create', 'shop', '--role', 'producer'))!;
  const producer = new GoQueue({ address: GOQUEUE_SECURE!, tls: { ca: readFileSync(GOQUEUE_CA!) }, apiKey });
  await producer.jobs.createQueue('mails');
  await assert.rejects(producer.jobs.createQueue('mails', { group: 'other' }), { code: 'PERMISSION_DENIED' });
  await assert.rejects(producer.jobs.createQueue('letters'), { code: 'PERMISSION_DENIED' });
  await producer.close();
});
