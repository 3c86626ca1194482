// Dead letters that the cluster sends again: planned first, stopped and gone on with, and taken over when a node dies.
export async function redrives(kit) {
  const { check, open, see, shoot, until, rest, page, assert, button, letters, places, giveUp } = letterKit(kit);

  await check('dead letters are sent again as planned, go on without the page, and each is in exactly one place', async () => {
    await giveUp('jobs', 200);
    await open('letters/jobs.dlq');
    await shoot('letters');
    await button('Redrive all 200').click();
    await page.getByLabel('Messages per second').fill('5'); // slow enough to be stopped on any machine
    await button('Preview changes').click();
    await see('200 messages to');
    await shoot('redrive');
    await button('Redrive 200 messages to jobs').click();
    await page.locator('dialog').waitFor({ state: 'detached' });
    await page.goto('about:blank');
    const now = async () => (await rest('GET', '/v1/redrives')).redrives.find((one) => one.topic === 'jobs.dlq' && one.state !== 'planned');
    await until('it goes on without the page', async () => (await now()).sent > 0);
    await open('letters/jobs.dlq');
    await button('Pause').click();
    await see('paused');
    await button('Resume').click();
    await see('running');
    await button('Cancel').click();
    await see('cancelled');
    await until('each in one place', async () => ((sent, left) => sent > 0 && left > 0 && sent + left === 200)(...(await places('jobs'))));
    await rest('POST', `/v1/redrives/${(await now()).id}/start`, {}, 412);
    await open('audit');
    await see('POST /v1/redrives/{redrive}/start');
  });

  await check('a plan of letters that somebody else has sent meanwhile is refused, and nothing is sent', async () => {
    await giveUp('errands', 3);
    await open('letters/errands.dlq');
    await button('Redrive all 3').click();
    await button('Preview changes').click();
    await see('3 messages to');
    const { id } = await rest('POST', '/v1/redrives', { topic: 'errands.dlq', max: 1 });
    await rest('POST', `/v1/redrives/${id}/start`, {}, 202);
    await until('one is sent', async () => (await letters('errands')) === 2);
    await button('Redrive 3 messages to errands').click();
    await see(/PRECONDITION_FAILED/);
    assert.deepEqual(await places('errands'), [1, 2]);
  });

  await check('a single letter is chosen and sent again, also one that was sent too often before', async () => {
    await rest('POST', '/v1/topics/errands/publish', { value: 'stubborn', headers: { 'goqueue-redrives': '3' } });
    for (let isGivenUp = false; !isGivenUp; ) {
      for (const { value, receipt } of await kit.poll('workers', 'errands')) {
        isGivenUp ||= value === 'stubborn';
        await rest('POST', `/v1/groups/workers/${value === 'stubborn' ? 'reject' : 'ack'}`, { receipts: [receipt] });
      }
    }
    await until('it is a letter', async () => (await letters('errands')) === 3);
    await open('letters/errands.dlq');
    await page.getByRole('link', { name: 'Select individually' }).click();
    await page.getByRole('row', { name: /workers 1 3 stubborn/ }).getByRole('checkbox').check();
    await shoot('single-letters');
    await button('Redrive 1 selected').click();
    await button('Preview changes').click();
    await button('Include skipped messages').click();
    await button('Redrive 1 message to errands').click();
    await until('it is sent', async () => (await letters('errands')) === 2);
    assert.deepEqual((await kit.poll('workers', 'errands', { waitMs: 30_000 })).map((message) => message.value), ['stubborn']);
  });
}

/** A redrive whose node dies: call what is returned afterwards. */
export async function redriveThrough(kit, node) {
  const { until, rest, assert, places, giveUp } = letterKit(kit);
  await giveUp('duties', 30);
  await rest('POST', '/v1/admin/transfer-leader', { topic: 'duties.dlq', partition: 0, to: node });
  const { id } = await rest('POST', '/v1/redrives', { topic: 'duties.dlq', rate: 3 });
  await rest('POST', `/v1/redrives/${id}/start`, {}, 202);
  const now = () => rest('GET', `/v1/redrives/${id}`);
  await until('the node works on it', async () => (await now()).sent > 0);
  return async () => {
    await until('another node goes on', async () => (await now()).state === 'done');
    assert.deepEqual([(await now()).sent, ...(await places('duties'))], [30, 30, 0]);
  };
}

export function letterKit(kit) {
  const { rest, topic, poll, until, page } = kit;
  const letters = async (name) => (await rest('GET', '/v1/dead-letters')).topics.find((one) => one.topic === `${name}.dlq`)?.letters ?? 0;
  return {
    ...kit,
    letters,
    button: (name) => page.getByRole('button', { name, exact: typeof name === 'string' }),
    /** Sent again, and left among the dead letters. */
    places: async (name) => {
      let [sent, cursor] = [0, ''];
      do {
        const found = await rest('GET', `/v1/topics/${name}/messages?limit=500&header=goqueue-redrives&valueLimit=10${cursor}`);
        sent += found.messages.length;
        cursor = found.cursor ? `&cursor=${found.cursor}` : '';
      } while (cursor);
      return [sent, await letters(name)];
    },
    giveUp: async (name, count) => {
      await topic(name, { maxAttempts: 1 });
      await rest('POST', `/v1/topics/${name}/batch`, { messages: Array.from({ length: count }, (_, i) => ({ value: `${name} ${i}` })) });
      for (let given = 0; given < count; ) {
        const messages = await poll('workers', name, { max: count });
        if (messages.length === 0) continue;
        await rest('POST', '/v1/groups/workers/reject', { receipts: messages.map((message) => message.receipt), reason: 'cannot work' });
        given += messages.length;
      }
      await until(`${count} letters`, async () => (await letters(name)) === count);
    },
  };
}
