import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { address, call } from '../api';
import { bytes, count, duration, several, truncate } from '../format';
import { describeLimit } from '../limits';
import { useLive } from '../live';
import type { Job, JobCounts, Proto, Session } from '../model';
import { indentJson } from '../payload';
import { changed, go, link, type Route } from '../route';
import { Empty, Facts, Loaded, type Mood, Said, Search, State, Time } from '../ui/basics';
import { type Column, Table } from '../ui/table';
import { Unavailable } from '../ui/unavailable';
import { readyAge } from './consumers';
import { type JobAction, JobActionDialog, labels } from './job-actions';
import { Coloured, Plain } from './message';
import { DiscardDialog, RedriveDialog } from './redrives';
import { RunAgain } from './run-again';

export const states = {
  waiting: 'Waiting',
  running: 'Running',
  retrying: 'Retrying',
  delayed: 'Delayed',
  throttled: 'Throttled',
  dead: 'Dead',
  finished: 'Finished',
  cancelled: 'Cancelled',
};

type Listed = keyof typeof states;

export const countedStates = ['waiting', 'running', 'retrying', 'delayed', 'throttled', 'dead'] as const;

/** The job history has lists, but no counts. */
const isHistory = (state: Listed) => state === 'finished' || state === 'cancelled';

const moods: Partial<Record<Job['state'], Mood>> = { finished: 'good', retrying: 'warn', skipped: 'warn', dead: 'bad', failed: 'bad' };

export const JobState = ({ job }: { job: Job }) => (
  <State mood={moods[job.state] ?? 'calm'}>
    {job.cancelling ? 'Cancelling' : job.replacedBy ? 'Replaced' : job.state.replace(/^./, (first) => first.toUpperCase())}
  </State>
);

const actionsOf: Record<Listed, JobAction[]> = {
  waiting: ['dead-letter', 'cancel'],
  running: ['cancel'],
  retrying: ['retry', 'dead-letter', 'cancel'],
  delayed: ['retry', 'dead-letter', 'cancel'],
  throttled: ['dead-letter', 'cancel'],
  dead: [],
  finished: [],
  cancelled: [],
};

const pageSize = 25;

/** An older cluster cannot filter jobs by type, or list the newest dead jobs first. */
const hasListOptions = (session: Session) => (session.formatLevel ?? 0) >= 6;

/** A dead job can have several dead letters. */
const idOf = (job: Job) => `${job.topic}/${job.partition}/${job.offset}${job.deadLetter ? `/${job.deadLetter.offset}` : ''}`;

/** The position of a pending job can change, and the id of an ended job can be reused. */
function pageOf(group: string, { topic, partition, offset, state, message }: Job): string {
  const id = ['finished', 'cancelled', 'dead'].includes(state) ? undefined : message?.messageId;
  return link(['jobs', group], { topic, partition, offset, id: id ?? undefined });
}

/** Marks a count that is an estimate or a lower bound. */
export function jobCount(counts: JobCounts, state: (typeof countedStates)[number]): string {
  const isEstimate = counts.isEstimate && counts[state] > 0 && (state === 'waiting' || state === 'throttled' || state === 'delayed');
  return `${isEstimate ? '~' : ''}${count(counts[state])}${state === 'dead' && counts.hasMoreDead ? '+' : ''}`;
}

const attempts = (job: Job) =>
  (job.maxAttempts === null || job.state === 'dead' ? count(job.attempts) : `${job.attempts} of ${job.maxAttempts}`);

const payload = (job: Job) => (job.message?.valueBase64 ? `binary, ${bytes(job.message.valueSize)}` : job.message?.value);

const excerpt = (text: string | null | undefined) => text && truncate(text, 300);

const NextRun = ({ at }: { at: number | null }) =>
  at === null
    ? <>–</>
    : <>{at > Date.now() ? `in ${duration(at - Date.now())}` : 'due'}<br /><span class="muted small"><Time at={at} /></span></>;

const Progress = ({ job }: { job: Job }) => (job.cancelling ? <State mood="warn">Cancelling</State> : <Said text={job.progress} />);

const Cause = ({ job }: { job: Job }) =>
  job.scheduled ? <>Published with a delay</> : <>Snoozed{job.error && <>: <Said text={excerpt(job.error)} /></>}</>;

