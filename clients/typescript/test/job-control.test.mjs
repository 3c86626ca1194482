import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fresh, until, useClient } from '../build/fixture.js';
import { JobCancelledError } from '../dist/index.js';

const broker = useClient();

async function list(group, state) {
  const all = [];
  for await (const job of broker.client.jobs.list(group, state)) all.push(job);
  return all;
}

async function working(t, settings, messages, handler) {
  const [topic, group, errors] = [await broker.topic(), fresh('group'), []];
  await broker.client.admin.declareGroup(group, { topics: topic, ...settings });
  await broker.client.producer().sendBatch(topic, messages);
  const consumer = broker.client.consumer({ group, topics: topic, name: 'mailer' });
  const running = consumer.run(handler, { onError: (error) => errors.push(error) });
  t.after(() => (consumer.stop(), running));
  return { topic, group, errors, jobs: broker.client.jobs };
}

test('a retrying job shows its error, and is retried now until its own attempt limit', async (t) => {
  const { topic, group, jobs } = await working(t, { retrySchedule: [7_200_000], maxAttempts: 9, rate: '100/s', burst: 10 }, [{ value: 'a', messageId: 'm', maxAttempts: 2 }], () => {
    throw new Error('no route to host');
  });
  await until(async () => (await jobs.count(group)).retrying === 1, 'the job has failed');
  const [job] = await list(group, 'retrying');
  assert.deepEqual([job.attempts, job.maxAttempts, job.message.value.toString(), job.nextRun > new Date()], [1, 2, 'a', true]);
  assert.match(job.error, /no route to host/);
  assert.equal((await jobs.cancel(group, topic, { state: 'retrying', error: 'ROUTE' }, { dryRun: true }))[0].changed, true);
  assert.equal((await jobs.retry(group, topic, { messageIds: ['m'] }))[0].changed, true);
  await until(async () => (await jobs.count(group)).dead === 1, 'the job is dead');
  await assert.rejects(jobs.get(group, topic, { messageId: 'other' }), { code: 'UNKNOWN_JOB' });
  await assert.rejects(jobs.cancel(group, topic, { positions: [{ partition: 0 }] }), TypeError);
});

test('a snooze uses no attempt', async (t) => {
  const attempts = [];
  const { topic, group, jobs } = await working(t, { maxAttempts: 1 }, [{ value: 'a' }], (message) => attempts.push(message.attempt) === 1 && message.snooze(3_600_000, '429'));
  await until(async () => (await jobs.count(group)).delayed === 1, 'the job is snoozed');
  const [job] = await list(group, 'delayed');
  assert.equal(job.error, '429');
  await jobs.retry(group, topic, { positions: [job] });
  await until(() => attempts.length === 2, 'the job has run again');
  assert.deepEqual(attempts, [1, 1]);
});

test('a cancelled job keeps its key until its handler stops', async (t) => {
  const seen = [];
  let finish;
  const finished = new Promise((resolve) => (finish = resolve));
  t.after(() => finish());
  const { topic, group, jobs, errors } = await working(t, { keyConcurrency: 1, visibility: 8000 }, [{ key: 'k', value: 'a' }, { key: 'k', value: 'b' }], async (message) => {
    seen.push(message.text);
    if (message.text === 'b') return;
    message.reportProgress(`p${'😀'.repeat(300)}`);
    await once(message.signal, 'abort');
    seen.push(message.signal.reason instanceof JobCancelledError && message.isCancelled);
    await finished;
    message.signal.throwIfAborted();
  });
  await until(async () => (await list(group, 'running'))[0]?.progress === `p${'😀'.repeat(127)}`, 'the progress is shown');
  const [cancelled] = await jobs.cancel(group, topic, { state: 'running' });
  await until(() => seen.length === 2, 'the signal is aborted');
  const job = await jobs.get(group, topic, cancelled.job);
  assert.deepEqual([job.state, job.cancelling, job.consumer, seen], ['running', true, 'mailer', ['a', true]]);
  finish();
  await until(() => seen.length === 3, 'the next job of the key has run');
  assert.deepEqual([seen[2], errors], ['b', []]);
});

test('a job that is cancelled while it waits for its key does not start', async (t) => {
  const [topic, group, seen] = [await broker.topic(), fresh('group'), []];
  await broker.client.producer().sendBatch(topic, ['a', 'b', 'c'].map((value) => ({ key: 'k', value, messageId: value })));
  const consumer = broker.client.consumer({ group, topics: topic, keepKeyOrder: true, visibility: 600_000 });
  const running = consumer.run(async (message) => {
    seen.push(message.text);
    if (message.text !== 'a') return;
    await broker.client.jobs.cancel(group, topic, { messageIds: ['b'] });
    await sleep(1100);
  });
  t.after(() => (consumer.stop(), running));
  await until(() => seen.includes('c'), 'the last job has run');
  assert.deepEqual(seen, ['a', 'c']);
});

test('a truncated error does not end with half a character', async (t) => {
  const { group } = await working(t, {}, [{ value: 'a' }], (message) => message.snooze(3_600_000, `e${'😀'.repeat(600)}`));
  await until(async () => (await list(group, 'delayed')).length === 1, 'the job is snoozed');
  assert.equal((await list(group, 'delayed'))[0].error, `e${'😀'.repeat(499)}`);
});

test('a consumer that waits for a missing topic continues with its other topics', async (t) => {
  const [topic, later, seen] = [await broker.topic(), fresh('later'), []];
  const consumer = broker.client.consumer({ group: fresh('group'), topics: [later, topic], waitForTopics: true });
  const running = consumer.run((message) => void seen.push(message.text));
  t.after(() => (consumer.stop(), running));
  await broker.client.producer().send(topic, { value: 'a' });
  await until(() => seen.length === 1, 'the existing topic is consumed');
  await broker.client.admin.createTopicIfNotExists(later, { partitions: 1 });
  await broker.client.producer().send(later, { value: 'b' });
  await until(() => seen.length === 2, 'the new topic is consumed');
});

test('a paused schedule runs on request', async () => {
  const { schedules } = broker.client;
  const topic = await broker.topic();
  await schedules.upsert(topic, 'report', { cron: '0 9 29 2 *' }, { value: 'now' });
  assert.equal((await schedules.pause(topic, 'report')).paused, true);
  await schedules.run(topic, 'report');
  assert.equal((await broker.client.read(topic, 0).next()).value.text, 'now');
  const resumed = await schedules.resume(topic, 'report');
  assert.deepEqual([resumed.paused, resumed.lastRun instanceof Date], [false, true]);
});
