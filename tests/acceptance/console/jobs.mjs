// The Jobs pages, the Jobs tab of a group, and the controls of a schedule.
import { restOf } from './cluster.mjs';

export async function jobs({ check, open, see, shoot, publish, poll, until, topic, rest, page, cluster, axe, assert }) {
  const button = (name) => page.getByRole('button', { name, exact: true });
  const confirm = async (name) => {
    await page.locator('dialog').getByRole('button', { name, exact: true }).click();
    await page.locator('dialog').waitFor({ state: 'detached' });
  };
  const show = (state) => page.getByRole('navigation', { name: 'Job states' }).getByRole('link', { name: state }).click();
  const settle = (verb, message, more) => rest('POST', `/v1/groups/senders/${verb}`, { receipts: [message.receipt], ...more });
  const counts = async () => (await rest('GET', '/v1/groups/senders/jobs/counts')).counts;
  const send = (i, more) => publish('newsletters', { key: `customer-${i}`, value: JSON.stringify({ to: `user${i}@example.org`, template: 'welcome' }), headers: { 'message-type': 'SendMail' }, ...more });
  const checkAccessibility = async () => {
    await page.evaluate(axe);
    assert.deepEqual((await page.evaluate(() => globalThis.axe.run())).violations.map((one) => `${one.id}: ${one.nodes[0].html}`), []);
  };
  let running;

  await check('the Jobs tab shows each state, with the error beside the payload', async () => {
    await topic('newsletters');
    for (let i = 0; i < 7; i++) await send(i);
    await rest('PUT', '/v1/groups/senders', { settings: { topics: ['newsletters'], retryScheduleMs: [7_200_000], maxAttempts: 5, visibilityMs: 600_000, durableLeases: true } });
    const leased = [];
    while (leased.length < 7) leased.push(...(await poll('senders', 'newsletters', { consumer: 'mailer-1' })));
    for (const message of leased.slice(0, 3)) await settle('nack', message, { reason: 'SmtpError: connection timed out\n    at send (mailer.js:17)' });
    await settle('nack', leased[3], { reason: '<img src=x onerror=alert(1)> is no address' });
    await settle('snooze', leased[4], { delayMs: 3_600_000, reason: '429 from the mail provider' });
    await settle('reject', leased[5], { reason: 'no such mailbox' });
    await settle('visibility', (running = leased[6]), { visibilityMs: 600_000, progress: '300 of 1200 recipients' });
    await send(7);
    await send(8, { delay: '1d' });

    await open('groups/senders');
    await page.locator('main').getByRole('link', { name: /^Jobs/ }).click();
    for (const text of ['<img src=x onerror=alert(1)> is no address', '1 of 5', 'SendMail', 'user0@example.org']) await see(text);
    await shoot('jobs');
    await page.getByRole('link', { name: '0/0', exact: true }).click();
    await see('at send (mailer.js:17)');
    await shoot('job');
    await checkAccessibility();
    for (const [state, text] of [['Running', '300 of 1200 recipients'], ['Delayed', '429 from the mail provider'], ['Waiting', 'user7@example.org'], ['Dead', 'no such mailbox']]) {
      await show(state);
      await see(text);
      await shoot(`jobs-${state.toLowerCase()}`);
    }
  });

  await check('the first click applies a typed filter, a snoozed job can be dead-lettered, and the tabs do not scroll', async () => {
    const preview = async (name, text) => {
      await button(name).click({ delay: 100 });
      await see(text);
      await confirm('Close');
    };
    await show('Retrying');
    await see('user0@example.org');
    await page.getByLabel('Error contains').pressSequentially('SmtpError');
    await preview('Cancel all', '3 jobs will be cancelled.');
    await show('Delayed');
    await see('429 from the mail provider');
    await preview('Dead-letter all', '1 job will be dead-lettered.');
    assert.equal(await page.locator('.tabs').evaluate((tabs) => tabs.scrollHeight - tabs.clientHeight), 0);
  });

  await check('jobs are retried, dead-lettered and cancelled after a preview', async () => {
    await show('Retrying');
    await page.getByLabel('Job newsletters/0/3').check();
    await button('Dead-letter (1)').click();
    await confirm('Dead-letter 1 job');
    await page.getByLabel('Job newsletters/0/0').check();
    await button('Retry now (1)').click();
    await confirm('Retry 1 job');
    assert.ok((await poll('senders', 'newsletters', { waitMs: 30_000 })).some((message) => message.offset === 0 && message.attempt === 2));
    await button('Cancel all').click();
    await see('2 jobs will be cancelled.');
    await shoot('jobs-cancel');
    await confirm('Cancel 2 jobs');
    await see('No jobs are retrying.');
    await show('Running');
    await page.getByLabel(`Job newsletters/0/${running.offset}`).check();
    await button('Cancel (1)').click();
    await confirm('Cancel 1 job');
    await see('Cancelling');
    assert.equal((await counts()).dead, 2);
  });

  await check('a schedule is paused, run now and resumed', async () => {
    const control = (name) => page.getByRole('row', { name: /newsletters.*digest|digest.*newsletters/ }).getByRole('button', { name, exact: true }).click();
    const schedule = () => rest('GET', '/v1/schedules/newsletters/digest');
    await rest('PUT', '/v1/schedules/newsletters/digest', { cron: '0 9 29 2 *', message: { value: 'digest' } });
    await open('schedules');
    await control('Pause');
    await confirm('Pause schedule');
    await until('the schedule is paused', async () => (await schedule()).paused);
    await control('Run now');
    await confirm('Run schedule');
    await until('the schedule has run', async () => (await schedule()).lastRun > 0);
    await shoot('schedule-paused');
    await control('Resume');
    await confirm('Resume schedule');
    await until('the schedule is resumed', async () => !(await schedule()).paused);
  });

  const markup = '<img src=x onerror=alert(2)>';
  const lease = async () => (await poll('album-zip', 'albums', { waitMs: 30_000 }))[0];
  const report = (verb, { receipt }, more) => rest('POST', `/v1/groups/album-zip/${verb}`, { receipts: [receipt], ...more });

  await check('the job history is turned on in the topic settings', async () => {
    await topic('albums');
    await rest('PUT', '/v1/groups/album-zip', { settings: { topics: ['albums'], visibilityMs: 600_000, durableLeases: true } });
    await open('groups/album-zip/jobs?state=finished');
    await see('No job history is available.');
    await see('jobHistoryMs');
    await open('topics/albums/settings');
    await page.getByRole('row', { name: /^jobHistoryMs off/ }).waitFor();
    await button('Change settings').click();
    await page.getByLabel('jobHistoryMs').fill('7d');
    await button('Preview changes').click();
    await confirm('Change 1 setting');
    assert.equal((await rest('GET', '/v1/topics/albums')).settings.jobHistoryMs, 604_800_000);
    // The history starts when the partition's leader applies the setting, which can be after the response.
    for (const { node, http } of cluster.nodes) {
      await until(`${node} has the setting`, async () => (await restOf(http)('GET', '/v1/topics/albums')).settings.jobHistoryMs > 0);
    }
  });

  await check('a job is found by its id from the menu, and its page follows it to its result', async () => {
    const messageId = 'album/7?<b>&#';
    await publish('albums', { messageId, value: '{"album":7}' });
    await report('nack', await lease(), { reason: 'DiskError: no space\n    at zip (export.js:4)', delayMs: 0 });
    const message = await lease();
    await report('visibility', message, { visibilityMs: 600_000, progress: '12 of 40 photos' });
    await page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Jobs' }).click();
    await page.getByRole('link', { name: 'album-zip' }).waitFor();
    await shoot('job-queues');
    await checkAccessibility();
    await page.getByLabel('Find a job by ID').fill(messageId);
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: /^albums\/0\// }).click();
    await see('12 of 40 photos');
    await report('ack', message, { result: JSON.stringify({ url: '/files/7.zip', title: markup }) });
    for (const text of [markup, messageId, 'Finished', 'at zip (export.js:4)']) await see(text);
    assert.equal(await page.locator('main img, main b').count(), 0);
    await shoot('job-page');
    await checkAccessibility();
  });

  await check('finished and cancelled jobs are listed, and a schedule shows its last outcome', async () => {
    await publish('albums', { messageId: 'unwanted', value: 'album 8' });
    await rest('POST', '/v1/groups/album-zip/jobs/cancel', { topic: 'albums', messageIds: ['unwanted'] });
    await page.getByRole('link', { name: 'Jobs of album-zip' }).click();
    await show('Finished');
    await see(markup);
    await shoot('jobs-finished');
    await show('Cancelled');
    await page.getByRole('row', { name: /album 8/ }).getByRole('link').click();
    await page.getByRole('link', { name: "Open the job's page" }).click();
    await see('Jobs of album-zip');
    await see('unwanted');
    await page.goBack();
    await page.getByLabel('Find a job by ID').fill('missing');
    await publish('albums', { value: 'album 9', delay: '1d' });
    await page.getByRole('link', { name: /^Delayed ~?1/ }).waitFor(); // A refresh keeps the typed text.
    await page.keyboard.press('Enter');
    await see('No job was found.');

    await rest('PUT', '/v1/schedules/albums/leap', { cron: '0 9 29 2 *', message: { value: 'all', unique: true } });
    await rest('POST', '/v1/schedules/albums/leap/run');
    await report('ack', await lease());
    await open('schedules');
    await page.getByRole('row', { name: /leap.*finished/ }).waitFor();
  });

  await check('job lists show ids and replaced runs, filter by type, and put the newest dead jobs first', async () => {
    for (const [messageId, type] of [['older', 'Zip'], [markup, 'Tar']]) {
      await publish('albums', { messageId, value: 'broken', headers: { 'message-type': type } });
      await report('reject', await lease());
      await until('the job is dead', async () => (await rest('GET', '/v1/groups/album-zip/jobs?state=dead')).jobs.some((job) => job.message.messageId === messageId));
    }
    await open('groups/album-zip/jobs?state=dead');
    await see('older');
    assert.ok((await page.locator('tbody tr').first().innerText()).includes(markup));
    await page.getByLabel('Type', { exact: true }).fill('Zip');
    await page.keyboard.press('Enter');
    await see('1 job on this page');
    await see('older');

    for (const value of ['stale', 'fresh']) await publish('albums', { messageId: 'sync', value, replace: true });
    await open('groups/album-zip/jobs?state=cancelled');
    await page.getByRole('row', { name: /Replaced.*sync.*stale/ }).getByRole('link').click();
    await page.getByRole('link', { name: 'Open the newer run' }).click();
    await see('fresh');
    await report('ack', await lease());
  });

  await check('a finished job runs again with its whole message, unless a run is pending or the message is gone', async () => {
    const runAgain = async (id) => {
      await open(`jobs/album-zip?topic=albums&id=${id}`);
      await button('Run again').click();
    };
    const idOf = (message) => message.headers['goqueue-message-id'];
    const ownOf = ({ key, valueBase64, priority, headers }) => [key, valueBase64, priority, headers['message-type'], headers.tag, headers['goqueue-max-attempts']];
    const valueBase64 = Buffer.alloc(6000, 255).toString('base64');
    await publish('albums', { messageId: 'large', key: 'k', valueBase64, priority: 'high', maxAttempts: 2, headers: { 'message-type': 'Zip', tag: ['a', 'b'] } });
    const original = await lease();
    await report('ack', original);
    await runAgain('large');
    await checkAccessibility();
    await confirm('Enqueue job');
    const copy = await lease();
    assert.deepEqual(ownOf(copy), ownOf(original));
    assert.notEqual(idOf(copy), 'large');
    await report('ack', copy);

    await runAgain('sync');
    await publish('albums', { messageId: 'sync', value: 'pending', unique: true });
    await button('Enqueue job').click();
    await see('Another run of this unique job is pending.');
    await report('ack', await lease());
    await confirm('Enqueue job');
    const run = await lease();
    assert.deepEqual([idOf(run), run.value, run.headers['goqueue-replace']], ['sync', 'fresh', undefined]);
    await report('ack', run);

    await runAgain('large');
    await rest('DELETE', '/v1/topics/albums/partitions/0/messages?before=latest');
    await button('Enqueue job').click();
    await see('Its message no longer exists.');
  });
}
