// What people and machines do that nobody planned: each must end in text that is only text, or in a refusal that says why.
const nasty = ['<img src=x onerror=alert(1)>', '=HYPERLINK("http://example.org")', 'a\u0000b\u0007', 'abc\u202egnp.exe', 'שלום עולם', '${7*7} {{7*7}}', '007', '9007199254740993', 'one\r\ntwo, "three"'];

export async function badInput(kit) {
  const { check, open, see, publish, topic, rest, page, proxy, assert } = kit;
  const main = page.locator('main');
  const button = (name) => page.getByRole('button', { name, exact: typeof name === 'string' });
  const saved = async (name = 'Export CSV') => {
    const [file] = await Promise.all([page.waitForEvent('download'), button(name).click()]);
    const chunks = [];
    for await (const chunk of await file.createReadStream()) chunks.push(chunk);
    return [file.suggestedFilename(), Buffer.concat(chunks).toString('utf8')];
  };

  await topic('texts');
  for (const text of nasty) await publish('texts', { key: text, value: `${text} `, headers: { [text.replace(/[\0\r\n]/g, '')]: text } });

  await check('markup, formulas, control characters and text from right to left stay text', async () => {
    await open('topics/texts');
    for (const shown of ['<img src=x onerror=alert(1)>', '=HYPERLINK("http://example.org")', 'abc‹202E›gnp.exe', 'a␀b␇', 'שלום עולם', '${7*7} {{7*7}}']) await see(shown);
    assert.equal(await main.locator('img').count(), 0);
    await page.locator('tbody a').first().click();
    await see('Priority');
    assert.equal(await main.locator('img').count(), 0);
  });

  await check('a CSV file has what the table shows, and spreadsheets leave it as it is', async () => {
    await open('topics/texts?start=oldest');
    await see('שלום עולם');
    const [name, file] = await saved();
    assert.equal(name, 'texts.csv');
    assert.ok(file.startsWith('\ufeff"Time (UTC)","Partition","Offset","Key","Value"'), file.slice(0, 100));
    const lines = file.slice(1).split('\r\n');
    assert.deepEqual([lines.length, lines.at(-1)], [nasty.length + 2, '']);
    const cells = ['"<img src=x onerror=alert(1)>"', `"'=HYPERLINK(""http://example.org"")"`, '"a␀b␇"', '"abc‹202E›gnp.exe"', '"שלום עולם"', '"${7*7} {{7*7}}"', `"'007"`, `"'9007199254740993"`, '"one\ntwo, ""three"""'];
    cells.forEach((cell, i) => assert.ok(lines[i + 1].includes(`,${cell},`), `${cell} in ${lines[i + 1]}`));
    await open('topics/texts?text=%7B%7B7*7'); // searched by the server
    await see('${7*7} {{7*7}}');
    assert.equal((await saved())[1].split('\r\n').length, 3);
  });

  await check('a setting of 64 bits is shown with all its digits', async () => {
    const changed = await fetch(`http://${kit.cluster.nodes[0].http}/v1/topics/texts`, { method: 'PATCH', headers: { 'content-type': 'application/json' }, body: '{"settings":{"retentionBytes":9007199254740993}}' });
    assert.equal(changed.status, 200);
    await open('topics/texts/settings');
    await see('9007199254740993');
  });

  await check('two people who change the same settings: the second is told, and changes nothing', async () => {
    await open('topics/texts/settings');
    await button('Change settings').click();
    await page.getByLabel('maxAttempts', { exact: true }).fill('9');
    await button('Preview changes').click();
    await see('maxAttempts of texts');
    await rest('PATCH', '/v1/topics/texts', { settings: { maxAttempts: 4 } });
    await button('Change 1 setting').click();
    await see(/PRECONDITION_FAILED/);
    assert.equal((await rest('GET', '/v1/topics/texts')).settings.maxAttempts, 4);
  });

  await check('names of groups, consumers, clients, transactions and subjects, and what consumers say, stay text on every page and in files', async () => {
    const [said, ascii] = ['=1+1 <b>bold</b> \u202egnp\u0007', '=1+1 <b>bold</b>'];
    const shown = '=1+1 <b>bold</b> ‹202E›gnp';
    await topic('names', { tracing: '100%' });
    for (const value of ['held', 'refused']) await publish('names', { value });
    const [, refused] = await kit.poll('-1-1', 'names', { consumer: said, visibilityMs: 600_000 });
    await rest('POST', '/v1/groups/-1-1/reject', { receipts: [refused.receipt], reason: said });
    await kit.until('a dead letter', async () => (await rest('GET', '/v1/dead-letters')).topics.some((one) => one.topic === 'names.dlq' && one.letters === 1));
    const subject = `${said.slice(0, -1)}/1`; // without a control character
    await rest('POST', `/schemas/subjects/${encodeURIComponent(subject)}/versions`, { schema: JSON.stringify({ type: 'record', name: 'Odd', doc: said, fields: [] }) });
    await rest('POST', '/v1/transactions/begin', { transactionalId: ascii, timeoutMs: 600_000 });
    await rest('PATCH', '/v1/quotas', { client: ascii, requestsPerSecond: 1_000_000 });
    const places = [['groups', '-1-1'], ['groups/-1-1', shown], ['find?what=names/0/0', shown], [`find?what=names/0/${refused.offset}`, shown], ['letters/names.dlq', shown], ['schemas', `${shown}/1`], [`schemas/${encodeURIComponent(subject)}`, shown], ['transactions', ascii], ['capacity', ascii]];
    for (const [place, text] of places) {
      await kit.visit(place);
      await see(text);
      const written = await page.evaluate(() => document.body.innerText);
      assert.deepEqual([await main.locator('b').count(), written.match(/[\u0000-\u0008\u000e-\u001f\u202a-\u202e]/g)], [0, null], place);
    }
    await kit.visit('groups');
    await see('-1-1');
    assert.ok((await saved())[1].includes(`\r\n"'-1-1",`));
    await kit.visit('letters/names.dlq');
    await see(shown);
    assert.ok((await saved())[1].includes(`\r\n"'=1+1 <b>bold</b> ‹202E›gnp␇",1,"'-1-1",`));
  });

  await check('without an answer old data stays, with its age and a way on', async () => {
    await open('topics');
    await see('texts');
    proxy.isClosed = true;
    await see(/The data shown is .* old/);
    assert.equal(await page.locator('.stale').getByText('texts', { exact: true }).count(), 1);
    await kit.shoot('no-answer');
    proxy.isClosed = false;
    await button('Retry').click();
    await page.locator('.stale').waitFor({ state: 'detached' });
    proxy.isClosed = true;
    for (const place of kit.places.filter((one) => !['find', 'runbook/GoQueueDiskFull'].includes(one))) { // these ask nothing
      await kit.visit(place); // which waits until nothing is loading
      await main.getByRole('alert').first().waitFor();
    }
    proxy.isClosed = false;
    for (const again of await main.getByRole('button', { name: 'Retry' }).all()) await again.click().catch(() => {}); // one may have asked by itself
    await main.getByRole('alert').first().waitFor({ state: 'detached' });
  });
}
