import { useState } from 'preact/hooks';
import { address, call, Failure, part } from '../api';
import type { Job, Json, Message } from '../model';
import { go, link } from '../route';
import { Said } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';

/** The broker's other headers describe the earlier run, such as its id, token, due time and redrives. */
const keptHeaders = ['goqueue-fairness-key', 'goqueue-max-attempts', 'goqueue-ttl-ms'];

const failure = (code: string, title: string, detail: string) => new Failure({ status: 0, code, title, detail, retriable: false });

/** A job has only the beginning of its message. */
async function readMessage({ topic, partition, offset }: Job): Promise<Message> {
  try {
    const where = address(`v1/topics/${part(topic)}/partitions/${partition}/messages`, { offset, limit: 1 });
    const [message] = (await call<{ messages: Message[] }>(where, { timeoutMs: 60_000 })).messages;
    if (message?.offset === offset) return message;
  } catch (error) {
    if (!(error instanceof Failure && error.problem.code === 'OFFSET_OUT_OF_RANGE')) throw error;
  }
  throw failure('UNKNOWN_JOB', 'The job cannot run again.', 'Its message no longer exists. It has expired or was deleted.');
}

/** Without `uniqueId`, the broker generates an id, because the earlier one could be a duplicate in the deduplication window. */
async function enqueueCopy(job: Job, uniqueId: string | undefined): Promise<Json<'PublishAnswer'>> {
  const { key, keyBase64, value, valueBase64, priority, headers } = await readMessage(job);
  const body = {
    ...(keyBase64 ? { keyBase64 } : { key }),
    ...(valueBase64 ? { valueBase64 } : { value: value ?? null }),
    priority,
    headers: Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith('goqueue-') || keptHeaders.includes(name))),
    ...(uniqueId && { messageId: uniqueId, unique: true }),
  };
  const stored = await call<Json<'PublishAnswer'>>(`v1/topics/${part(job.topic)}/publish`, { method: 'POST', body, timeoutMs: 60_000 });
  if (!stored.duplicate) return stored;
  throw failure('PRECONDITION_FAILED', 'No job was enqueued.', 'Another run of this unique job is pending. Try again after it has ended.');
}

/** The button that enqueues a copy of a finished job, and then opens the new job's page. */
export function RunAgain({ group, job }: { group: string; job: Job }) {
  // A refresh of the page must not change the job that the open dialog describes.
  const [chosen, choose] = useState<Job>();
  const close = () => choose(undefined);
  const uniqueId = (chosen?.runId && chosen.message?.messageId) || undefined;
  const show = ({ partition, offset }: Json<'PublishAnswer'>) => {
    close();
    go(link(['jobs', group], { topic: job.topic, partition, offset }));
  };
  return (
    <>
      {job.state === 'finished' && (
        <div class="actions left">
          <button type="button" disabled={!job.message} onClick={() => choose(job)}>Run again</button>
          {!job.message && <span class="muted">A job cannot run again without its message.</span>}
        </div>
      )}
      {chosen && (
        <Dialog title={`Run job ${chosen.topic}/${chosen.partition}/${chosen.offset} again`} close={close}>
          <p>The new job has the same payload, key, type, priority and headers. Every group of the topic receives it.</p>
          <p>{uniqueId ? <>It is a new run of the unique job <Said text={uniqueId} />.</> : 'It gets a new ID.'}</p>
          <div class="actions">
            <button type="button" onClick={close}>Close</button>
            <Act name="Enqueue job" act={() => enqueueCopy(chosen, uniqueId)} done={show} />
          </div>
        </Dialog>
      )}
    </>
  );
}
