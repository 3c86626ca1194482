// On a node that asks everybody who they are: who may see what, and the keys that say who somebody is.
import { manyTopics } from './many.mjs';

export async function access(kit) {
  const { check, until, context, assert } = kit;
  const node = await kit.startGuarded();
  const call = (key, method, path, body) => fetch(`http://${node.http}${path}`, { method, headers: { 'content-type': 'application/json', authorization: `Bearer ${key}` }, body: body && JSON.stringify(body) });
  const admin = (method, path, body) => call(node.key, method, path, body).then(async (answer) => (answer.status === 204 ? undefined : answer.json()));
  const guest = await context.newPage();
  const button = (name) => guest.getByRole('button', { name, exact: true });
  const enter = async (key) => { await guest.getByLabel('API key or token').fill(key); await button('Sign in').click(); };
  await guest.goto(`http://${node.http}/console/`);

  await check('keys are made, rotated and revoked, and each counts as long as it was shown', async () => {
    await enter(node.key);
    await guest.getByRole('link', { name: 'API keys' }).click();
    const isKnown = async (key) => (await call(key, 'GET', '/v1/session')).status === 200;
    const taken = async () => {
      const secret = await guest.locator('dialog code', { hasText: 'gqk_' }).innerText();
      await button('Done').click();
      return secret;
    };
    await button('New key').click();
    await guest.getByLabel(/^User/).fill('=cleo <b>');
    await guest.getByRole('checkbox', { name: /viewer/ }).check();
    await button('Create key').click();
    const first = await taken();
    assert.ok(await isKnown(first));
    const row = guest.locator('tbody tr', { hasText: '=cleo <b>' });
    await row.getByRole('button', { name: 'Rotate' }).click();
    await guest.getByLabel(/^Keep the old key valid/).fill('0');
    await guest.getByText('expires immediately').waitFor();
    await button('Rotate key').click();
    const second = await taken();
    assert.deepEqual([await isKnown(first), await isKnown(second)], [false, true]);
    await row.filter({ hasText: 'until revoked' }).getByRole('button', { name: 'Revoke' }).click();
    await guest.getByRole('dialog').locator('del').first().waitFor();
    await button('Revoke key').click();
    await guest.locator('dialog').waitFor({ state: 'detached' });
    assert.equal(await isKnown(second), false);
  });

  await manyTopics({ check, guest, admin, until, assert });
  await guest.getByRole('button', { name: /^Sign out/ }).click();

  await check('who is asked for a key sees what it may see, and is asked again when it has expired', async () => {
    for (const name of ['mine', 'theirs']) await admin('POST', '/v1/topics', { name, partitions: 1 });
    const later = await admin('POST', '/v1/topics/mine/publish', { value: 'later', delay: '1h' });
    const waiting = `/v1/topics/mine/delayed/${later.partition}/${later.offset}`;
    await admin('DELETE', `${waiting}?plan=${(await admin('DELETE', `${waiting}?dryRun=true`)).id}`);
    await until('the life of the message says who cancelled', async () => JSON.stringify(await admin('GET', `/v1/traces/search?topic=mine&partition=${later.partition}&offset=${later.offset}`)).includes('"reason":"by admin-key-file"'));
    const { entries } = await admin('GET', '/v1/admin/audit');
    assert.ok(entries.some((one) => one.act.startsWith('DELETE') && one.act.includes('delayed') && one.user), `the history says who cancelled: ${JSON.stringify(entries)}`);
    const first = await admin('POST', '/v1/admin/keys', { user: 'ann' });
    await admin('POST', '/v1/admin/acls', { rules: [{ user: 'ann', actions: ['describe', 'consume'], resource: 'topic', name: 'mine' }] });
    await enter('gqk_wrong');
    await guest.getByText('UNAUTHENTICATED').waitFor();
    await enter(first.secret);
    await guest.getByRole('link', { name: 'Topics', exact: true }).click();
    await guest.getByRole('link', { name: 'mine' }).click();
    await guest.getByRole('heading', { name: 'mine' }).waitFor();
    assert.deepEqual([await guest.getByText('theirs').count(), await guest.getByRole('link', { name: 'Audit log' }).count()], [0, 0]);
    const second = await admin('POST', '/v1/admin/keys', { user: 'ann' });
    await admin('DELETE', `/v1/admin/keys/${first.id ?? first.key?.id}`);
    await guest.getByLabel('API key or token').waitFor(); // with the next question of the page
    await enter(second.secret);
    await guest.getByRole('heading', { name: 'mine' }).waitFor(); // where one was
  });
  await guest.close();
  await node.stop();
}
