import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { address, fresh, until, useClient } from '../build/fixture.js';
import { GoQueue, GoQueueError, JobHandle } from '../dist/index.js';

const broker = useClient();
const plain = (value) => JSON.parse(JSON.stringify(value));

async function queue() {
  const name = fresh('queue');
  await broker.client.jobs.createQueue(name, { partitions: 1 });
  return { name, ...broker.client };
}

function work(t, name, handler) {
  const errors = [];
  const consumer = broker.client.consumer({ group: name, topics: name });
  const running = consumer.run(handler, { onError: (error) => errors.push(error) });
  t.after(() => (consumer.stop(), running));
  return errors;
}

async function retrying(job) {
  await until(async () => (await job.get()).state === 'retrying', 'the attempt has failed');
  return job.get();
}

test('createQueue is idempotent, keeps later settings, and rejects a different topic or group', async () => {
  const { jobs, admin } = broker.client;
  const name = fresh('queue');
  await Promise.all([1, 2, 3].map(() => jobs.createQueue(name)));
  const job = await jobs.enqueue(name, { value: 'a' });
  assert.equal((await job.get()).maxAttempts, 10);
  await admin.declareGroup(name, { topics: `*${name}`, maxAttempts: 3 });
  await jobs.createQueue(name);
  assert.equal((await job.get()).maxAttempts, 3);
  await admin.declareGroup(name, { topics: name, merge: true });
  assert.equal((await job.get()).maxAttempts, 3);
  await admin.declareGroup(name, { topics: name });
  assert.equal((await job.get()).maxAttempts, 10);
  await assert.rejects(jobs.createQueue(await broker.topic()), /set its jobHistoryMs/);
  await assert.rejects(jobs.createQueue(fresh('other'), { group: name }), /add the topic/);
  await assert.rejects(jobs.createQueue(name, { history: 0 }), RangeError);
});

test('createQueue declares a group that a worker has created first', async (t) => {
  const { jobs, admin } = broker.client;
  const name = await broker.topic(1, { jobHistoryMs: 600_000, keepUnsettled: true });
  work(t, name, () => undefined);
  await until(async () => (await admin.listGroups()).includes(name), 'the group exists');
  await jobs.createQueue(name);
  const job = await jobs.enqueue(name, { value: 'a' }, { delay: 600_000 });
  assert.equal((await job.get()).maxAttempts, 10);
});

test('each kind of acknowledgement stores the result, and a return value is ignored', async (t) => {
  const { name, jobs } = await queue();
  const errors = work(t, name, async (message) => {
    assert.throws(() => message.setResult('é'.repeat(2048)), /4098 bytes/);
    if (message.text === 'returned') return 'secret';
    message.setResult(message.text);
    if (message.text === 'manual') await message.ack();
    if (message.text === 'transaction') await broker.client.transaction(name, (transaction) => transaction.ack(message));
    if (message.isSettled) assert.throws(() => message.setResult(1), /already settled/);
  });
  const values = ['7', 'manual', 'transaction', 'é'.repeat(2047)];
  const handles = await Promise.all([...values, 'returned'].map((value) => jobs.enqueue(name, { value })));
  assert.deepEqual(await Promise.all(handles.map((job) => job.result())), [...values, undefined]);
  assert.ok((await jobs.list(name, 'finished').next()).value.endedAt instanceof Date);
  assert.deepEqual(errors, []);
});

test('a rejected result fails the attempt, and holds back the next message of its key', async (t) => {
  const { jobs, admin } = broker.client;
  const [name, seen] = [await broker.topic(), []];
  await admin.declareGroup(name, { topics: name, retrySchedule: [600_000], keepKeyOrder: true });
  const [job] = await Promise.all(['a', 'b'].map((value) => jobs.enqueue(name, { key: 'k', value })));
  const errors = work(t, name, (message) => message.setResult(seen.push(message.text)));
  assert.match((await retrying(job)).error, /rejected the result.*history/i);
  await until(() => errors[0]?.code === 'INVALID_ARGUMENT', 'the error is reported');
  assert.deepEqual(seen, ['a']);
});

test('a unique id is a duplicate until its job ends', async (t) => {
  const { name, jobs } = await queue();
  const enqueue = () => jobs.enqueue(name, { value: 'a', messageId: 'u' }, { unique: true, delay: 600_000 });
  const job = await enqueue();
  assert.deepEqual([job.isDuplicate, (await enqueue()).isDuplicate], [false, true]);
  await assert.rejects(job.result(50), (error) => error.reason === 'timeout' && error.job.state === 'delayed');
  assert.equal((await job.cancel()).changed, true);
  await assert.rejects(job.result(), (error) => error.reason === 'unsuccessful' && error.job.state === 'cancelled');
  const next = await enqueue();
  assert.deepEqual([next.isDuplicate, (await job.cancel()).changed, (await job.get()).state], [false, false, 'cancelled']);
  work(t, name, (message) => message.setResult(null));
  assert.equal(await jobs.runNow(name, name, { messageId: 'u' }), true);
  assert.equal(await next.result(), null);
  assert.equal(await jobs.runNow(name, name, { messageId: 'u' }), false);
  await assert.rejects(jobs.enqueue(name, { value: 'a' }, { unique: true }), TypeError);
  await assert.rejects(jobs.handle(name, 'other').result(), { code: 'UNKNOWN_JOB' });
});

