// Checks the ranking of the built site's search. usage: node search.mjs SITE
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';

globalThis.window = globalThis;
for (const script of ['search.js', 'search-index.js']) runInThisContext(readFileSync(join(process.argv[2], script), 'utf8'));
const search = globalThis.createSearch(globalThis.searchIndex);

const firstResults = {
  offset: 'start/concepts',
  'consumer lag': 'build/groups',
  'exactly-once': 'build/transactions',
  idempotent: 'build/producing',
  DLQ: 'build/dead-letters',
  ACL: 'operate/permissions',
  fsync: 'build/producing',
  mTLS: 'operate/tls',
  OIDC: 'operate/authentication',
  retention: 'build/topics',
  backup: 'operate/backup',
  upgrade: 'operate/upgrading',
  FIFO: 'build/ordering',
  'getting started': 'start/getting-started',

  // Other spellings, inflections and incomplete words.
  'exactly once': 'build/transactions',
  acls: 'operate/permissions',
  upgrading: 'operate/upgrading',
  idempot: 'build/producing',

  // Other topics.
  cron: 'build/delays',
  compaction: 'build/topics',
  'dead letter': 'build/dead-letters',
  failover: 'operate/cluster',
  RBAC: 'operate/permissions',
  prometheus: 'operate/monitoring',
  docker: 'start/install',
  'disk full': 'runbook',
  'schema registry': 'build/schemas',
  python: 'clients/python/README',
  'retry policy': 'build/retries',
  'graceful shutdown': 'clients/workers',
  'long running job': 'build/jobs',
  'idempotent consumer': 'build/jobs',
  'hardware requirements': 'operate/checklist',

  // Questions and synonyms.
  'what is the message size limit': 'build/producing',
  'how do I migrate from rabbitmq': 'start/comparison',
  ssl: 'operate/tls',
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
