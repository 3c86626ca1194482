import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import process from 'node:process';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { GoQueue } from '../dist/index.js';

const address = process.env.GOQUEUE_GRPC ?? 'localhost:9000';
const fresh = (what) => `${what}-${process.pid}`;

function connect(context, given) {
  const warnings = [];
  const client = new GoQueue({ address: given, logger: { warn: (text) => warnings.push(text) } });
  context.after(() => client.close());
  return { client, warnings };
}

test('a connection string selects the address', async (context) => {
  const { client } = connect(context, ` address = "http://${address}" ;DirectConnection=true;Http=http://unused;Request Timeout=00:01:00;\r\n`);
  assert.ok(Array.isArray(await client.admin.listTopics()));
});

test('a connection string enables TLS and reads the key file', { skip: !process.env.GOQUEUE_SECURE }, async (context) => {
  const { GOQUEUE_SECURE, GOQUEUE_CA, GOQUEUE_KEY } = process.env;
  const { client } = connect(context, `Address=${GOQUEUE_SECURE};TlsCa=${GOQUEUE_CA};ApiKeyFile=${GOQUEUE_KEY}`);
  assert.ok(Array.isArray(await client.admin.listTopics()));
});

test('an error does not quote a mistyped address', () => {
  const mistakes = ['user:s3cret@localhost', 'localhost:s3cret', 'localhost?key=s3cret', 'gqk_s3cret', 'Address=localhost,ApiKey=s3cret'];
  for (const mistake of [...mistakes, ...['Pass=s3cret', "ApiKey='s3cret", 'ApiKeyFile=s3cret', 'RequestTimeout=s3cret'].map((pair) => `localhost;${pair}`)]) {
    assert.throws(() => new GoQueue(mistake), (error) => error instanceof TypeError && !inspect(error).includes('s3cret'));
  }
});

test('an error does not quote an invalid key that a function returns', async (context) => {
  const client = new GoQueue({ address, apiKey: () => 's3cret\nsecond line' });
  context.after(() => client.close());
  await assert.rejects(client.admin.createTopic(fresh('key')), (error) => error instanceof TypeError && !inspect(error).includes('s3cret'));
});

test('an address that accepts connections and never responds is skipped', async (context) => {
  const frozen = createServer((socket) => socket.unref()).listen(0, '127.0.0.1').unref();
  await once(frozen, 'listening');
  const { client } = connect(context, `127.0.0.1:${frozen.address().port},${address}`);
  assert.equal((await client.admin.createTopic(fresh('frozen'))).name, fresh('frozen'));
});

test('a declaration logs the setting that it removes', async (context) => {
  const { client, warnings } = connect(context, address);
  const { name } = await client.admin.createTopic(fresh('declared'));
  for (const settings of [{ filter: "key == 'a'" }, {}, {}]) await client.admin.declareGroup(name, { topics: name, ...settings });
  assert.deepEqual(warnings, [`goqueue: the declaration changed group ${name}. filter: key == 'a' -> none`]);
});
