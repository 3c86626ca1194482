// Checks the ranking of the built site's search. usage: node search.mjs SITE
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';

globalThis.window = globalThis;
for (const script of ['search.js', 'search-index.js']) runInThisContext(readFileSync(join(process.argv[2], script), 'utf8'));
const search = globalThis.createSearch(globalThis.searchIndex);

const firstResults = {
  offset: 'concepts',
  'consumer lag': 'groups',
  'exactly-once': 'transactions',
  idempotent: 'producing',
  DLQ: 'queues',
  ACL: 'security',
  fsync: 'producing',
  mTLS: 'security',
  OIDC: 'security',
  retention: 'topics',
  backup: 'backup',
  upgrade: 'upgrades',
  FIFO: 'queues',
  'getting started': 'getting-started',

  // Other spellings, inflections and incomplete words.
  'exactly once': 'transactions',
  acls: 'security',
  upgrading: 'upgrades',
  idempot: 'jobs',

  // Other topics.
  cron: 'delays',
  compaction: 'topics',
  'dead letter': 'queues',
  failover: 'cluster',
  RBAC: 'security',
  prometheus: 'monitoring',
  docker: 'deployment',
  'disk full': 'runbook',
  'schema registry': 'schemas',
  python: 'clients/python/README',
  'retry policy': 'queues',
  'graceful shutdown': 'workers',
  'long running job': 'jobs',
  'idempotent consumer': 'jobs',
  'hardware requirements': 'production',

  // Questions and synonyms.
  'what is the message size limit': 'producing',
  'how do I migrate from rabbitmq': 'comparison',
  ssl: 'security',
};
const found = Object.fromEntries(Object.keys(firstResults).map((query) => [query, search(query)[0]?.page.replace(/^docs\/|\.html$/g, '')]));
assert.deepEqual(found, firstResults);

for (const query of Object.keys(firstResults)) {
  const sections = search(query).map(({ section }) => section);
  if (sections.some((section, rank) => rank >= 3 && section !== 'Internals')) {
    assert.ok(!sections.slice(0, 3).includes('Internals'), `"${query}" ranks internals above user documentation: ${sections}`);
  }
}

assert.ok(search('record batch format').some(({ page }) => page.startsWith('docs/internals/')), 'internals must still be searchable');
assert.deepEqual(search('offset xyzzy'), [], 'every term must match');
assert.deepEqual(search(' -- '), []);
console.log(`${Object.keys(firstResults).length} queries find the expected page first`);
