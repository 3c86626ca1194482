import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { restOf, startCluster, startGuarded, startProxy } from './cluster.mjs';
import { summarize } from './summary.mjs';

const shots = process.argv[2] === '--shots' ? process.argv[3] : undefined;
const tmp = process.env.JUDGE_TMP ?? mkdtempSync(join(tmpdir(), 'console-'));
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const browserPath = (process.env.PATH ?? '').split(':').map((folder) => join(folder, 'chromium')).find((file) => existsSync(file));

const cluster = await startCluster(process.env.GOQUEUE_BIN, tmp);
const rest = restOf(cluster.nodes[0].http);
const proxy = await startProxy(cluster.nodes[0].http);
const browser = await chromium.launch({ executablePath: browserPath });
const context = await browser.newContext({ viewport: { width: 1280, height: 760 }, colorScheme: 'light', timezoneId: 'Europe/Berlin' });
await context.addInitScript(() => addEventListener('securitypolicyviolation', (event) => console.error(`violation: ${event.violatedDirective} ${event.blockedURI}`)));
const page = await context.newPage();
page.setDefaultTimeout(60_000);
const complaints = [];
page.on('pageerror', (mistake) => complaints.push(String(mistake)));
page.on('console', (said) => said.type() === 'error' && !said.text().startsWith('Failed to load resource') && complaints.push(said.text()));
page.on('request', (asked) => !asked.url().startsWith(proxy.address.replace('console/', '')) && !asked.url().startsWith('blob:') && complaints.push(`foreign request: ${asked.url()}`));

let checks = 0;
const failures = [];
const check = async (name, work) => {
  const started = Date.now();
  try {
    await work();
    checks++;
    console.log(`ok ${name} ${Date.now() - started} ms`);
  } catch (mistake) {
    failures.push({ name, error: mistake });
    console.log(`FAILED ${name}: ${mistake.stack}\n${(await page.locator('main').innerText().catch(() => '')).slice(0, 1500)}`);
    if (shots) await page.screenshot({ path: join(shots, 'failed.png') }).catch(() => {});
    process.exitCode = 1;
  }
};
const open = async (place) => {
  await page.goto('about:blank');
  await page.goto(`${proxy.address}#/${place}`);
  await page.locator('h1').first().waitFor();
};
const see = (text) => page.getByText(text).first().waitFor();
/** Screens that docs/clients/console.md shows. */
const inDocs = ['health', 'messages', 'find', 'redrive', 'jobs'];
const pictures = process.env.CONSOLE_PICTURES && join(process.env.GOQUEUE_ROOT, process.env.CONSOLE_PICTURES);
const shoot = async (name) => {
  if (!shots && !(pictures && inDocs.includes(name))) return;
  await page.waitForTimeout(300); // for colours that fade in
  await page.screenshot({ path: shots ? join(shots, `${name}.png`) : join(pictures, `console-${name}.png`) });
};
const publish = async (topic, message) => rest('POST', `/v1/topics/${topic}/publish`, message);
const poll = async (group, topic, more = {}) => (await rest('POST', `/v1/groups/${group}/poll`, { topic, waitMs: 5000, ...more })).messages;
const until = async (what, condition) => {
  for (const started = Date.now(); !(await condition()); await new Promise((resolve) => setTimeout(resolve, 100))) assert.ok(Date.now() - started < 60_000, what);
};
// A replica that falls behind on a busy machine refuses nothing.
const topic = (name, settings = {}, partitions = 1) => rest('POST', '/v1/topics', { name, partitions, settings: { minInSyncReplicas: 1, ...settings } });

try {
  await import('./scenarios.mjs').then(({ scenarios }) => scenarios({ check, open, see, shoot, publish, poll, until, topic, rest, page, proxy, cluster, startGuarded: () => startGuarded(process.env.GOQUEUE_BIN, tmp), context, axe, assert, request, hash: (content) => createHash('sha256').update(content).digest('hex') }));
  await check('no page broke the content policy, asked anybody else, or failed', async () => assert.deepEqual(complaints, []));
} catch (error) {
  failures.push({ name: 'the setup between two checks', error });
  console.log(error);
  process.exitCode = 1;
} finally {
  await browser.close();
  proxy.stop();
  const code = await cluster.stop();
  if (!process.env.JUDGE_TMP) rmSync(tmp, { recursive: true, force: true });
  console.log(`${checks} checks in Chromium, the cluster ended with ${code}`);
  for (const line of summarize(failures)) console.log(line);
}
