import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { Http2Channel } from '../dist/http2-channel.js';

const grpc = { ':status': 200, 'content-type': 'application/grpc' };

/** Echoes the requests, except those that name a failure. */
function echo(stream) {
  let trailers = { 'grpc-status': 0 };
  stream.respond(grpc, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers(trailers)).on('end', () => stream.end());
  stream.on('data', (chunk) => {
    if (chunk.includes('rejected')) {
      trailers = { 'grpc-status': 5, 'goqueue-error': 'UNKNOWN_TOPIC' };
      stream.end();
    } else if (chunk.includes('cut')) stream.session.destroy();
    else if (!chunk.includes('silent')) stream.write(chunk);
  });
}

/** Publishes until the client has opened a stream. Time stands still, so that the stream does not expire. */
async function start(context, sequence = echo) {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  context.mock.method(globalThis.performance, 'now', () => 0);
  const streams = [];
  const server = createServer().on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    if (!headers[':path'].endsWith('Sequence')) return echo(stream);
    const seen = { bytes: 0, key: headers.authorization, closed: new Promise((resolve) => stream.on('close', resolve)) };
    streams.push(seen);
    sequence(stream.on('data', (chunk) => (seen.bytes += chunk.length)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const channel = new Http2Channel(`127.0.0.1:${server.address().port}`, undefined);
  context.after(() => (channel.close(), void server.close()));
  const publish = async (text, key) => {
    await channel.connect();
    assert.equal(String(await channel.call('/goqueue.v1.GoQueue/Publish', Buffer.from(text), key, 1000, {})), text);
  };
  for (const text of ['a', 'b']) await publish(text);
  return { channel, streams, publish };
}

test('frequent publishes share streams that stay below 1 MiB', async (context) => {
  const { streams, publish } = await start(context);
  for (let i = 0; i < 40; i++) await publish(String(i).padEnd(50_000));
  assert.deepEqual(streams.map((one) => one.bytes / 50_005), [19, 19]);
  await streams[0].closed;
});

test('concurrent publishes get their own responses, and closing ends the stream', async (context) => {
  const { channel, streams, publish } = await start(context);
  const all = Promise.all(['c', 'd', 'e'].map((text) => publish(text)));
  await all.finally(() => channel.close());
  await streams[0].closed;
  assert.equal(streams[0].bytes, 6);
});

test('a stream carries only the requests of its credential, and ends when it is old', async (context) => {
  const { streams, publish } = await start(context);
  for (const text of ['c', 'd', 'e']) await publish(text, 'Bearer new');
  assert.deepEqual(streams.map((one) => [one.key, one.bytes]), [[undefined, 0], ['Bearer new', 6]]);
  context.mock.timers.tick(5000);
  await streams[1].closed;
});

for (const [text, error] of Object.entries({ rejected: { code: 'UNKNOWN_TOPIC' }, cut: { code: 'UNREACHABLE', isOutcomeUnknown: true }, silent: { code: 'TIMEOUT' } })) {
  test(`a request on a stream fails with ${error.code}, and the next one succeeds`, async (context) => {
    const { streams, publish } = await start(context);
    const failing = assert.rejects(publish(text), error);
    await publish('c').catch(() => assert.equal(text, 'cut'));
    if (text === 'silent') context.mock.timers.tick(1000);
    await failing;
    await publish('d');
    assert.equal(streams[0].bytes, 5 + text.length);
  });
}

const servers = { 'an older broker': (stream) => stream.respond({ ...grpc, 'grpc-status': 12 }, { endStream: true }), 'a buffering proxy': () => undefined };
for (const [name, sequence] of Object.entries(servers)) {
  test(`${name} gets unary calls`, async (context) => {
    const { streams, publish } = await start(context, sequence);
    for (const text of ['c', 'd', 'e']) await publish(text);
    assert.deepEqual(streams.map((one) => one.bytes), [0]);
  });
}
