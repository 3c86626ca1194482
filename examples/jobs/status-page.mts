// A web service that starts exports and shows their status, without a database.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { GoQueue, GoQueueError } from 'goqueue';

const client = new GoQueue(process.argv[2] ?? 'localhost:9000');
await client.jobs.createQueue('album-exports');

async function respond(method: string | undefined, id: string): Promise<object> {
  if (method === 'POST') await client.jobs.enqueue('album-exports', { messageId: id, value: id }, { unique: true });
  const { state, progress, result } = await client.jobs.handle('album-exports', id).get();
  return { state, progress, result };
}

const server = createServer(async (request, response) => {
  try {
    const status = await respond(request.method, request.url!.slice(1));
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(status));
  } catch (error) {
    response.writeHead(error instanceof GoQueueError && error.code === 'UNKNOWN_JOB' ? 404 : 500).end();
  }
});
await once(server.listen(0, '127.0.0.1'), 'listening');

// A user starts an export, a worker runs it, and the user reloads the page.
const page = `http://127.0.0.1:${(server.address() as AddressInfo).port}/album-7`;
console.log(await (await fetch(page, { method: 'POST' })).text());

const worker = client.consumer({ group: 'album-exports', topics: 'album-exports' });
const working = worker.run((message) => {
  message.reportProgress('compressing');
  message.setResult({ url: `/files/${message.text}.zip` });
});
await client.jobs.handle('album-exports', 'album-7').result(60_000);
console.log(await (await fetch(page)).text());

server.close();
worker.stop();
await working;
await client.close();
