import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { address, until, useClient } from '../build/fixture.js';
import { Connection } from '../dist/connection.js';
import { Consumer } from '../dist/consumer.js';
import { GoQueueError } from '../dist/index.js';
import { pollWithAcks } from '../dist/poll-acks.js';

const broker = useClient();

test('a job takes one request', async (context) => {
  const topic = await broker.topic();
  const real = new Connection({ address, logger: { warn: () => undefined } });
  context.after(() => real.close());
  const counts = { Poll: 0, Ack: 0, carried: 0 };
  const errors = [];
  function call(service, method, request, options) {
    if (method in counts) counts[method]++;
    if (request.ackReceipts?.length) counts.carried++;
    return real.call(service, method, request, options);
  }

  const consumer = new Consumer({ call, warn: () => undefined }, { group: topic, topics: topic });
  const running = consumer.run(async () => undefined, { onError: (error) => errors.push(error.code) });
  const producer = broker.client.producer();
  for (let job = 1; job <= 3; job++) {
    await producer.send(topic, { value: 'job' });
    await until(() => counts.carried + counts.Ack >= job && counts.Poll > job, 'the worker polls again');
  }

  consumer.stop();
  await running;
  const lag = (await real.call('Groups', 'Describe', { group: topic }, { isRepeatable: true })).partitions[0].lag;
  assert.deepEqual({ counts, errors, lag: Number(lag) }, { counts: { Poll: 4, Ack: 0, carried: 3 }, errors: [], lag: 0 });
});

/** Leases one message, and passes the poll that carries its acknowledgement to `poll`. */
async function script(poll, ackError = 'ERROR_CODE_UNSPECIFIED') {
  const events = [];
  const message = { topic: 't', receipt: 'r', attempt: 1, message: { partition: 0, offset: '0', timestampMs: '0', headers: [], priority: '' } };
  let polls = 0;
  async function call(_service, method, request, options) {
    await nextTurn();
    if (method === 'Describe') return {};
    if (method === 'Ack') return events.push(`Ack ${request.receipts}`), { results: [{ error: ackError, detail: '' }] };
    if (++polls === 1) return { messages: [message], ackResults: [], acceptsAcks: true };
    if (request.ackReceipts.length > 0) return events.push(`Poll ${request.ackReceipts}`), poll(options);
    consumer.stop();
    return { messages: [], ackResults: [] };
  }

  const consumer = new Consumer({ call, warn: () => undefined }, { group: 'g', topics: 't' });
  await consumer.run(() => undefined, { onError: (error) => events.push(error.code) });
  return events;
}

const failWith = (code) => (options) => {
  const error = new GoQueueError(code, '');
  options.onFailure(error);
  throw error;
};

test('an acknowledgement that an older broker ignores is sent in its own request', async () => {
  assert.deepEqual(await script(() => ({ messages: [], ackResults: [] })), ['Poll r', 'Ack r']);
});

test('a carried acknowledgement that fails is reported', async () => {
  assert.deepEqual(await script(() => ({ messages: [], ackResults: [{ error: 'ERROR_CODE_LEASE_EXPIRED', detail: '' }] })), ['Poll r', 'LEASE_EXPIRED']);
});

test('a forbidden acknowledgement is reported and does not stop the worker', async () => {
  assert.deepEqual(await script(failWith('PERMISSION_DENIED'), 'ERROR_CODE_PERMISSION_DENIED'), ['Poll r', 'Ack r', 'PERMISSION_DENIED']);
});

test('an unknown receipt is an error unless the poll may have settled it', async () => {
  assert.deepEqual(await script(failWith('OVERLOADED'), 'ERROR_CODE_UNKNOWN_RECEIPT'), ['Poll r', 'Ack r', 'UNKNOWN_RECEIPT']);
  assert.deepEqual(await script(failWith('TIMEOUT'), 'ERROR_CODE_UNKNOWN_RECEIPT'), ['Poll r', 'Ack r']);
});

/** The response precedes the end of the call. */
const overlapped = (end) => async (options) => {
  const response = { messages: [], ackResults: [] };
  options.onHeaders({ 'goqueue-acks-pending': '1' });
  options.onEarlyResponse(response);
  for (let turn = 0; turn < 10; turn++) await nextTurn();
  end(options);
  return response;
};

