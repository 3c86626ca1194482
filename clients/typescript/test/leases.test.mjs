import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Leases } from '../dist/leases.js';

const returns = { 'a nack': (first) => first.nack(), 'a release': (first) => first.release(), 'a stop': (_, leases) => leases.releaseAll() };
for (const [name, giveBack] of Object.entries(returns)) {
  test(`${name} waits until the broker has released the later messages of the key`, async (context) => {
    context.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    const events = [];
    async function call(_service, _method, { receipts }) {
      events.push(`sent ${receipts}`);
      await nextTurn();
      events.push(`confirmed ${receipts}`);
      return { results: [] };
    }

    const leases = new Leases({ call }, 'g', 30_000, Infinity, () => undefined);
    const message = { partition: 0, timestampMs: '0', headers: [], priority: '', key: Buffer.from('k') };
    const [first] = leases.add(['0', '1', '2'].map((offset) => ({ topic: 't', receipt: offset, attempt: 1, message: { ...message, offset } })), true);
    leases.start(first);
    await giveBack(first, leases);
    await leases.flush();
    leases.close();
    assert.deepEqual(events, ['sent 1,2', 'confirmed 1,2', 'sent 0', 'confirmed 0']);
  });
}
