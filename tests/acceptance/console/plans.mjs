// Acts that people regret: shown before they are done, and refused when somebody else was quicker.
import { restOf } from './cluster.mjs';
import { letterKit } from './redrives.mjs';

export async function plans(kit) {
  const { check, open, see, shoot, until, rest, page, assert, topic, publish, poll, cluster } = kit;
  const { button, letters, giveUp } = letterKit(kit);
  const dialog = page.getByRole('dialog');
  const closed = () => page.locator('dialog').waitFor({ state: 'detached' });

  await check('a tenant is limited as it was shown, and not when somebody else was quicker', async () => {
    await rest('POST', '/v1/tenants', { name: 'acme' });
    const limit = async () => ((await rest('GET', '/v1/quotas')).quotas ?? []).find((one) => one.tenant === 'acme')?.maxTopics;
    await open('capacity');
    await see('free');
    await button('Set quotas for acme').click();
    await dialog.getByLabel('Topics').fill('3');
    await button('Preview changes').click();
    await dialog.getByRole('table').waitFor();
    await shoot('limits');
    await rest('PATCH', '/v1/quotas', { tenant: 'acme', maxTopics: 5 });
    await button('Set quotas').click();
    await see(/PRECONDITION_FAILED/);
    assert.equal(await limit(), 5);
    await dialog.locator('del', { hasText: '5' }).waitFor(); // the new plan is there already
    await button('Set quotas').click();
    await closed();
    assert.equal(await limit(), 3);
    await kit.visit('audit');
    await page.locator('tbody tr', { hasText: 'PATCH /v1/quotas' }).getByText('5 → 3').waitFor();
    await shoot('audit-changes');
  });

  await check('a leadership is handed over, and partitions are added', async () => {
    await topic('handed');
    const partition = async () => (await rest('GET', '/v1/topics/handed')).partitions[0];
    await until('others can take over', async () => (await partition()).inSync.length === 3);
    const before = (await partition()).leader;
    await open('topics/handed/partitions');
    await button('Transfer leader').click();
    await dialog.locator('ins').first().waitFor();
    await shoot('hand-over');
    await button(/^Transfer to/).click();
    await closed();
    assert.notEqual((await partition()).leader, before);
    await button('Add partitions').click();
    await page.getByLabel('Total partitions').fill('4');
    await button('Add 3 partitions').click();
    await closed();
    await until('they are there', async () => (await rest('GET', '/v1/topics/handed')).partitions.length === 4);
  });

  await check('old messages are deleted up to an offset, and all of them after their topic was written', async () => {
    await topic('old');
    for (let i = 0; i < 5; i++) await publish('old', { value: `${i}` });
    const start = async () => (await rest('GET', '/v1/topics/old/partitions/0/offsets')).logStartOffset;
    const remove = async (before, messages) => {
      await button('Delete messages').click();
      await dialog.getByLabel(/^First offset/).fill(before);
      await button('Preview changes').click();
      await dialog.locator('del', { hasText: messages }).waitFor();
      assert.ok(await button('Delete messages from old/0').isDisabled());
      await page.getByLabel('Type old to confirm').fill('old');
      await button('Delete messages from old/0').click();
      await closed();
      return start();
    };
    await open('topics/old/partitions');
    assert.equal(await remove('3', '3'), 3);
    await button('Delete messages').click();
    await dialog.getByLabel(/^First offset/).fill('99');
    await button('Preview changes').click();
    await dialog.getByRole('alert').waitFor(); // there is no such offset
    await button('Cancel').click();
    assert.equal(await remove('', '2'), 5);
  });

  await check('the controller moves, and leaderships go back to where they belong', async () => {
    await topic('spread', {}, 3);
    const partitions = async () => (await rest('GET', '/v1/topics/spread')).partitions;
    await until('others can take over', async () => (await partitions()).every((one) => one.inSync.length === 3));
    const [{ leader, replicas }] = await partitions();
    await rest('POST', '/v1/admin/transfer-leader', { topic: 'spread', partition: 0, to: replicas.find((node) => node !== leader) });
    await open('cluster');
    await button('Balance leaders').click();
    await dialog.getByText('leader of spread/0').waitFor();
    await dialog.getByRole('button', { name: 'Balance leaders' }).click();
    await closed();
    assert.equal((await partitions())[0].leader, replicas[0]);
    const controller = async () => (await rest('GET', '/v1/admin/cluster')).controller;
    const next = (await controller()) === 'n1' ? 'n2' : 'n1';
    await button(`Make ${next} controller`).click();
    await dialog.locator('ins', { hasText: next }).waitFor();
    await dialog.getByRole('button', { name: `Make ${next} controller` }).click();
    await closed();
    await until('it leads', async () => (await controller()) === next);
  });

  await topic('heavy'); // before the fourth node could get a replica of it
  const stop = await cluster.join('n4', (await rest('GET', '/v1/admin/brokers')).brokers);
  await check('moves are made slower and turned back, as shown', async () => {
    for (let i = 0; i < 20; i++) await publish('heavy', { value: 'x'.repeat(500_000) });
    const { replicas } = (await rest('GET', '/v1/topics/heavy')).partitions[0];
    await rest('POST', '/v1/admin/reassignments', { moves: [{ topic: 'heavy', partition: 0, to: [...replicas.slice(0, 2), 'n4'] }], bytesPerSecond: 131072 }, 202);
    await open('cluster');
    await button('Change throttle').click();
    await page.getByLabel(/^Throttle \(MiB\/s/).fill('0.0625');
    await dialog.locator('del', { hasText: '131072' }).waitFor();
    await dialog.getByRole('button', { name: 'Change throttle' }).click();
    await closed();
    assert.equal((await rest('GET', '/v1/admin/reassignments')).bytesPerSecond, 65536);
    await button('Cancel reassignments').click();
    await dialog.locator('ins').first().waitFor();
    await dialog.getByRole('button', { name: 'Cancel reassignments' }).click();
    await closed();
    assert.deepEqual((await rest('GET', '/v1/topics/heavy')).partitions[0].replicas, replicas);
    await rest('PATCH', '/v1/admin/reassignments', { bytesPerSecond: 0 });
  });

  await check('a node that joins may vote, and is removed when it has gone', async () => {
    await open('cluster');
    await button('Promote n4 to voter').click();
    await dialog.locator('ins', { hasText: 'voter' }).waitFor();
    await dialog.getByRole('button', { name: 'Promote n4 to voter' }).click();
    await closed();
    const member = async () => (await rest('GET', '/v1/admin/brokers')).brokers.find((one) => one.node === 'n4');
    await until('it votes', async () => (await member()).quorumRole === 'voter');
    await stop();
    await button('Remove n4').click();
    await dialog.locator('del').first().waitFor();
    await dialog.getByRole('button', { name: 'Remove n4' }).click();
    await closed();
    assert.equal(await member(), undefined);
  });

  await check('draining a node that the others have no room for is refused before anything happens', async () => {
    await open('cluster');
    await button('Drain n3').click();
    await dialog.getByText('INVALID_REPLICATION_FACTOR').waitFor();
    await shoot('drain');
    assert.ok(await dialog.getByRole('button', { name: 'Drain n3' }).isDisabled());
    await button('Cancel').click();
  });

  await check('dead letters that nobody needs are dropped after their topic was written', async () => {
    await giveUp('waste', 3);
    await open('letters/waste.dlq');
    await button('Discard 3').click();
    await see('3 messages will be discarded');
    await shoot('discard');
    await page.getByLabel('Type waste to confirm').fill('waste');
    await button('Discard 3 messages').click();
    await closed();
    await until('they are gone', async () => (await letters('waste')) === 0);
  });

  await check('a group goes back by some messages, to where another one is, and away; a message says whose reset skipped it', async () => {
    await topic('steps');
    for (let i = 0; i < 4; i++) await publish('steps', { value: `${i}` });
    const ack = async (group, max) => rest('POST', `/v1/groups/${group}/ack`, { receipts: (await poll(group, 'steps', { max })).map((message) => message.receipt) });
    await ack('front', 4);
    await ack('back', 1);
    const place = async () => (await rest('GET', '/v1/groups/front')).partitions[0].committed;
    const reset = async (target, label, value) => {
      await button('Reset offsets').click();
      await page.getByLabel('Reset to').selectOption(target);
      await dialog.getByLabel(new RegExp(`^${label}`)).fill(value);
      await button('Preview changes').click();
      await button(/^Reset:/).click();
      await closed();
      return place();
    };
    await open('groups/front');
    assert.equal(await reset('shift', 'Shift per partition', '-2'), 2);
    assert.equal(await reset('group', 'Group', 'back'), 1);
    await restOf(cluster.nodes[1].http)('POST', '/v1/groups/back/reset-offsets', { topic: 'steps', to: 'latest' }); // which another node records
    await kit.visit('find?what=steps/0/2');
    await see(/^Skipped by 127\.0\.0\.1’s offset reset of back at 20.*\. Waiting for delivery to front\.$/);
    await shoot('skipped');
    await kit.visit('groups/front');
    await button('Delete group').click();
    await page.getByLabel('Type front to confirm').fill('front');
    await dialog.getByRole('button', { name: 'Delete front' }).click();
    await until('it is gone', async () => !(await rest('GET', '/v1/groups')).groups.some((one) => one.group === 'front'));
  });

  await check('a schema is checked before it is registered', async () => {
    const order = (...more) => JSON.stringify({ type: 'record', name: 'Step', fields: [{ name: 'id', type: 'long' }, ...more] });
    await open('schemas');
    await button('Register a schema').click();
    await dialog.getByLabel(/^Subject/).fill('steps-value');
    await page.getByLabel('Schema', { exact: true }).fill(order());
    await button('Register').click();
    await page.getByRole('heading', { name: 'steps-value' }).waitFor();
    await button('New version').click();
    await page.getByLabel('Schema', { exact: true }).fill(order({ name: 'room', type: 'string' }));
    await button('Check compatibility').click();
    await see('The schema is not compatible with earlier versions.');
    await shoot('schema-check');
    assert.ok(await button('Register').isDisabled());
    await page.getByLabel('Schema', { exact: true }).fill(order({ name: 'room', type: 'string', default: '' }));
    await button('Register').click();
    await closed();
    await button('Delete version 2').waitFor();
  });
}
