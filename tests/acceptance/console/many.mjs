// Ten thousand topics that are really there: what people do with a list, and the screens that ask about all of them.
export async function manyTopics({ check, guest, admin, until, assert }) {
  const count = process.env.SKIP_REPEATS ? 1000 : 10_000;
  const topics = `${count.toLocaleString('en')} topics`;
  const nameOf = (i) => `topic-${String(i).padStart(5, '0')}`;
  const largest = nameOf(4711 % count);
  const rows = guest.locator('tbody tr');
  const firstIs = (name) => until(`${name} stands first`, async () => (await rows.count()) > 0 && (await rows.first().locator('a').innerText()) === name);

  await check(`${topics}: the first are there at once, in few rows, and all are found, sorted and paged through`, async () => {
    const begun = Date.now();
    const left = Array.from({ length: count }, (_, i) => nameOf(i)).values();
    await Promise.all(Array.from({ length: 200 }, async () => { for (const name of left) await admin('POST', '/v1/topics', { name, partitions: 1 }); }));
    console.log(`${topics} made in ${Date.now() - begun} ms`);
    await admin('POST', `/v1/topics/${largest}/publish`, { value: 'x'.repeat(100_000) });
    const millis = await guest.evaluate(() => new Promise((shown) => { // as the page sees it: this machine may be busy with other things
      const started = performance.now();
      new MutationObserver((_, observer) => document.querySelector('tbody a')?.textContent === 'topic-00000' && (observer.disconnect(), shown(performance.now() - started))).observe(document.body, { childList: true, subtree: true });
      location.hash = '#/topics';
    }));
    console.log(`first rows after ${Math.round(millis)} ms`);
    assert.ok(millis < 15_000, `the first rows took ${millis} ms`);
    await guest.getByText(topics).waitFor();
    assert.ok((await rows.count()) < 100);
    await guest.getByRole('link', { name: 'Next page' }).click();
    await firstIs('topic-00050');
    await guest.getByLabel('Find a topic by name').fill(String(count - 1));
    await guest.keyboard.press('Enter');
    await firstIs(nameOf(count - 1));
    await guest.getByLabel('Find a topic by name').fill('');
    await guest.keyboard.press('Enter');
    await guest.getByLabel('Sort order', { exact: true }).selectOption('size');
    await firstIs(largest);
    await guest.getByRole('link', { name: 'Next page' }).click();
    await firstIs('topic-00049');
  });

  await check(`every screen answers with ${topics}`, async () => {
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
