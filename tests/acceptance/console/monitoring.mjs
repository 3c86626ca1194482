// Consumer activity, charts, partition statistics, settings with units, ACLs and similar dead-letter reasons.

/** Leaves a backlog without a consumer. Called early, because a group counts as stalled only after a minute. */
export async function abandonGroup({ topic, poll, publish, rest }) {
  await topic('exports');
  for (const value of ['a', 'b', 'c']) await publish('exports', { value });
  const leased = await poll('exporters', 'exports', { waitMs: 30_000, consumer: 'exporter-1' });
  await rest('POST', '/v1/groups/exporters/visibility', { receipts: leased.map((message) => message.receipt), visibilityMs: 0 });
}

export async function monitoring({ check, open, visit, see, shoot, publish, poll, until, topic, rest, page, assert }) {
  const button = (name) => page.getByRole('button', { name, exact: true });
  const row = (name) => page.getByRole('row', { name });
  const confirm = async (name) => {
    await button(name).click();
    await page.locator('dialog').waitFor({ state: 'detached' });
  };

  await check('dead letters with similar reasons form one row, and a redrive selects exactly that row', async () => {
    await topic('invoices');
    const reasons = ['order 17 not found', 'order 4711 not found\n  at Load()', 'card declined'];
    for (const reason of reasons) {
      await publish('invoices', { value: reason });
      const [{ receipt }] = await poll('invoicing', 'invoices', { waitMs: 30_000 });
      await rest('POST', '/v1/groups/invoicing/reject', { receipts: [receipt], reason });
    }
    await open('letters/invoices.dlq?exact=true');
    await see('3 reasons');
    await page.getByRole('link', { name: 'Group similar reasons' }).click();
    await row(/^order \* not found/).getByRole('button', { name: 'Redrive 2' }).click();
    await button('Preview changes').click();
    await confirm('Redrive 2 messages to invoices');
    const remaining = async () => (await rest('GET', '/v1/dead-letters/invoices.dlq')).reasons.map(({ reason }) => reason).join();
    await until('only the other reason remains', async () => (await remaining()) === 'card declined');
  });

  await check('an ACL is created, tested and deleted', async () => {
    const fill = async (name) => {
      await page.getByLabel('User name').fill('reporting');
      await page.getByLabel(/^Resource name/).fill(name);
    };
    await open('acls');
    await button('New ACL').click();
    await fill('export*');
    await page.getByRole('checkbox', { name: 'consume' }).check();
    await button('Preview changes').click();
    await confirm('Create ACL');
    await button('Test access').click();
    for (const [name, decision] of [['exports', /^Allowed$/], ['orders', /^Denied$/]]) {
      await fill(name);
      await button('Test').click();
      await see(decision);
    }
    await confirm('Close');
    await visit('acls?search=exports');
    await row(/User reporting allow consume topic export\*/).getByRole('button', { name: 'Delete' }).click();
    await confirm('Delete ACL');
    assert.deepEqual((await rest('GET', '/v1/admin/acls')).rules, []);
  });

  await check('settings have descriptions and accept units', async () => {
    await open('topics/exports/settings');
    await row(/^retentionMs 7 d \(604800000\) Retention time/).waitFor();
    assert.equal(await page.locator('td.description:empty').count(), 0);
    await button('Change settings').click();
    await page.getByLabel('retentionMs', { exact: true }).fill(' 1.5 h');
    await page.getByLabel('segmentBytes', { exact: true }).fill('2MiB');
    await button('Preview changes').click();
    await confirm('Change 2 settings');
    const { settings } = await rest('GET', '/v1/topics/exports');
    assert.deepEqual([settings.retentionMs, settings.segmentBytes], [5_400_000, 2 << 20]);
  });

  await check('the overview reports stalled groups and dead letters, and the history exists before a page opens', async () => {
    const history = async () => (await rest('GET', '/v1/groups/exporters/history')).points;
    await until('the backlog is sampled', async () => (await history()).filter((point) => point.lag === 3).length >= 4);
    await until('the group stalls', async () => (await rest('GET', '/v1/groups/exporters/consumers')).stats.activity === 'stalled');
    await open('health');
    await see(/^Needs attention: \d+ stalled groups?, .*dead letters\.$/);
    await page.getByRole('link', { name: 'invoices: 1' }).waitFor();
    await visit('topics/exports/partitions');
    const { highWatermark } = await rest('GET', '/v1/topics/exports/partitions/0/offsets');
    await row(new RegExp(`^0 0 ${highWatermark} 3 [\\d.]+ (Ki)?B`)).waitFor();
    await page.getByRole('link', { name: 'Consumers', exact: true }).click();
    await row(/^exporters stalled 0 3/).getByRole('link').click();
    await page.locator('.chart', { hasText: 'Consumer lag' }).locator('dd', { hasText: /^3$/ }).waitFor();
    const points = await history();
    assert.ok(points.some((point) => point.publishRate > 0) && points.filter((point) => point.lag === 3).length >= 6);
    await poll('exporters', 'exports', { max: 2, consumer: 'exporter-2', visibilityMs: 600_000 });
    await open('groups/exporters');
    await row(/^exporter-2 active (now|.* ago) 2 /).waitFor();
    await shoot('consumers');
  });
}