const lastError: Column<Job> = {
  name: 'Last error',
  cell: (job) => <Said text={excerpt(job.error?.split('\n')[0])} />,
  class: 'wrapped',
};
const attemptColumn: Column<Job> = { name: 'Attempts', cell: attempts, isFigure: true };
const nextRun: Column<Job> = { name: 'Next run', cell: (job) => <NextRun at={job.nextRunMs} />, class: 'unbroken', isExtra: true };
const published: Column<Job> = { name: 'Published', cell: (job) => job.message && <Time at={job.message.timestampMs} />, isExtra: true };
const ended: Column<Job> = { name: 'Ended', cell: (job) => job.endedMs && <Time at={job.endedMs} /> };
const resultColumn: Column<Job> = {
  name: 'Result',
  cell: (job) => <Said text={excerpt(job.result)} none={job.resultHidden ? 'hidden' : 'none'} />,
  class: 'wrapped',
};

const keyColumn: Column<Job> = {
  name: 'Key',
  cell: (job) => <Said text={job.message?.key ?? job.message?.keyBase64} />,
  class: 'key',
  isExtra: true,
};
const payloadColumn: Column<Job> = {
  name: 'Payload',
  cell: (job) => <Said text={excerpt(payload(job))} />,
  class: 'wrapped',
  isExtra: true,
};

const columnsOf: Record<Listed, Column<Job>[]> = {
  waiting: [published, { name: 'Priority', cell: (job) => job.message?.priority, isExtra: true }],
  running: [
    { ...attemptColumn, name: 'Attempt' },
    { name: 'Worker', cell: (job) => <Said text={job.consumer} none="in a transaction" />, class: 'key' },
    { name: 'Duration', cell: (job) => (job.runningMs === null ? 'unknown' : duration(job.runningMs)), isFigure: true },
    { name: 'Progress', cell: (job) => <Progress job={job} />, class: 'wrapped' },
  ],
  retrying: [attemptColumn, nextRun, lastError],
  delayed: [nextRun, { name: 'Cause', cell: (job) => <Cause job={job} />, class: 'wrapped' }],
  throttled: [published, { name: 'Held back by', cell: (job) => describeLimit(job.throttledBy ?? 'a limit') }],
  dead: [attemptColumn, { ...published, name: 'Dead-lettered' }, lastError],
  finished: [ended, attemptColumn, resultColumn],
  cancelled: [ended, attemptColumn, lastError],
};

/** The jobs of a shared group by state, with the actions on them. */
export function Jobs({ group, path, route, session }: { group: string; path: string; route: Route; session: Session }) {
  const topic = route.query.get('topic') ?? undefined;
  const counts = useLive(`${path}/jobs/counts`, (signal) => call<Proto<'JobsCountResponse'>>(`${path}/jobs/counts`, { signal }));
  const asked = route.query.get('state') ?? '';
  const state = asked in states ? (asked as Listed) : 'retrying';
  const [key, error, type] = ['key', 'error', 'type'].map((name) => route.query.get(name) ?? undefined);
  const filter = { key, error, type };
  const show = (changes: Record<string, string | undefined>) => changed(route, { ...changes, after: undefined, job: undefined });
  return (
    <Loaded live={counts}>
      {({ counts: total, byTopic, unavailable }) => {
        const shown = byTopic.find((one) => one.topic === topic)?.counts ?? total;
        const topics = byTopic.map((one) => one.topic);
        return (
          <>
            <Unavailable partitions={unavailable} />
            <nav class="states" aria-label="Job states">
              {(Object.keys(states) as Listed[]).map((one) => (
                <a href={show({ state: one, error: undefined })} aria-current={one === state ? 'page' : undefined} key={one}>
                  <span>{states[one]}</span>{' '}
                  {isHistory(one) ? <div class="small">History</div> : <strong>{shown && jobCount(shown, one)}</strong>}
                </a>
              ))}
            </nav>
            {!!shown?.ready && <p class="muted">{several(shown.ready, 'job')} ready for a worker, the oldest for {readyAge(shown)}.</p>}
            <div class="tools">
              {topics.length > 1 && (
                <select aria-label="Topic" value={topic ?? ''} onChange={(event) => go(show({ topic: event.currentTarget.value }))}>
                  <option value="">All topics</option>
                  {topics.map((one) => <option key={one}>{one}</option>)}
                </select>
              )}
              <Search label="Find a job by ID" value="" onSearch={(id) => id && go(link(['jobs', group], { topic, id }))} />
              <Search label="Key" value={filter.key ?? ''} onSearch={(key) => go(show({ key }))} />
              {hasListOptions(session) && <Search label="Type" value={filter.type ?? ''} onSearch={(type) => go(show({ type }))} />}
              {(state === 'retrying' || state === 'dead') && (
                <Search label="Error contains" value={filter.error ?? ''} onSearch={(error) => go(show({ error }))} />
              )}
            </div>
            <JobList
              key={JSON.stringify([state, topic])}
              {...{ group, path, route, session, state, topic, filter }}
              topics={topic ? [topic] : topics}
              refresh={counts.retry}
            />
          </>
        );
      }}
    </Loaded>
  );
}

