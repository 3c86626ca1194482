// Ten thousand topics that are really there: what people do with a list, and the screens that ask about all of them.
export async function manyTopics({ check, guest, admin, until, assert }) {
  const rows = guest.locator('tbody tr');
  const firstIs = (name) => until(`${name} stands first`, async () => (await rows.count()) > 0 && (await rows.first().locator('a').innerText()) === name);

  await check('10,000 topics: the first are there at once, in few rows, and all are found, sorted and paged through', async () => {
    const begun = Date.now();
    const left = Array.from({ length: 10_000 }, (_, i) => `topic-${String(i).padStart(5, '0')}`).values();
    await Promise.all(Array.from({ length: 200 }, async () => { for (const name of left) await admin('POST', '/v1/topics', { name, partitions: 1 }); }));
    console.log(`10,000 topics made in ${Date.now() - begun} ms`);
    await admin('POST', '/v1/topics/topic-04711/publish', { value: 'x'.repeat(100_000) });
    const millis = await guest.evaluate(() => new Promise((shown) => { // as the page sees it: this machine may be busy with other things
      const started = performance.now();
      new MutationObserver((_, observer) => document.querySelector('tbody a')?.textContent === 'topic-00000' && (observer.disconnect(), shown(performance.now() - started))).observe(document.body, { childList: true, subtree: true });
      location.hash = '#/topics';
    }));
    console.log(`first rows after ${Math.round(millis)} ms`);
    assert.ok(millis < 15_000, `the first rows took ${millis} ms`);
    await guest.getByText('10,000 topics').waitFor();
    assert.ok((await rows.count()) < 100);
    await guest.getByRole('link', { name: 'Next page' }).click();
    await firstIs('topic-00050');
    await guest.getByLabel('Find a topic by name').fill('9999');
    await guest.keyboard.press('Enter');
    await firstIs('topic-09999');
    await guest.getByLabel('Find a topic by name').fill('');
    await guest.keyboard.press('Enter');
    await guest.getByLabel('Sort order', { exact: true }).selectOption('size');
    await firstIs('topic-04711');
    await guest.getByRole('link', { name: 'Next page' }).click();
    await firstIs('topic-00049');
  });

  await check('every screen answers with 10,000 topics', async () => {
    const took = [];
    for (const place of ['health', 'cluster', 'capacity', 'groups', 'letters', 'schedules', 'transactions', 'schemas']) {
      const started = Date.now();
      await guest.evaluate((place) => new Promise((there) => { location.hash = `#/${place}`; setTimeout(there, 50); }), place);
      await until(`${place} is there`, async () => (await guest.locator('.loading').count()) === 0);
      assert.equal(await guest.getByRole('alert').count(), 0, `${place}: ${await guest.locator('main').innerText()}`);
      took.push(`${place} ${Date.now() - started}`);
    }
    console.log(`ms until there: ${took.join(', ')}`);
  });
}
