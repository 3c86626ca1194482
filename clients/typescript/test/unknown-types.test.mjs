import assert from 'node:assert/strict';
import { performance } from 'node:perf_hooks';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Consumer, UnknownMessageTypeError } from '../dist/index.js';
import { UnknownTypes } from '../dist/unknown-types.js';

test('a timeout dead-letters only the messages that have waited, and is forgotten', (context) => {
  let now = 0;
  context.mock.method(Date, 'now', () => now);
  context.mock.method(performance, 'now', () => now);
  const types = new UnknownTypes(20_000, () => undefined);
  for (const [second, offset, publishedAt, isLeft] of [[0, 0, 0, true], [20, 0, 0, false], [21, 1, 0, false], [22, 2, 22, true], [45, 3, 0, false], [51, 4, 0, true]]) {
    now = second * 1000;
    assert.equal(types.shouldLeave({ header: () => 'New', offset, timestamp: new Date(publishedAt * 1000) }), isLeft, `second ${second}`);
  }
});

test('a consumer does not take back a released message before the release window ends', async (context) => {
  let now = 2499;
  context.mock.method(Date, 'now', () => now);
  const polledAt = [];
  const message = { partition: 0, offset: '0', timestampMs: '0', headers: [], priority: '' };
  async function call(_, method, request) {
    if (method === 'Poll' && polledAt.push(now) === 2) consumer.stop();
    await nextTurn();
    if (request.unstarted) now = 2500;
    return { results: [], messages: polledAt.length === 1 ? [{ topic: 't', receipt: 'r', attempt: 1, message }] : [] };
  }

  const consumer = new Consumer({ call, warn: () => undefined }, { group: 'g', topics: 't', concurrency: 1 });
  await consumer.run(() => Promise.reject(new UnknownMessageTypeError('New')));
  assert.deepEqual(polledAt, [2499, 2500]);
});

test('a consumer passes a backlog of an unknown type in a few requests', async (context) => {
  context.mock.method(Date, 'now', () => 1000);
  context.mock.method(performance, 'now', () => 0);
  const message = { partition: 0, timestampMs: '0', headers: [], priority: '' };
  const backlog = Array.from({ length: 501 }, (_, offset) => ({ topic: 't', receipt: `${offset}`, attempt: 1, message: { ...message, offset: `${offset}` } }));
  const polls = [];
  const extensions = [];
  async function call(_, method, request) {
    if (method === 'Poll') polls.push(request.maxMessages);
    else if (request.visibilityMs > 0) extensions.push(request.receipts.length);
    await nextTurn();
    return { results: [], messages: backlog.splice(0, request.maxMessages ?? 0) };
  }

  const consumer = new Consumer({ call, warn: () => undefined }, { group: 'g', topics: 't', concurrency: 1 });
  await consumer.run(({ receipt }) => (receipt === '500' ? consumer.stop() : Promise.reject(new UnknownMessageTypeError('New'))));
  assert.deepEqual(polls, [1, 8, 64, 512]);
  assert.deepEqual(extensions, [1, 8, 64, 427]);
});