interface ListProps {
  group: string;
  path: string;
  route: Route;
  session: Session;
  state: Listed;
  topic?: string;
  /** The topics that the list covers. */
  topics: string[];
  filter: { key?: string; error?: string; type?: string };
  refresh: () => void;
}

function JobList({ group, path, route, session, state, topic, topics, filter, refresh }: ListProps) {
  const after = route.query.get('after') ?? undefined;
  const newestFirst = (state === 'dead' && hasListOptions(session)) || undefined;
  const where = address(`${path}/jobs`, { state, topic, ...filter, newestFirst, pageSize, pageToken: after });
  const live = useLive(where, (signal) => call<Proto<'JobsListResponse'>>(where, { signal }));
  const [selection, setSelection] = useState({ where, ids: [] as string[] });
  const ticked = selection.where === where ? selection.ids : [];
  const tick = (ids: string[]) => setSelection({ where, ids });
  // Without jobs, the action applies to all jobs that match the current filter.
  const [open, setOpen] = useState<{ action: JobAction; jobs?: Job[] }>();
  const [redrive, setRedrive] = useState<{ isDiscard: boolean; jobs: Job[] }>();
  const mayChange = session.console === 'write' && !isHistory(state);
  const close = () => {
    setOpen(undefined);
    setRedrive(undefined);
    tick([]);
    live.retry();
    refresh();
  };
  const buttons = (jobs: Job[], suffix = '') => {
    const isDisabled = jobs.length === 0 || (state === 'dead' && new Set(jobs.map((job) => job.deadLetter?.topic)).size > 1);
    const button = (name: string, isDangerous: boolean, act: () => void) => (
      <button type="button" class={isDangerous ? 'danger' : undefined} disabled={isDisabled} onClick={act} key={name}>
        {name}{suffix}
      </button>
    );
    return state === 'dead'
      ? [false, true].map((isDiscard) => button(isDiscard ? 'Discard' : 'Redrive', isDiscard, () => setRedrive({ isDiscard, jobs })))
      : actionsOf[state].map((action) => button(labels[action], action === 'cancel', () => setOpen({ action, jobs })));
  };
  const all = { topics, selection: { state, ...filter } };
  const DeadJobsDialog = redrive?.isDiscard ? DiscardDialog : RedriveDialog;
  const copies = redrive?.jobs.flatMap((job) => job.deadLetter ?? []) ?? [];
  const positions = copies.map(({ partition, offset }) => ({ partition, offset }));
  const listed = live.data?.jobs ?? [];
  const chosen = listed.filter((job) => ticked.includes(idOf(job)));
  const canSelect = listed.length === 0 || chosen.length < listed.length;
  // A click on a button also applies a filter that was just typed, so the buttons must stay while that filter's list loads.
  const hasActions = mayChange && (live.data ? listed.length > 0 || Object.values(filter).some(Boolean) : !live.failure);
  if (isHistory(state) && !after && live.failure?.problem.code === 'INVALID_ARGUMENT') {
    return <Empty title="No job history is available."><p><Said text={live.failure.problem.detail} /></p></Empty>;
  }
  return (
    <>
      {hasActions && (
        <div class="actions left after">
          <button type="button" class="quiet" disabled={listed.length === 0} onClick={() => tick(canSelect ? listed.map(idOf) : [])}>
            {canSelect ? 'Select page' : 'Clear selection'}
          </button>
          {buttons(chosen, chosen.length > 0 ? ` (${chosen.length})` : '')}
          <span class="room" />
          {actionsOf[state].map((action) => (
            <button type="button" class="quiet" onClick={() => setOpen({ action })} key={action}>
              {labels[action].replace(' now', '')} all
            </button>
          ))}
        </div>
      )}
      <Loaded live={live}>
        {({ jobs, nextPageToken }) => {
          const detail = jobs.find((job) => idOf(job) === route.query.get('job'));
          const toggle = (id: string) => tick(ticked.includes(id) ? ticked.filter((one) => one !== id) : [...ticked, id]);
          const select: Column<Job> = {
            name: 'Select',
            cell: (job) => {
              const id = idOf(job);
              return <input type="checkbox" aria-label={`Job ${id}`} checked={ticked.includes(id)} onChange={() => toggle(id)} />;
            },
          };
          const name: Column<Job> = {
            name: 'Job',
            cell: (job) => (
              <>
                <a href={changed(route, { job: idOf(job) })}>{topics.length > 1 && `${job.topic}/`}{job.partition}/{job.offset}</a>
                {job.replacedBy && <> <JobState job={job} /></>}
                {job.message?.messageId && <div class="small"><Said text={job.message.messageId} /></div>}
                {job.message?.type && <div class="small"><Said text={job.message.type} /></div>}
              </>
            ),
            class: 'key',
          };
          const pages = (
            <div class="pages">
              <span>{several(jobs.length, 'job')} on this page</span>
              {after && <a href={changed(route, { after: undefined, job: undefined })}>First page</a>}
              {nextPageToken && <a href={changed(route, { after: nextPageToken, job: undefined })}>Next page</a>}
            </div>
          );
          if (jobs.length === 0) {
            const isFiltered = Object.values(filter).some((value) => value !== undefined);
            const title = nextPageToken ? 'No matching jobs so far.' : `No ${isFiltered ? 'matching ' : ''}jobs are ${state}.`;
            return <><Empty title={title} />{(after ?? nextPageToken) && pages}</>;
          }
          return (
            <>
              <div class={detail ? 'split' : undefined}>
                <div>
                  <Table
                    label={`${states[state]} jobs`}
                    rows={jobs}
                    rowKey={idOf}
                    selected={detail && idOf(detail)}
                    columns={[...(mayChange ? [select] : []), name, keyColumn, ...columnsOf[state], payloadColumn]}
                  />
                  {pages}
                </div>
                {detail && (
                  <aside class="detail" aria-label="Job">
                    <a class="up" href={changed(route, { job: undefined })} data-back>Close</a>
                    <JobDetail job={detail} {...{ group, session }} key={idOf(detail)} />
                    <p><a href={pageOf(group, detail)}>Open the job's page</a></p>
                    {mayChange && <div class="actions left">{buttons([detail])}</div>}
                  </aside>
                )}
              </div>
            </>
          );
        }}
      </Loaded>
      {open && (
        <JobActionDialog key={where} {...{ group, path, close }} action={open.action} choice={open.jobs ? { jobs: open.jobs } : all} />
      )}
      {copies[0] && <DeadJobsDialog topic={copies[0].topic} messageCount={copies.length} only={positions} close={close} />}
    </>
  );
}

