import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { until } from '../build/fixture.js';
import { GoQueue } from '../dist/index.js';
import { ResultWaits } from '../dist/result-waits.js';

test('result waits that fill a connection do not delay other calls', async (context) => {
  let waits = 0;
  const server = createServer({ settings: { maxConcurrentStreams: 10 } }).on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    if (headers[':path'].endsWith('Jobs/Get')) return waits++;
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(Buffer.alloc(5));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new GoQueue({ address: `127.0.0.1:${server.address().port}`, requestTimeout: 15_000 });
  context.after(() => (server.close(), client.close()));

  const ended = Promise.allSettled(Array.from({ length: 10 }, (_, i) => client.jobs.handle('t', String(i)).result()));
  await until(() => waits === 10, 'the waits have arrived');
  assert.deepEqual(await client.admin.listTopics(), []);
  await client.close();
  await ended;
});

test('many result waits take short turns', async () => {
  const [waits, sent] = [new ResultWaits(), []];
  const all = Promise.all(Array.from({ length: 1000 }, () => waits.takeTurn(20_000, async (wait) => sent.push(wait))));
  assert.deepEqual([sent.length, sent[0] > 2000, sent[499]], [500, true, 2000]);
  await all;
  assert.equal(sent.length, 1000);
});
