// A chain of two jobs: render an invoice, then mail it.
import { GoQueue } from 'goqueue';

const client = new GoQueue(process.argv[2] ?? 'localhost:9000');
await client.jobs.createQueue('render-invoice');
await client.jobs.createQueue('mail-invoice');
const renderer = client.consumer({ group: 'render-invoice', topics: 'render-invoice' });
const mailer = client.consumer({ group: 'mail-invoice', topics: 'mail-invoice' });

const rendering = renderer.run(async (message) => {
  const file = `${message.text}.pdf`;
  message.setResult({ file });
  await client.transaction('renderer-1', async (transaction) => {
    await transaction.publish('mail-invoice', { messageId: message.messageId, value: file });
    await transaction.ack(message);
  });
});
const mailing = mailer.run((message) => message.setResult(`mailed ${message.text}`));

const job = await client.jobs.enqueue('render-invoice', { value: 'invoice-42' });
await job.result(60_000);
console.log(await client.jobs.handle('mail-invoice', job.id).result(60_000));

renderer.stop();
mailer.stop();
await Promise.all([rendering, mailing]);
await client.close();