function TextOrJson({ text }: { text: string }) {
  const lines = indentJson(text);
  return lines ? <Coloured lines={lines} /> : <Plain text={text} />;
}

export function JobDetail({ group, job, session }: { group: string; job: Job; session: Session }) {
  const { message } = job;
  const position = `${job.topic}/${job.partition}/${job.offset}`;
  const time = (name: string, at: number | null): [string, ComponentChildren][] => (at ? [[name, <Time at={at} key={name} />]] : []);
  const optional = (name: string, value: string | null | undefined): [string, ComponentChildren][] =>
    (value ? [[name, <Said text={value} key={name} />]] : []);
  return (
    <>
      <h2>Job {position}</h2>
      <Facts
        facts={[
          ['State', <JobState job={job} key="state" />],
          [job.state === 'running' ? 'Attempt' : 'Attempts', attempts(job)],
          ...time(job.deadLetter ? 'Dead-lettered' : 'Enqueued', message?.timestampMs ?? null),
          ...time('Next run', job.nextRunMs),
          ...time('Ended', job.endedMs),
          ...optional('Worker', job.consumer),
          ...optional('Progress', job.progress),
          ...optional('Type', message?.type),
          ...optional('Key', message?.key ?? message?.keyBase64),
          ...optional('Message ID', message?.messageId),
          ...optional('Run ID', job.runId),
        ]}
      />
      {job.replacedBy && message?.messageId && (
        <p><a href={link(['jobs', group], { topic: job.topic, id: message.messageId, run: job.replacedBy })}>Open the newer run</a></p>
      )}
      {job.result !== null && <><h2>Result</h2><TextOrJson text={job.result} /></>}
      {job.resultHidden && <><h2>Result</h2><p class="muted">Reading the result needs the consume permission on the group.</p></>}
      {job.error !== null && <><h2>{job.state === 'skipped' ? 'Cause' : 'Last error'}</h2><Plain text={job.error} /></>}
      <h2>Payload</h2>
      {!message ? <p class="muted">The message no longer exists.</p> : <TextOrJson text={payload(job) ?? ''} />}
      <p>
        <a href={link(['find'], { what: position })}>Message and delivery history</a>
        {job.scheduled && <> · <a href={link(['schedules', job.topic])}>Reschedule for all groups</a></>}
      </p>
      {session.console === 'write' && <RunAgain {...{ group, job }} />}
    </>
  );
}
