// The connection strings that all clients must interpret alike.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { after, test } from 'node:test';
import { fileURLToPath, URL } from 'node:url';
import { GoQueue } from '../dist/index.js';

const data = fileURLToPath(new URL('../../testdata', import.meta.url));
const cases = JSON.parse(readFileSync(join(data, 'connection-strings.json'), 'utf8'));
const folder = mkdtempSync(join(tmpdir(), 'goqueue-'));
process.chdir(folder);
after(() => rmSync(folder, { recursive: true }));
execFileSync('sh', [join(data, 'create-credentials.sh')], { stdio: 'pipe' });

/** Returns the credentials that a server receives from a client with these settings. */
async function presented(context, settings) {
  let seen;
  const server = createSecureServer({ ca: readFileSync('ca.pem'), cert: readFileSync('own.pem'), key: readFileSync('own.key'), requestCert: true, rejectUnauthorized: false });
  server.on('stream', (stream, { authorization }) => {
    const { socket } = stream.session;
    seen = { authorization, name: socket.authorized && socket.getPeerCertificate().subject.CN };
    stream.respond({ 'content-type': 'application/grpc', 'grpc-status': '7', 'goqueue-error': 'PERMISSION_DENIED' }, { endStream: true });
  });
  context.after(() => server.close());
  await once(server.listen(0, 'localhost'), 'listening');
  const client = new GoQueue(`Address=https://localhost:${server.address().port};${settings}`);
  context.after(() => client.close());
  await assert.rejects(client.admin.listTopics(), { code: 'PERMISSION_DENIED' });
  return seen;
}

for (const [settings, key] of Object.entries(cases.apiKeys)) {
  test(`the later API key wins in ${settings}`, async (context) => assert.equal((await presented(context, `TlsCa=ca.pem;${settings}`)).authorization, `Bearer ${key}`));
}

for (const settings of cases.accepted) {
  test(`mutual TLS works with ${settings}`, async (context) => assert.equal((await presented(context, settings)).name, 'own'));
}

for (const settings of cases.rejected) {
  test(`the error for ${settings} names a setting`, () => assert.throws(() => new GoQueue(`Address=unused;${settings}`), { name: 'TypeError', message: /Tls/ }));
}
