// A parent job starts one child for each chapter, and adds up their word counts when all have finished.
import { GoQueue, GoQueueError, type Job } from 'goqueue';

const client = new GoQueue(process.argv[2] ?? 'localhost:9000');
await client.jobs.createQueue('books');
await client.jobs.createQueue('chapters');
const books = client.consumer({ group: 'books', topics: 'books' });
const chapters = client.consumer({ group: 'chapters', topics: 'chapters' });
const pending = ['waiting', 'running', 'retrying', 'delayed', 'throttled'];

async function getOrEnqueue(messageId: string, value: string): Promise<Job> {
  try {
    return await client.jobs.handle('chapters', messageId).get();
  } catch (error) {
    if (!(error instanceof GoQueueError && error.code === 'UNKNOWN_JOB')) throw error;
    const child = await client.jobs.enqueue('chapters', { messageId, value });
    return child.get();
  }
}

const summing = books.run(async (book) => {
  const run = `${book.messageId}/${book.partition}-${book.offset}`;
  const children = await Promise.all(book.json<string[]>().map((text, i) => getOrEnqueue(`${run}/${i}`, text)));
  if (children.some((child) => pending.includes(child.state))) return book.snooze(1000, 'waiting for chapters');
  const failed = children.find((child) => child.state !== 'finished');
  if (failed) return book.reject(`a chapter is ${failed.state}`);
  book.setResult(children.reduce((sum, child) => sum + Number(child.result), 0));
});
const counting = chapters.run((chapter) => chapter.setResult(chapter.text.split(' ').length));

// The second edition reuses the id of the first, and gets its own children.
for (const edition of [['It was dark', 'The sun rose', 'The end'], ['It was very dark', 'The end']]) {
  const job = await client.jobs.enqueue<number>('books', { messageId: 'book-7', value: JSON.stringify(edition) }, { unique: true });
  console.log(`${await job.result(60_000)} words`);
}

books.stop();
chapters.stop();
await Promise.all([summing, counting]);
await client.close();
