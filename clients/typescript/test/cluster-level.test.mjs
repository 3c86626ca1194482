import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterLevel } from '../dist/cluster-level.js';
import { GoQueueError } from '../dist/errors.js';
import { groupDefinition } from '../dist/groups.js';
import { toWire } from '../dist/messages.js';

const denied = new GoQueueError('PERMISSION_DENIED', 'denied');
const unique = toWire({ value: 'x', messageId: 'a', unique: true });
const requests = [{ result: '1' }, { settings: { jobHistoryMs: 1 } }, { messages: [unique] }, { messages: [{ message: unique }] }, { message: unique }];

function cluster(responses) {
  const calls = [];
  const call = async (service, method) => {
    calls.push(method);
    const response = responses[method] ?? new GoQueueError('INTERNAL', 'there is no such method');
    if (response instanceof Error) throw response;
    return { formatLevel: response };
  };
  return { level: new ClusterLevel({ call }), calls };
}

test('a cluster at level 3 gets no request that needs level 4', async () => {
  for (const responses of [{ GetMetadata: 3 }, { GetMetadata: 0, GetCluster: 3 }, { GetMetadata: 0, GetCluster: denied, Count: denied }]) {
    const { level } = cluster(responses);
    await Promise.all(requests.map((request) => assert.rejects(level.check(request), { code: 'INVALID_ARGUMENT', message: /needs GoQueue 0\.3\.0/ })));
    assert.equal(level.check({ messages: [toWire({ value: 'x', maxAttempts: 2 })] }), undefined);
  }
});

test('a cluster at level 4 is asked once, and only when a request needs it', async () => {
  for (const responses of [{ GetMetadata: 4 }, { GetMetadata: 0, GetCluster: 4 }, { GetMetadata: 0, GetCluster: denied, PublishSequence: denied }]) {
    const { level, calls } = cluster(responses);
    assert.equal(level.check({ messages: [toWire({ value: 'x' })] }), undefined);
    await Promise.all(requests.map((request) => level.check(request)));
    assert.equal(level.check(requests[0]), undefined);
    assert.deepEqual(calls, Object.keys(responses));
  }
});

test('a cluster at level 4 gets no declaration that needs level 5', async () => {
  for (const option of ['merge', 'observer', 'jobQueue']) {
    const request = { definition: groupDefinition('g', { topics: 't', [option]: true }) };
    await assert.rejects(cluster({ GetMetadata: 4 }).level.check(request), { code: 'INVALID_ARGUMENT', message: /needs GoQueue 0\.4\.0/ });
    await cluster({ GetMetadata: 5 }).level.check(request);
  }
});

test('a cluster at level 4 gets no run id', async () => {
  await assert.rejects(cluster({ GetMetadata: 4 }).level.check({ runId: '0000000000000001' }), /a run id needs GoQueue 0\.4\.0/);
});

test('a cluster at level 5 gets no replacing job and no new list option', async () => {
  const job = toWire({ value: 'x', messageId: 'a', replace: true });
  for (const request of [{ messages: [job] }, { messages: [{ message: job }] }, { state: 'dead', type: 'a' }, { state: 'dead', newestFirst: true }, { selection: { type: 'a' } }]) {
    await assert.rejects(cluster({ GetMetadata: 5 }).level.check(request), { code: 'INVALID_ARGUMENT', message: /needs GoQueue 0\.5\.0/ });
    await cluster({ GetMetadata: 6 }).level.check(request);
  }
});
