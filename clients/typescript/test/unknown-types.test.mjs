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
