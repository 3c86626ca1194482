import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { constants, createServer } from 'node:http2';
import { connect, createServer as createTcpServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import process from 'node:process';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GrpcJsChannel } from '../dist/grpc-js-channel.js';
import { Http2Channel } from '../dist/http2-channel.js';

const grpc = { ':status': 200, 'content-type': 'application/grpc' };

function echo(stream, headers = {}) {
  stream.respond({ ...grpc, ...headers }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
  stream.pipe(stream);
}

const methods = {
  '/echo': echo,
  '/header': (stream) => echo(stream, { 'goqueue-acked': 2 }),
  '/rejected': (stream) => stream.respond({ ...grpc, 'grpc-status': 5, 'goqueue-error': 'UNKNOWN_TOPIC', 'grpc-message': 'no%20topic', 'goqueue-acked': 1 }, { endStream: true }),
  '/proxy': (stream) => stream.respond({ ':status': 503 }, { endStream: true }),
  '/refused': (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM),
  '/cut': (stream) => stream.session.destroy(),
  '/goaway': (stream) => (stream.session.close(), echo(stream)),
  '/silent': () => undefined,
};

async function listen(context, server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => void server.close());
  return server.address().port;
}

const serve = (context) => listen(context, createServer().on('stream', (stream, headers) => methods[headers[':path']](stream.on('error', () => undefined))));

function open(context, Channel, port) {
  const channel = new Channel(`127.0.0.1:${port}`, undefined);
  context.after(() => channel.close());
  return async (path, hooks = {}, timeout = 50_000, request = Buffer.from('a')) => {
    await channel.connect();
    return channel.call(path, request, undefined, timeout, hooks);
  };
}

const hasIpv6 = Object.values(networkInterfaces()).flat().some((one) => one.address === '::1');

test('Http2Channel connects to an IPv6 address', { skip: !hasIpv6 }, async (context) => {
  const server = createServer().on('stream', (stream) => echo(stream));
  await once(server.listen(0, '::1'), 'listening');
  const channel = new Http2Channel(`[::1]:${server.address().port}`, undefined);
  context.after(() => (channel.close(), server.close()));
  await channel.connect();
  assert.equal(`${await channel.call('/echo', Buffer.from('a'), undefined, 50_000, {})}`, 'a');
});

process.env.no_grpc_proxy = '127.0.0.1';
for (const Channel of [Http2Channel, GrpcJsChannel]) {
  test(`${Channel.name} treats the error page of a proxy as transient`, async (context) => {
    const proxy = createServer((request, response) => response.writeHead(Number(request.url.slice(1)), { 'content-type': 'text/html' }).end('<html></html>'));
    const call = open(context, Channel, await listen(context, proxy));
    for (const status of [200, 302, 400, 401, 403, 404, 413, 500, 502]) await assert.rejects(call(`/${status}`), { code: 'UNREACHABLE', isRetriable: true });
  });

  test(`${Channel.name} returns responses, headers and errors`, async (context) => {
    const call = open(context, Channel, await serve(context));
    const large = Buffer.alloc(5 << 20, 'x');
    assert.ok(large.equals(await call('/echo', {}, 50_000, large)));

    const acked = [];
    const onHeaders = (headers) => acked.push(headers['goqueue-acked']);
    await call('/header', { onHeaders });
    await assert.rejects(call('/rejected', { onHeaders }), { code: 'UNKNOWN_TOPIC', message: 'UNKNOWN_TOPIC: no topic' });
    assert.deepEqual(acked, ['2', '1']);
    await assert.rejects(call('/proxy'), { code: 'UNREACHABLE' });
    await assert.rejects(call('/silent', {}, 20), { code: 'TIMEOUT', isOutcomeUnknown: true });

    const stop = new globalThis.AbortController();
    const waiting = call('/silent', { signal: stop.signal });
    await nextTurn();
    stop.abort(new Error('stopped'));
    await assert.rejects(waiting, { message: 'stopped' });
  });
}

test('a lost connection leaves the outcome unknown, a refused stream does not, and the next call reconnects', async (context) => {
  const call = open(context, Http2Channel, await serve(context));
  await assert.rejects(call('/refused'), { code: 'UNREACHABLE', isOutcomeUnknown: false });
  await assert.rejects(call('/cut'), { code: 'UNREACHABLE', isOutcomeUnknown: true });
  for (const path of ['/goaway', '/echo']) assert.equal(String(await call(path)), 'a');
});

test('a call to a frozen node fails after an unanswered ping', async (context) => {
  const port = await serve(context);
  const sockets = [];
  const relay = createTcpServer((from) => {
    const to = connect(port, '127.0.0.1');
    sockets.push(from, to);
    for (const [one, other] of [[from, to], [to, from]]) one.on('error', () => undefined).pipe(other);
  });
  const call = open(context, Http2Channel, await listen(context, relay));
  context.mock.timers.enable({ apis: ['setInterval'] });
  context.after(() => sockets.forEach((socket) => socket.destroy()));
  await call('/echo');
  sockets.forEach((socket) => socket.unpipe());
  const waiting = call('/echo');
  await nextTurn();
  for (let i = 0; i < 11; i++) context.mock.timers.tick(500);
  await assert.rejects(waiting, { code: 'UNREACHABLE', isOutcomeUnknown: true, message: /ping/ });
});