test('only the trailer confirms a pending acknowledgement, and a stopping worker waits for it', async () => {
  const trailer = (code) => overlapped((options) => options.onTrailers({ 'goqueue-ack-results': code }));
  assert.deepEqual(await script(trailer('OK')), ['Poll r']);
  assert.deepEqual(await script(trailer('LEASE_EXPIRED')), ['Poll r', 'LEASE_EXPIRED']);
  assert.deepEqual(await script(trailer('NOT_LEADER')), ['Poll r', 'Ack r']);
  assert.deepEqual(await script(overlapped(() => undefined)), ['Poll r', 'Ack r']);
  assert.deepEqual(await script(overlapped(failWith('UNREACHABLE'))), ['Poll r', 'Ack r']);
});

test('a poll that overlaps its acknowledgements gets the result of each', async (context) => {
  const topic = await broker.topic();
  const connection = new Connection({ address });
  context.after(() => connection.close());
  for (const value of ['first', 'second']) await broker.client.producer().send(topic, { value });
  const poll = { group: topic, topics: [topic], maxMessages: 1, waitMs: 20_000, overlapAcks: true };
  const { messages: [first] } = await connection.call('Groups', 'Poll', poll, { isRepeatable: true });

  const results = await new Promise((complete, resend) => void pollWithAcks(connection, poll, { receipts: [first.receipt, 'wrong'], complete, resend }, { isRepeatable: true }));

  assert.deepEqual(results.map((result) => result.error), ['ERROR_CODE_UNSPECIFIED', 'ERROR_CODE_UNKNOWN_RECEIPT']);
  const { partitions } = await connection.call('Groups', 'Describe', { group: topic }, { isRepeatable: true });
  assert.equal(Number(partitions[0].lag), 1);
});

test('a result that its partition cannot store does not occupy the only handler slot', { timeout: 20_000 }, async () => {
  const handled = [];
  let repair;
  const repaired = new Promise((resolve) => (repair = resolve));
  const messages = ['a', 'b'].map((receipt, partition) => ({
    topic: 't',
    receipt,
    attempt: 1,
    message: { partition, offset: '0', timestampMs: '0', headers: [], priority: '' },
  }));
  async function call(_service, method, request) {
    await nextTurn();
    if (method === 'Poll') return { messages: messages.splice(0, 1), ackResults: [] };
    if (method === 'Ack' && request.receipts[0] === 'a') await repaired;
    return { results: [{ error: 'ERROR_CODE_UNSPECIFIED', detail: '', cancelledOffsets: [] }] };
  }

  const consumer = new Consumer({ call, warn: () => undefined, require: async () => undefined }, { group: 'g', topics: 't', concurrency: 1 });
  await consumer.run((message) => {
    message.setResult(1);
    if (handled.push(message.partition) < 2) return;
    repair();
    consumer.stop();
  });
  assert.deepEqual(handled, [0, 1]);
});

test('an acknowledgement that its partition keeps rejecting does not hold up those of other partitions', { timeout: 20_000 }, async () => {
  const stored = [];
  let repair;
  const repaired = new Promise((resolve) => (repair = resolve));
  const messages = ['a', 'b'].map((receipt, partition) => ({
    topic: 't',
    receipt,
    attempt: 1,
    message: { partition, offset: '0', timestampMs: '0', headers: [], priority: '' },
  }));
  let isRejected = false;
  async function call(_service, method, request, options) {
    await nextTurn();
    if (method === 'Poll') return { messages: messages.length === 2 || isRejected ? messages.splice(0, 1) : [], ackResults: [] };
    if (method !== 'Ack') return { results: [] };
    if (request.receipts[0] === 'a') {
      isRejected = true;
      const error = new GoQueueError('NOT_ENOUGH_REPLICAS', '');
      if (options.isRetriedByCaller?.(error)) throw error;
      await repaired; // The connection retries until then.
    }

    if (stored.push(...request.receipts) === 1) repair();
    else consumer.stop();
    return { results: [{ error: 'ERROR_CODE_UNSPECIFIED', detail: '' }] };
  }

  const consumer = new Consumer({ call, warn: () => undefined }, { group: 'g', topics: 't' });
  await consumer.run(() => undefined);
  assert.deepEqual(stored, ['b', 'a']);
});
