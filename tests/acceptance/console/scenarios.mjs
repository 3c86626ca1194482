// What people do with the console, and what must not happen meanwhile.
import { restOf } from './cluster.mjs';
import { access } from './access.mjs';
import { badInput } from './bad-input.mjs';
import { abandonGroup, monitoring } from './monitoring.mjs';
import { plans } from './plans.mjs';
import { jobs } from './jobs.mjs';
import { queues } from './queues.mjs';
import { redriveThrough, redrives } from './redrives.mjs';

export async function scenarios(kit) {
  const { check, open, see, shoot, publish, poll, until, topic, rest, page, cluster, axe, assert, request, hash } = kit;
  const main = page.locator('main');
  const button = (name) => page.getByRole('button', { name, exact: typeof name === 'string' });

  /** As by a link, which is quicker than loading the page again. */
  const visit = async (place) => {
    await page.evaluate((hash) => new Promise((there) => {
      if (location.hash === hash) return there();
      addEventListener('hashchange', () => requestAnimationFrame(() => requestAnimationFrame(there)), { once: true });
      location.hash = hash;
    }), `#/${place}`);
    await until('everything is there', async () => (await page.locator('.loading').count()) === 0);
  };

  const places = ['health', 'find', 'topics', 'topics/orders', 'topics/orders/consumers', 'topics/orders/partitions', 'topics/orders/settings', 'groups', 'groups/billing', 'jobs', 'letters', 'letters/orders.dlq', 'letters/orders.dlq/single', 'schedules', 'transactions', 'schemas', 'cluster', 'capacity', 'keys', 'acls', 'audit', 'runbook/GoQueueDiskFull'];
  Object.assign(kit, { visit, places });

  await topic('orders', { maxMessageBytes: 8 << 20, maxAttempts: 5, retryBackoffMs: 0, tracing: '100%' }, 3);
  await topic('plain');
  for (const id of [4711, 4712, 4713]) await publish('orders', { key: `customer-${id % 2}`, value: `{"id":${id},"sum":${id}.50}`, headers: { source: 'shop' } });

  await check('health says in a sentence that all is well', async () => {
    await open('health');
    await until('a verdict', async () => /The cluster is healthy|All partitions are available/.test(await main.innerText()));
    for (const node of cluster.nodes) await see(node.node);
    await until('every node tells its version and its disk', async () => (await rest('GET', '/v1/admin/brokers')).brokers.every((broker) => broker.version && broker.diskFreeBytes > 0));
  });

  await check('settings that differ from the defaults stand apart, with the default', async () => {
    await visit('topics/orders/settings');
    const own = page.getByRole('region', { name: 'Custom settings' }).locator('tbody tr');
    await own.first().waitFor();
    assert.deepEqual((await own.allInnerTexts()).map((row) => row.split('\t').slice(0, 3).join(' ')).sort(), [
      'maxAttempts 5 3',
      'maxMessageBytes 8.0 MiB (8388608) 1.0 MiB (1048576)',
      'minInSyncReplicas 1 2',
      'retryBackoffMs 0 ms (0) 1 s (1000)',
      'tracing 100% failures',
    ]);
    await shoot('settings');
  });

  await check('capacity names the busiest topic, and the one that is unused for the longest time', async () => {
    const first = (name) => page.getByRole('region', { name }).locator('tbody tr').first().innerText();
    await until('every leader has answered', async () => {
      await open('capacity');
      return /^orders\s+3\s/.test(await first('Busiest topics')) && /^plain\s+no messages/.test(await first('Least recently used topics'));
    });
    await shoot('capacity');
  });

  await check('numbers keep their digits', async () => {
    await open('topics/orders');
    await see('customer-1');
    await shoot('messages');
    await page.locator('.title .muted').waitFor(); // it knows how many there are
    await publish('orders', { key: 'exact', value: '{"id":9007199254740993,"sum":1.10}' });
    await button('1 new message').click(); // nothing moves by itself
    await see('exact');
    const [at, clock] = [page.locator('tbody time').first(), button(/^UTC/)]; // of the browser, which is in Berlin, or of everybody
    const moment = async (zone) => new Date(`${(await at.innerText()).replace(' ', 'T')}${zone}`).toISOString();
    assert.equal(await moment((await clock.innerText()).slice(3)), await at.getAttribute('datetime'));
    await clock.click();
    assert.equal(await moment('Z'), await at.getAttribute('datetime'));
    await clock.click();
    await open('topics/orders?key=exact');
    await page.locator('tbody a').first().click();
    await see('9007199254740993');
    await see('1.10');
    await shoot('message');
  });

  await check('a message of 5 MB is shown by its beginning and downloads whole', async () => {
    const value = `{"lines":[${'"0123456789abcdef",'.repeat(270_000)}0]}`;
    const { partition, offset } = await publish('orders', { key: 'large', value });
    const sizes = [];
    const note = async (answer) => sizes.push((await answer.body().catch(() => '')).length);
    page.on('response', note);
    await open('topics/orders');
    const place = `topics/orders?partition=${partition}&start=offset&from=${offset}&message=${partition}.${offset}`;
    const millis = await page.evaluate((place) => new Promise((shown) => { // as the page sees it: this machine may be busy with other things
      const started = performance.now();
      new MutationObserver((_, observer) => document.body.innerText.includes('Showing the first') && (observer.disconnect(), shown(performance.now() - started))).observe(document.body, { childList: true, subtree: true, characterData: true });
      location.hash = `#/${place}`;
    }), place);
    console.log(`5 MB shown after ${Math.round(millis)} ms`);
    await see(/Showing the first 64.0 KiB of 4\.\d MiB/);
    assert.ok((await main.innerText()).length < 100_000, 'the page holds the beginning only');
    page.off('response', note);
    assert.ok(Math.max(...sizes) < 500_000, `only the beginning is fetched: ${sizes}`);
    const [saved] = await Promise.all([page.waitForEvent('download'), button('Download value').click()]);
    const chunks = [];
    for await (const chunk of await saved.createReadStream()) chunks.push(chunk);
    assert.equal(hash(Buffer.concat(chunks)), hash(value));
  });

  await check('a value is read by the schema that it names, or shown as bytes with the reason', async () => {
    const { id } = await rest('POST', '/schemas/subjects/plain-value/versions', { schema: JSON.stringify({ type: 'record', name: 'Lamp', fields: [{ name: 'id', type: 'long' }, { name: 'room', type: 'string' }] }) });
    const framed = (schema, ...payload) => Buffer.from([0, 0, 0, 0, schema, ...payload]).toString('base64');
    const known = await publish('plain', { valueBase64: framed(id, 14, 8, 104, 97, 108, 108) });
    await open(`topics/plain?message=0.${known.offset}`);
    await see(/Decoded with plain-value version 1 \(AVRO\)/);
    await see('"hall"');
    await shoot('schema-value');
    const lamp = Buffer.concat([Buffer.from([0, 0, 0, 0, id, 14, 128, 128, 128, 2]), Buffer.alloc(2 << 20, 'x')]); // the length of the room as Avro writes it
    const large = await publish('orders', { key: 'lamp', valueBase64: lamp.toString('base64') });
    await open(`topics/orders?message=${large.partition}.${large.offset}`);
    await see(/Decoded with plain-value version 1 \(AVRO\)\. Showing the first 64.0 KiB of 2.0 MiB/);
    assert.ok((await main.innerText()).length < 100_000, 'the page holds the beginning only');
    const unknown = await publish('plain', { valueBase64: framed(99, 255, 1) });
    await open(`topics/plain?message=0.${unknown.offset}`);
    await see(/Shown as hex because schema decoding failed: .*99/);
    await see(/00 00 00 00 63 ff 01/);
  });

  await check('a message is found by a header and by its time', async () => {
    await topic('trail');
    await publish('trail', { value: 'apples', headers: { order: '17' } });
    const { timestamp } = await publish('trail', { value: 'pears', headers: { order: '18' } });
    await open('find');
    await page.getByLabel(/^Topic/).fill('trail');
    await page.getByLabel(/^Header/).fill('order=17');
    await button('Find').click();
    await see('apples');
    assert.equal(await page.locator('tbody tr').count(), 1);
    await page.getByLabel(/^Header/).fill('');
    const local = await page.evaluate((millis) => new Date(millis - new Date(millis).getTimezoneOffset() * 60_000).toISOString().slice(0, 19), timestamp + 3_600_000);
    await page.getByLabel(/^Published since/).fill(local);
    await button('Find').click();
    await see('No matching messages.');
    await page.getByLabel(/^Published since/).fill('2020-01-01T00:00:00');
    await button('Find').click();
    await see('pears');
  });

  await check('looking takes nothing', async () => {
    await topic('looked');
    await publish('looked', { value: 'mine' });
    const [taken] = await poll('lookers', 'looked', { visibilityMs: 600_000, consumer: 'c7' });
    await open('topics/looked');
    await page.locator('tbody a').first().click();
    await see('Priority');
    await open('groups/lookers');
    await see('c7');
    const { leases } = await rest('GET', '/v1/groups/lookers/leases');
    assert.deepEqual([leases.length, leases[0].attempt, leases[0].offset], [1, 1, taken.offset]);
    await open(`find?what=looked/0/${taken.offset}`);
    await see(/Leased to c7 of lookers, .* left, attempt 1\./);
    await open('groups/lookers');
    await see('In-flight messages');
    await shoot('group');
    await button('Release').click();
    await until('nobody has it', async () => (await rest('GET', '/v1/groups/lookers/leases')).leases.length === 0);
    assert.equal((await poll('lookers', 'looked', { waitMs: 30_000 }))[0].offset, taken.offset);
  });

  await check('an expired message is said to be that', async () => {
    const { offset } = await publish('plain', { value: 'short', headers: { 'goqueue-ttl-ms': '1' } });
    await open(`find?what=plain/0/${offset}`);
    await see(/Expired unread at 20/);
  });

  await check('five refusals, then a dead letter, and its life in order', async () => {
    const { partition, offset } = await publish('orders', { key: 'broken', value: 'x' });
    for (let attempt = 1; attempt <= 5; ) {
      for (const message of await poll('billing', 'orders', { max: 100 })) {
        const isIt = message.partition === partition && message.offset === offset;
        await rest('POST', `/v1/groups/billing/${isIt ? 'nack' : 'ack'}`, isIt ? { receipts: [message.receipt], delayMs: 0, reason: 'no stock' } : { receipts: [message.receipt] });
        attempt += isIt ? 1 : 0;
      }
    }
    await until('a dead letter', async () => (await rest('GET', '/v1/dead-letters')).topics.some((one) => one.topic === 'orders.dlq' && one.letters === 1));
    await open(`find?what=orders/${partition}/${offset}`);
    await until('the verdict', async () => /Dead-lettered by billing\. Reason: no stock\./.test(await main.innerText()));
    assert.equal(await page.locator('.timeline strong', { hasText: 'nacked' }).count() + (await page.locator('.timeline strong', { hasText: 'dead-lettered' }).count() > 0 ? 0 : 1), 5);
    await shoot('find');
  });

  await abandonGroup(kit);
  await redrives(kit);

  await check('a group that is being read goes back to a time as planned', async () => {
    await topic('stream');
    for (const value of ['a', 'b']) await publish('stream', { value });
    const { timestamp } = await publish('stream', { value: 'c' });
    const after = new Date(Math.ceil((timestamp + 1) / 1000) * 1000);
    await until('a second has passed, which is what the field has', () => Date.now() > after.getTime());
    for (const value of ['d', 'e']) await publish('stream', { value });
    const read = await poll('streamers', 'stream', { max: 4 });
    await rest('POST', '/v1/groups/streamers/ack', { receipts: read.map((message) => message.receipt) });
    await poll('streamers', 'stream', { max: 1, visibilityMs: 60_000 }); // and works on the last one
    await open('groups/streamers');
    await button('Reset offsets').click();
    const local = await page.evaluate((millis) => new Date(millis - new Date(millis).getTimezoneOffset() * 60_000).toISOString().slice(0, 19), after.getTime());
    await page.getByLabel('Time (local)').fill(local);
    await button('Preview changes').click();
    await button('Reset: replay 1 offset').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    const group = await rest('GET', '/v1/groups/streamers');
    assert.deepEqual([group.partitions[0].committed, group.state], [3, 'empty']); // no longer paused
    assert.equal((await poll('streamers', 'stream', { max: 1 }))[0].value, 'd');
  });

  await check('an exclusive group with a member goes back as planned, and the member goes on from there', async () => {
    const call = (what, body, expected) => rest('POST', `/v1/groups/keepers/${what}`, body, expected);
    const join = async () => (({ member, epoch }) => ({ member, epoch }))(await call('join', { topics: ['stream'], sessionTimeoutMs: 600_000 }));
    const commit = (who, offset, expected) => call('commit', { ...who, offsets: [{ topic: 'stream', partition: 0, offset }] }, expected);
    const first = await join();
    const read = (await call('poll', { ...first, waitMs: 5000 })).messages;
    assert.equal(read.length, 5);
    await commit(first, 4);
    await open('groups/keepers');
    assert.match(await page.getByRole('region', { name: 'Members' }).locator('tbody tr').innerText(), /127\.0\.0\.1\s+judge\/1\.0\s+none\s+stream\/0$/);
    await shoot('members');
    await button('Reset offsets').click();
    await see('The group is paused during the reset. Its 1 member will resume from the new offsets.');
    await page.getByLabel('Reset to').selectOption('shift');
    await page.getByLabel(/^Shift per partition/).fill('-3');
    await button('Preview changes').click();
    assert.equal(Date.parse(await page.locator('dialog tbody time').getAttribute('datetime')), read[1].timestamp);
    await button('Reset: replay 3 offsets').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    await commit(first, 5, 409); // of what it had read before
    const group = await rest('GET', '/v1/groups/keepers');
    assert.deepEqual([group.partitions[0].committed, group.state], [1, 'empty']);
    assert.deepEqual((await call('poll', { ...(await join()), waitMs: 5000 })).messages.map((message) => message.value), ['b', 'c', 'd', 'e']);
  });

  await check('a keyboard shortcut works as soon as the first page appears', async () => {
    const tab = await kit.context.newPage();
    try {
      await tab.addInitScript(() => new MutationObserver((_, observer) => {
        if (!document.querySelector('h1')) return;
        observer.disconnect();
        for (const key of 'gq') document.body.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
      }).observe(document, { childList: true, subtree: true }));
      await tab.goto(`${kit.proxy.address}#/health`, { timeout: 60_000 });
      await tab.getByRole('heading', { name: 'Consumer groups', level: 1 }).waitFor({ timeout: 60_000 });
    } finally {
      await tab.close();
    }
  });

  await check('a plan that is old is refused, a new one is done as it was shown', async () => {
    await topic('moves');
    for (let i = 0; i < 6; i++) await publish('moves', { value: `${i}` });
    const first = await poll('movers', 'moves', { max: 3 });
    await rest('POST', '/v1/groups/movers/ack', { receipts: first.map((message) => message.receipt) });
    await open('health');
    // By keyboard alone, from the first page on.
    const press = async (...keys) => { for (const key of keys) await page.keyboard.press(key); };
    const reach = async (name) => {
      const where = () => page.evaluate(() => { const { activeElement: one } = document; return one?.closest('label')?.querySelector('span')?.textContent ?? one?.textContent ?? ''; });
      for (let steps = 0; (await where()).trim() !== name; steps++, await press('Tab')) assert.ok(steps < 100, `Tab does not lead to ${name}`);
    };
    await press('g', 'q');
    await page.getByRole('heading', { name: 'Consumer groups' }).waitFor();
    await page.getByRole('link', { name: 'movers', exact: true }).waitFor();
    await reach('movers');
    await press('Enter');
    await button('Reset offsets').waitFor();
    await reach('Reset offsets');
    await press('Enter');
    await reach('Reset to');
    await page.keyboard.type('Earliest');
    await reach('Preview changes');
    await press('Enter');
    await see('replays 3 offsets');
    await page.evaluate(axe);
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      await page.evaluate(() => new Promise(requestAnimationFrame).then(() => Promise.all(document.getAnimations().map((one) => one.finished)))); // colours fade
      const found = await page.evaluate(async () => (await globalThis.axe.run(document, { resultTypes: ['violations'] })).violations.filter((one) => ['serious', 'critical'].includes(one.impact)).map((one) => `${one.id}: ${one.nodes.map((node) => node.html + node.failureSummary).slice(0, 3).join(' ')}`));
      assert.deepEqual(found, [], `the dialog, ${colorScheme}`);
    }
    await shoot('reset');
    const rest3 = await poll('movers', 'moves', { max: 1 });
    await rest('POST', '/v1/groups/movers/ack', { receipts: rest3.map((message) => message.receipt) });
    await reach('Reset: replay 3 offsets');
    await press('Enter');
    await see(/PRECONDITION_FAILED/);
    assert.equal((await rest('GET', '/v1/groups/movers')).partitions[0].committed, 4);
    await page.getByLabel('Reset to').selectOption('latest');
    await page.getByLabel('Reset to').selectOption('earliest');
    await button('Preview changes').click();
    await button('Reset: replay 4 offsets').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    const group = await rest('GET', '/v1/groups/movers');
    assert.deepEqual([group.partitions[0].committed, group.state], [0, 'empty']);
  });

  await check('a delayed message is cancelled and never comes, another one is moved and delivered now', async () => {
    await topic('timed');
    const { partition, offset } = await publish('timed', { value: 'later', delay: '1h' });
    const other = await publish('timed', { value: 'kept', delay: '2h' });
    await rest('POST', '/v1/schedules', { topic: 'plain', name: 'yearly', every: '365d', message: { value: 'report' } });
    await open('schedules');
    await page.getByRole('region', { name: 'Recurring schedules' }).getByRole('cell', { name: '127.0.0.1' }).waitFor(); // who made it
    await visit('schedules/timed');
    await page.getByRole('row', { name: /127\.0\.0\.1 later/ }).waitFor();
    await shoot('delayed');
    await button('Edit').first().click();
    await button('Cancel delivery').click();
    await see(/due 20/);
    await button('Confirm cancellation').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    for (const method of ['GET', 'PATCH']) await rest(method, `/v1/topics/timed/delayed/${partition}/${offset}`, method === 'GET' ? undefined : { deliverAt: Date.now() }, 409);
    const due = async () => (await rest('GET', `/v1/topics/timed/delayed/${other.partition}/${other.offset}`)).deliverAt;
    await button('Edit').click();
    await page.getByLabel('New delivery time (local)').fill('2035-05-05T05:05:05');
    await button('Reschedule').click();
    await page.locator('dialog ins', { hasText: '2035-05-05 03:05:05Z' }).waitFor(); // the browser is in Berlin
    await rest('PATCH', `/v1/topics/timed/delayed/${other.partition}/${other.offset}`, { deliverAt: '2036-01-01T00:00:00Z' });
    await button('Confirm new time').click();
    await see(/PRECONDITION_FAILED/);
    assert.equal(await due(), Date.parse('2036-01-01T00:00:00Z'));
    await page.locator('dialog del', { hasText: '2036' }).waitFor();
    await button('Confirm new time').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    assert.equal(await due(), Date.parse('2035-05-05T03:05:05Z'));
    await button('Edit').click();
    await button('Deliver now').click();
    await page.locator('dialog ins', { hasText: 'delivered immediately' }).waitFor();
    await button('Confirm delivery').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    const came = await poll('timers', 'timed', { waitMs: 30_000 });
    assert.deepEqual(came.map((message) => message.value), ['kept']);
    await open(`find?what=timed/${partition}/${offset}`);
    await see(/^Cancelled at 20.* by 127\.0\.0\.1, before it was due\.$/);
    await shoot('cancelled');
    await open('audit');
    await see('DELETE /v1/topics/{topic}/delayed/{partition}/{offset}');
  });

  await check('deleting takes the name of the topic', async () => {
    await open('topics/moves/settings');
    await button('Delete topic').click();
    await page.getByLabel('Type moves to confirm').fill('move');
    assert.ok(await button('Delete moves').isDisabled());
    await page.getByLabel('Type moves to confirm').fill('moves');
    await button('Delete moves').click();
    await until('it is gone', async () => !(await rest('GET', '/v1/topics')).topics.some((one) => one.name === 'moves'));
  });

  await check('a deleted topic comes back after a look at what does', async () => {
    await open('topics');
    await button('Restore moves').click();
    await button('Preview restore').click();
    await see('moves will be restored with');
    await page.getByRole('dialog').getByRole('button', { name: 'Restore moves' }).click();
    await until('it is back', async () => (await rest('GET', '/v1/topics')).topics.some((one) => one.name === 'moves'));
  });

  await check('schemas are compared, and acts are on record', async () => {
    const version = (fields) => rest('POST', '/schemas/subjects/orders-value/versions', { schema: JSON.stringify({ type: 'record', name: 'Order', fields }) });
    await version([{ name: 'id', type: 'long' }]);
    await version([{ name: 'id', type: 'long' }, { name: 'note', type: 'string', default: '' }]);
    await open('schemas/orders-value');
    await page.locator('ins', { hasText: '"note"' }).first().waitFor();
    await shoot('schema');
    await open('audit');
    await see('DELETE /v1/topics/{topic}');
    await shoot('audit');
  });

  await check('a listener that may only look refuses changes and other hosts', async () => {
    const node = cluster.nodes[2];
    await rest('PATCH', '/v1/admin/config', { set: [{ key: 'console.mode', value: 'read' }], node: node.node });
    const ask = (method, path, headers = {}) => new Promise((resolve, reject) => {
      const [host, port] = node.console.split(':');
      request({ host, port, method, path, headers }, (answer) => resolve((answer.resume(), answer.statusCode))).on('error', reject).end();
    });
    const remove = (name) => ask('DELETE', `/v1/topics/${name}`, { 'content-type': 'application/json' });
    await until('the setting is known there', async () => (await remove('absent')) === 403); // Until then, the node would delete the topic.
    assert.equal(await remove('plain'), 403);
    assert.equal(await ask('GET', '/v1/topics/plain'), 200);
    assert.equal(await ask('GET', '/v1/topics/plain', { host: 'elsewhere.example' }), 421);
    assert.equal(await ask('GET', '/'), 302);
  });

  await plans(kit);
  await queues(kit);
  await jobs(kit);
  await monitoring(kit);

  await check('axe finds nothing serious on any page, light or dark, and a window of 375 pixels needs no scrolling to the side', async () => {
    const faults = async (asked) => page.evaluate(async (asked) => {
      await new Promise(requestAnimationFrame);
      await Promise.all(document.getAnimations().filter((one) => Number.isFinite(one.effect.getComputedTiming().endTime)).map((one) => one.finished)); // colours fade
      return (await globalThis.axe.run(document, { resultTypes: ['violations'], ...asked })).violations.filter((one) => ['serious', 'critical'].includes(one.impact)).map((one) => `${one.id}: ${one.nodes.map((node) => node.html).slice(0, 3).join(' ')}`);
    }, asked);
    await open('health');
    await page.locator('.chart', { hasText: 'Messages per second' }).locator('dd', { hasText: /\d/ }).first().waitFor(); // the cluster has worked for a minute by now
    await shoot('health');
    await page.evaluate(axe);
    for (const place of places) {
      await visit(place);
      assert.deepEqual(await faults({}), [], place);
      if (process.env.SKIP_REPEATS && !['health', 'topics/orders', places.at(-1)].includes(place)) continue;
      await page.emulateMedia({ colorScheme: 'dark' });
      assert.deepEqual(await faults({ runOnly: ['color-contrast'] }), [], `${place}, dark`); // the rest is the same
      await shoot(`dark-${place.replace(/\W/g, '-')}`);
      await page.emulateMedia({ colorScheme: 'light' });
      await page.setViewportSize({ width: 375, height: 740 });
      const [content, window] = await page.evaluate(async () => {
        for (let frames = 0; frames < 2; frames++) await new Promise(requestAnimationFrame); // charts follow the window
        return [document.documentElement.scrollWidth, innerWidth];
      });
      assert.ok(content <= window, `${place} is ${content} wide`);
      if (place === 'health' || place === 'topics/orders') await shoot(`narrow-${place.replace(/\W/g, '-')}`);
      if (place !== places.at(-1)) await page.setViewportSize({ width: 1280, height: 760 });
    }
    await button('Menu').click();
    await page.getByRole('link', { name: 'Topics' }).click();
    await page.getByRole('heading', { name: 'Topics' }).waitFor();
    await page.setViewportSize({ width: 1280, height: 760 });
  });

  await badInput(kit);
  await access(kit);

  await check('a node that was killed is named, and another one goes on with its redrive', async () => {
    const gone = cluster.nodes[2];
    const redriven = await redriveThrough(kit, gone.node);
    await open('health');
    process.kill(gone.process, 'SIGKILL');
    const started = Date.now();
    await until('the node is named', async () => /n3.* is unreachable|(is|are) under-replicated|unreachable/s.test(await page.locator('.verdict').innerText()));
    console.log(`named after ${Date.now() - started} ms`);
    await see(/Since 20/);
    const [one, other] = cluster.nodes.map((node) => restOf(node.http));
    const times = async (ask) => Object.entries(await ask('GET', '/v1/admin/health')).filter(([name, since]) => name.endsWith('SinceMs') && since !== null);
    await until('all nodes tell the same time', async () => { const told = await times(one); return told.length > 0 && JSON.stringify(told) === JSON.stringify(await times(other)); });
    await shoot('node-gone');
    await page.getByRole('link', { name: 'Open the runbook' }).first().click();
    await see(/has not responded|no available replica|Fewer replicas|has been under-replicated/);
    await redriven();
  });
}
