// Declared groups, SQS queues, purges and targeted redrives.
export async function queues({ check, open, see, shoot, publish, poll, until, topic, rest, page, cluster, assert }) {
  const button = (name) => page.getByRole('button', { name, exact: true });
  const confirm = async (name) => {
    await button(name).click();
    await page.locator('dialog').waitFor({ state: 'detached' });
  };

  await check('a group is declared, and its settings are changed and unset', async () => {
    await topic('parcels');
    await open('groups');
    await button('New group').click();
    await page.getByLabel(/^Name/).fill('couriers');
    await page.getByLabel(/^Topics/).fill(' parcels, ');
    await page.getByLabel(/^Maximum attempts/).fill('7');
    await page.getByLabel(/^Retry schedule/).fill('5s, 6M');
    await see('Retry schedule is not valid.');
    await page.getByLabel(/^Retry schedule/).fill('5s,5 min, 2h');
    await shoot('new-group');
    await confirm('Create group');
    await see('5s, 5m, 2h');
    await button('Change settings').click();
    await page.getByLabel(/^Maximum attempts/).fill('');
    await page.getByLabel(/^Durable leases/).selectOption('on');
    await confirm('Save settings');
    const { topics, maxAttempts, retryScheduleMs, durableLeases } = (await rest('GET', '/v1/groups/couriers')).settings;
    assert.deepEqual([topics, maxAttempts, retryScheduleMs, durableLeases], [['parcels'], null, [5000, 300_000, 7_200_000], true]);
  });

  await check('the group of an SQS queue is marked, with unlimited attempts or its dead-letter queue', async () => {
    const createQueue = async (QueueName, Attributes) => {
      const headers = { 'content-type': 'application/x-amz-json-1.0', 'x-amz-target': 'AmazonSQS.CreateQueue' };
      const response = await fetch(`http://${cluster.nodes[0].sqs}/`, { method: 'POST', headers, body: JSON.stringify({ QueueName, Attributes }) });
      assert.equal(response.status, 200, await response.text());
    };
    const fact = (name, value) => page.locator(`dt:text-is("${name}") + dd:text-is("${value}")`).waitFor();
    await createQueue('failed-mails', {});
    const policy = { deadLetterTargetArn: 'arn:aws:sqs:us-east-1:000000000000:failed-mails', maxReceiveCount: 4 };
    await createQueue('mails', { RedrivePolicy: JSON.stringify(policy) });
    await open('groups?search=failed-mails');
    await page.getByRole('cell', { name: 'SQS queue' }).waitFor();
    await page.getByRole('link', { name: 'failed-mails.sqs' }).click();
    await fact('Type', 'SQS queue');
    await fact('Maximum attempts', 'unlimited');
    await fact('Dead-letter topic', 'failed-mails.dlq'); // for jobs that other interfaces reject
    await see('It has no redrive policy.');
    await open('groups/mails.sqs');
    await fact('Maximum attempts', '4');
    await see('Its dead-letter queue is failed-mails.');
    await shoot('sqs-queue');
  });

  await check('a filter and a limit are set, and the group shows what holds messages back', async () => {
    await topic('crawls');
    await open('groups');
    await button('New group').click();
    await page.getByLabel(/^Name/).fill('crawlers');
    await page.getByLabel(/^Topics/).fill('crawls');
    await page.locator('dialog').getByLabel(/^Filter/).fill('key = "a"');
    await button('Create group').click();
    await see('use == to compare');
    await page.locator('dialog').getByLabel(/^Filter/).fill('key == "a"');
    await page.getByLabel(/^Key concurrency limit/).fill('1');
    await confirm('Create group');
    for (const key of ['b', 'a', 'a']) await publish('crawls', { key, value: key });
    assert.deepEqual((await poll('crawlers', 'crawls', { waitMs: 30_000 })).map((message) => message.value), ['a']);
    assert.deepEqual(await poll('crawlers', 'crawls', { waitMs: 0 }), []);
    await see('throttled by the key concurrency limit');
  });

  await check('a purge of a group or a topic removes only the previewed messages', async () => {
    const purge = async (name, preview) => {
      await see(preview);
      await publish('parcels', { value: `after ${name}` });
      await page.getByLabel(`Type ${name} to confirm`).fill(name);
      await shoot('purge');
      await confirm(`Purge ${name}`);
    };
    const values = async (group) => (await poll(group, 'parcels', { waitMs: 30_000 })).map((message) => message.value);
    await publish('parcels', { value: 'old' });
    await publish('parcels', { value: 'delayed', delay: '1h' });
    await open('groups/couriers');
    await button('Purge backlog').click();
    await purge('couriers', '1 message and 1 delayed message will be skipped');
    assert.deepEqual(await values('couriers'), ['after couriers']);
    await open('topics/parcels/settings');
    await button('Purge messages').click();
    await purge('parcels', '2 messages and 1 delayed message will be deleted');
    assert.deepEqual(await values('auditors'), ['after parcels']);
  });

  await check('a redrive goes to the group that failed, or on request to all groups', async () => {
    await topic('labels');
    await publish('labels', { value: 'label' });
    const settle = async (group, verb) => {
      const receipts = (await poll(group, 'labels', { waitMs: 30_000 })).map((message) => message.receipt);
      await rest('POST', `/v1/groups/${group}/${verb}`, { receipts });
    };
    await settle('archivers', 'ack');
    for (const allGroups of [false, true]) {
      await settle('printers', 'reject');
      await open('letters/labels.dlq');
      await button('Redrive all 1').click();
      if (allGroups) await page.getByLabel('Deliver to').selectOption('true');
      await button('Preview changes').click();
      await confirm('Redrive 1 message to labels');
      const jobs = async () => (await rest('GET', '/v1/redrives')).redrives.filter((job) => job.topic === 'labels.dlq');
      await until('the redrive is done', async () => (await jobs()).every((job) => job.state === 'done'));
      assert.equal((await poll('archivers', 'labels', { waitMs: allGroups ? 30_000 : 0 })).length, allGroups ? 1 : 0);
    }
  });
}