test('one dead job is redriven, also a second time', async (t) => {
  const { name, jobs } = await queue();
  let runs = 0;
  work(t, name, (message) => ++runs <= 3 && message.reject('broken'));
  const [other, job] = await Promise.all(['a', 'b'].map((value) => jobs.enqueue(name, { value })));
  await assert.rejects(other.result(), /is dead: broken/);
  for (let i = 0; i < 2; i++) {
    await assert.rejects(job.result(), /is dead: broken/);
    assert.equal((await jobs.redrive(name, name, { messageId: job.id })).count, 1);
  }

  await job.result();
  assert.equal((await jobs.redrive(name, name, { messageId: job.id })).count, 0);
  const dead = plain((await jobs.list(name, 'dead').next()).value);
  assert.deepEqual([dead.message.value, typeof dead.deadLetter.offset], ['a', 'string']);
});

test('a unique schedule does not run while a paused group has its job pending', async (t) => {
  const { name, admin, schedules } = await queue();
  await admin.pauseGroup(name);
  work(t, name, () => undefined);
  await schedules.upsert(name, 's', { every: 3_600_000 }, { value: 'a', unique: true });
  await schedules.run(name, 's');
  await assert.rejects(schedules.run(name, 's'), { code: 'PRECONDITION_FAILED' });
  await admin.resumeGroup(name);
  await until(async () => (await schedules.get(name, 's')).lastOutcome === 'finished', 'the run has finished');
});

test('jobs and messages serialize to readable JSON, and a long error keeps its cause', async (t) => {
  const { name, jobs } = await queue();
  let leased;
  work(t, name, (message) => {
    leased = plain(message);
    throw new Error('x'.repeat(2000), { cause: new Error('connection reset') });
  });
  const { messageId } = await broker.client.producer().send(name, { key: Buffer.of(255), value: 'é' });
  const job = plain(await retrying(jobs.handle(name, messageId)));
  assert.match(job.error, /\nCaused by: Error: connection reset/);
  for (const one of [leased, job.message]) assert.deepEqual([one.keyBase64, one.value, one.messageId, one.receipt], ['/w==', 'é', messageId, undefined]);
});

test('result continues after a transient error, and reports a hidden result', async () => {
  let calls = 0;
  const get = async () => (calls++ === 0 ? Promise.reject(new GoQueueError('NOT_LEADER', '')) : { state: 'finished', resultHidden: true });
  await assert.rejects(new JobHandle({ get }, 'g', 't', 'id', false).result(), { reason: 'hidden' });
});

test('a signal or closing the client ends the wait for a result', { timeout: 10_000 }, async () => {
  const { name } = await queue();
  const client = new GoQueue(address);
  const job = await client.jobs.enqueue(name, { value: 'a' });
  await assert.rejects(job.result(Infinity, { signal: globalThis.AbortSignal.timeout(50) }), { name: 'TimeoutError' });
  const ended = assert.rejects(job.result());
  await job.get();
  await client.close();
  await ended;
});

test('a token stays a duplicate after its run has ended', async () => {
  const { name, jobs } = await queue();
  const enqueue = (token, unique = true) => jobs.enqueue(name, { value: 'a', messageId: 'u' }, { unique, token });
  await (await enqueue('first')).cancel();
  const [repeated, other] = [await enqueue('first'), await enqueue('second')];
  assert.deepEqual([repeated.isDuplicate, (await repeated.get()).state, other.isDuplicate], [true, 'cancelled', false]);
  await assert.rejects(enqueue(''), /token/);
  await assert.rejects(enqueue('first', false), /token/);
});

test('a handle, an action and a redrive stay with one run', async () => {
  const { name, jobs } = await queue();
  const enqueue = () => jobs.enqueue(name, { value: 'a', messageId: 'u' }, { unique: true });
  const seen = await enqueue();
  const latest = jobs.handle(name, 'u');
  const { runId } = await latest.get();
  await jobs.deadLetter(name, name, { messageIds: ['u'] });
  const next = await enqueue();
  for (const job of [seen, jobs.handle(name, 'u', { runId })]) assert.deepEqual([(await job.cancel()).changed, (await job.get()).state, job.runId], [false, 'dead', runId]);
  assert.equal((await jobs.redrive(name, name, { messageId: 'u', runId })).count, 1);
  assert.equal((await jobs.cancel(name, name, { messageIds: ['u'], runId })).length, 1);
  assert.deepEqual([(await seen.get()).state, (await next.get()).state, (await latest.get()).state], ['cancelled', 'waiting', 'waiting']);
});

test('a redrive by id finds a dead run behind a later run', async () => {
  const { name, jobs } = await queue();
  const enqueue = () => jobs.enqueue(name, { value: 'a', messageId: 'u' }, { unique: true });
  await enqueue();
  await jobs.deadLetter(name, name, { messageIds: ['u'] });
  await (await enqueue()).cancel();
  assert.equal((await jobs.redrive(name, name, { messageId: 'u' })).count, 1);
});
