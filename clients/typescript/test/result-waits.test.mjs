import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { until } from '../build/fixture.js';
import { GoQueue } from '../dist/index.js';

test('result waits beyond the call limit of a connection delay neither each other nor other calls', async (context) => {
  let waits = 0;
  const server = createServer({ settings: { maxConcurrentStreams: 500 } }).on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    if (headers[':path'].endsWith('Jobs/Get')) return waits++;
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(Buffer.alloc(5));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new GoQueue({ address: `127.0.0.1:${server.address().port}`, requestTimeout: 15_000 });
  context.after(() => (server.close(), client.close()));

  const ended = Promise.allSettled(Array.from({ length: 501 }, (_, i) => client.jobs.handle('t', String(i)).result()));
  await until(() => waits >= 500, 'the waits have arrived');
  assert.deepEqual(await client.admin.listTopics(), []);
  await until(() => waits === 501, 'the last wait has arrived');
  await client.close();
  await ended;
});
