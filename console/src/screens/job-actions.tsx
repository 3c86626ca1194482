import { useState } from 'preact/hooks';
import { call, Failure } from '../api';
import { count, several } from '../format';
import { useLive } from '../live';
import type { Job, Proto } from '../model';
import { Field, Loaded, Notice } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';

export const labels = { retry: 'Retry now', 'dead-letter': 'Dead-letter', cancel: 'Cancel' };

export type JobAction = keyof typeof labels;

/** Single jobs, or all jobs that match a list's filter. */
export type JobChoice = { jobs: Job[] } | { topics: string[]; selection: { state: string; key?: string; error?: string; type?: string } };

type Response = Proto<'JobsCancelResponse'>;
type Result = Proto<'JobResult'>;

const outcomes: Record<JobAction, string> = { retry: 'retried now', 'dead-letter': 'dead-lettered', cancel: 'cancelled' };

const notes: Record<JobAction, string> = {
  retry: 'The jobs keep their attempt counts.',
  'dead-letter': 'The jobs move to the dead-letter queue without further attempts.',
  cancel: 'The group never receives the jobs again. The handler of a running job is cancelled at its next lease renewal.',
};

const mostPerRequest = 1000;

/** A larger selection takes several rounds, so that a preview stays quick. */
const mostPreviewed = 20_000;

/** Sends one request for each topic and each 1000 jobs. */
async function applyTo(path: string, jobs: Job[], more: object, signal?: AbortSignal): Promise<Result[]> {
  const results: Result[] = [];
  for (const topic of new Set(jobs.map((job) => job.topic))) {
    const all = jobs.filter((job) => job.topic === topic).map(({ partition, offset }) => ({ partition, offset }));
    for (let first = 0; first < all.length; first += mostPerRequest) {
      const body = { topic, positions: all.slice(first, first + mostPerRequest), ...more };
      results.push(...(await call<Response>(path, { method: 'POST', body, signal, timeoutMs: 60_000 })).results);
    }
  }
  return results;
}

async function preview(path: string, choice: JobChoice, signal: AbortSignal): Promise<{ results: Result[]; hasMore: boolean }> {
  if ('jobs' in choice) return { results: await applyTo(path, choice.jobs, { dryRun: true }, signal), hasMore: false };
  const results: Result[] = [];
  for (const topic of choice.topics) {
    let pageToken: string | null = null;
    do {
      if (results.length >= mostPreviewed) return { results, hasMore: true };
      const body = { topic, selection: { ...choice.selection, pageToken }, dryRun: true };
      const page: Response = await call<Response>(path, { method: 'POST', body, signal, timeoutMs: 60_000 });
      results.push(...page.results);
      pageToken = page.nextPageToken;
    } while (pageToken);
  }
  return { results, hasMore: false };
}

const Unchanged = ({ results }: { results: Result[] }) => {
  const details = results.filter((result) => !result.changed).map((result) => result.detail ?? '');
  return (
    <ul class="changes">
      {[...new Set(details)].map((detail) => (
        <li key={detail}>{count(details.filter((one) => one === detail).length)} unchanged: {detail}.</li>
      ))}
    </ul>
  );
};

interface DialogProps {
  group: string;
  path: string;
  action: JobAction;
  choice: JobChoice;
  close: () => void;
}

/** Previews an action with a dry run, and then applies it to exactly the previewed jobs. */
export function JobActionDialog({ group, path, action, choice, close }: DialogProps) {
  const target = `${path}/jobs/${action}`;
  const plan = useLive(target, (signal) => preview(target, choice, signal), 0);
  const [reason, setReason] = useState('');
  const [applied, setApplied] = useState<Result[]>();
  const jobs = plan.data?.results.filter((result) => result.changed).flatMap((result) => result.job ?? []) ?? [];
  const run = async () => {
    const results = await applyTo(target, jobs, reason.trim() ? { reason: reason.trim() } : {});
    const failed = results.find((result) => result.error !== null);
    const title = 'Some jobs may be unchanged. It is safe to try again.';
    if (failed) throw new Failure({ status: 503, code: String(failed.error), title, detail: failed.detail ?? '', retriable: true });
    return results;
  };
  return (
    <Dialog title={`${labels[action]}: jobs of ${group}`} close={close}>
      {applied ? (
        <>
          <Notice
            mood="warn"
            title={`${applied.filter((result) => result.changed).length} of ${several(applied.length, 'job')} ${outcomes[action]}.`}
          />
          <Unchanged results={applied} />
        </>
      ) : (
        <Loaded live={plan}>
          {({ results, hasMore }) => (
            <>
              {results.filter((result) => result.job?.offset === -1 && result.error !== null).map(({ detail }) => (
                <Notice mood="warn" title={detail} key={detail} />
              ))}
              <p role="status">
                <strong>{several(jobs.length, 'job')} will be {outcomes[action]}.</strong> {notes[action]} Other groups are not affected.
              </p>
              {hasMore && <p class="muted">More jobs match. Repeat the action for the others.</p>}
              <Unchanged results={results} />
            </>
          )}
        </Loaded>
      )}
      {action !== 'retry' && !applied && (
        <Field label="Reason (optional)">
          <input value={reason} maxLength={1000} onInput={(event) => setReason(event.currentTarget.value)} />
        </Field>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Close</button>
        {!applied && (
          <Act
            name={`${labels[action].replace(' now', '')} ${several(jobs.length, 'job')}`}
            isDangerous={action === 'cancel'}
            isReady={jobs.length > 0}
            act={run}
            done={(results) => (results.every((result) => result.changed) ? close() : setApplied(results))}
          />
        )}
      </div>
    </Dialog>
  );
}
