// For tests/acceptance/client-scenarios/test_proxies.py: polls until the results of acknowledgements arrive in a trailer, after the response.
import assert from 'node:assert/strict';
import process from 'node:process';
import { Connection } from '../dist/connection.js';

const [address, topic] = process.argv.slice(2);
const connection = new Connection({ address });
const events = [];
const hooks = {
  isRepeatable: true,
  onEarlyResponse: () => events.push('response'),
  onTrailers: ({ 'goqueue-ack-results': results }) => results && events.push(results),
};
for (let ackReceipts = []; events.length === 0; ) {
  const request = { group: topic, topics: [topic], maxMessages: 1, waitMs: 20_000, visibilityMs: 60_000, overlapAcks: true, ackReceipts };
  const { messages } = await connection.call('Groups', 'Poll', request, hooks);
  ackReceipts = messages.map(({ receipt }) => receipt);
}

connection.close();
assert.deepEqual(events, ['response', 'OK']);
