// A chain of two jobs: render an invoice, then mail it.
import { GoQueue } from 'goqueue';

const client = new GoQueue(process.argv[2] ?? 'localhost:9000');
await client.jobs.createQueue('render-invoice');
await client.jobs.createQueue('mail-invoice');
const renderer = client.consumer({ group: 'render-invoice', topics: 'render-invoice' });
const mailer = client.consumer({ group: 'mail-invoice', topics: 'mail-invoice' });

const rendering = renderer.run(async (message) => {
  const file = `${message.text}.pdf`;
  await client.jobs.enqueue('mail-invoice', { messageId: message.text, value: file }, { unique: true, token: file });
  message.setResult({ file });
});
const mailing = mailer.run((message) => console.log(`mailed ${message.text}`));

// The second pass repeats the first step, as a crash or a redrive can. The invoice is mailed once.
for (let pass = 1; pass <= 2; pass++) {
  const job = await client.jobs.enqueue('render-invoice', { messageId: 'invoice-42', value: 'invoice-42' }, { unique: true });
  await job.result(60_000);
  await client.jobs.handle('mail-invoice', job.id).result(60_000);
}

renderer.stop();
mailer.stop();
await Promise.all([rendering, mailing]);
await client.close();
