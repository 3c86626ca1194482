import { address, call, Failure, part } from '../api';
import { count } from '../format';
import { useLive } from '../live';
import type { GroupStats, GroupStatsPage, Job, JobCounts, Proto, Session } from '../model';
import { changed, go, link, type Route } from '../route';
import { Empty, Loaded, Said, Search } from '../ui/basics';
import { type Column, Table } from '../ui/table';
import { readyAge } from './consumers';
import { countedStates, jobCount, JobDetail, JobState, states } from './jobs';

interface Queue {
  group: string;
  workers: number;
  counts?: JobCounts | null;
  /** The jobs with the searched id. */
  jobs?: Job[];
  failure?: string;
}

const pageSize = 30;

const countJobs = (group: string, signal: AbortSignal) =>
  call<Proto<'JobsCountResponse'>>(`v1/groups/${part(group)}/jobs/counts`, { signal });

async function findJob(path: string, query: Record<string, string | undefined>, signal: AbortSignal): Promise<Job | undefined> {
  try {
    return await call<Job>(address(path, query), { signal });
  } catch (error) {
    if (error instanceof Failure && error.problem.code === 'UNKNOWN_JOB') return undefined;
    throw error;
  }
}

/** Looks up an id or a position in the query's topic, or else in each topic of the group. */
async function findJobs(group: string, query: URLSearchParams, signal: AbortSignal): Promise<Job[]> {
  const { topic, id: messageId, run: runId, partition, offset } = Object.fromEntries(query);
  const topics = topic ? [topic] : (await countJobs(group, signal)).byTopic.map((one) => one.topic);
  const jobs: Job[] = [];
  for (const name of topics) {
    const path = `v1/groups/${part(group)}/topics/${part(name)}/job`;
    let job = messageId ? await findJob(path, { messageId, runId }, signal) : undefined;
    if (offset) job ??= await findJob(path, { partition, offset }, signal); // Without a job history, the id of a pending job can expire.
    if (job) jobs.push(job);
  }
  return jobs;
}

/** One unavailable group must not hide the others. */
async function loadQueue({ group, activeConsumers: workers }: GroupStats, query: URLSearchParams, signal: AbortSignal): Promise<Queue> {
  try {
    if (query.get('id')) return { group, workers, jobs: await findJobs(group, query, signal) };
    return { group, workers, counts: (await countJobs(group, signal)).counts };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { group, workers, failure: error.problem.detail };
  }
}

const groupColumn: Column<Queue> = {
  name: 'Consumer group',
  cell: ({ group, failure }) => (
    <>
      <a href={link(['groups', group, 'jobs'])}>{group}</a>
      {failure && <div class="small muted"><Said text={failure} /></div>}
    </>
  ),
  class: 'name',
};

const countColumns = countedStates.map((state): Column<Queue> => ({
  name: states[state],
  cell: ({ group, counts }) => (counts ? <a href={link(['groups', group, 'jobs'], { state })}>{jobCount(counts, state)}</a> : '–'),
  isFigure: true,
  isExtra: state !== 'waiting' && state !== 'dead',
}));

const readyColumns: Column<Queue>[] = [
  { name: 'Ready', cell: ({ counts }) => (typeof counts?.ready === 'number' ? count(counts.ready) : '–'), isFigure: true, isExtra: true },
  { name: 'Oldest ready', cell: ({ counts }) => (counts ? readyAge(counts) : '–'), isFigure: true },
  { name: 'Workers', cell: ({ workers }) => count(workers), isFigure: true, isExtra: true },
];

const matchColumn = (id: string): Column<Queue> => ({
  name: 'Job',
  cell: ({ group, jobs }) => jobs?.map((job) => (
    <div key={job.topic}>
      <a href={link(['jobs', group], { topic: job.topic, id })}>{job.topic}/{job.partition}/{job.offset}</a> <JobState job={job} />
    </div>
  )),
});

const NotFound = () => (
  <Empty title="No job was found.">
    <p>The topic setting <code>jobHistoryMs</code> controls how long an ID is known. Without it, the deduplication window applies.</p>
  </Empty>
);

/** The job counts of one page of shared groups, or their jobs with one id. */
export function JobQueuesScreen({ route }: { route: Route }) {
  const { search = '', id = '', after } = Object.fromEntries(route.query);
  const live = useLive(route.query.toString(), async (signal) => {
    const page = await call<GroupStatsPage>(address('v1/group/stats', { search, pageToken: after, pageSize }), { signal });
    // A group that is named after a dead-letter topic only tracks redrives.
    const groups = page.groups.filter((one) => one.type === 'shared' && !one.group.endsWith('.dlq'));
    const queues = await Promise.all(groups.map((one) => loadQueue(one, route.query, signal)));
    return { queues: queues.filter((one) => one.jobs?.length !== 0), next: page.nextPageToken };
  }, 10_000);
  const columns = [groupColumn, ...(id ? [matchColumn(id)] : [...countColumns, ...readyColumns])];
  const none = id ? <NotFound /> : <Empty title="No job queues were found." command="goqueue job create-queue NAME" />;
  return (
    <>
      <h1 tabIndex={-1}>Jobs</h1>
      <div class="tools">
        <Search label="Find a job by ID" value={id} onSearch={(text) => go(changed(route, { id: text, after: undefined }))} />
        <Search label="Find a group by name" value={search} onSearch={(text) => go(changed(route, { search: text, after: undefined }))} />
      </div>
      <Loaded live={live}>
        {({ queues, next }) => (
          <>
            {queues.length > 0 && <Table label="Job queues" rows={queues} rowKey={(queue) => queue.group} columns={columns} />}
            {queues.length === 0 && (after || next ? <Empty title="No matches in this page of groups." /> : none)}
            <div class="pages">
              {after && <a href={changed(route, { after: undefined })}>First page</a>}
              {next && <a href={changed(route, { after: next })}>Next page</a>}
            </div>
          </>
        )}
      </Loaded>
    </>
  );
}

/** The page of one job. With an id, it follows the job through delays and redrives. */
export function JobScreen({ group, route, session }: { group: string; route: Route; session: Session }) {
  const live = useLive(`${group}?${route.query}`, (signal) => findJobs(group, route.query, signal), 2000);
  return (
    <>
      <p class="up"><a href={link(['groups', group, 'jobs'])} data-back>Jobs of {group}</a></p>
      <h1 tabIndex={-1}>Job <Said text={route.query.get('id')} none="" /></h1>
      <Loaded live={live}>
        {(jobs) => (jobs.length === 0 ? <NotFound /> : jobs.map((job) => <JobDetail {...{ group, job, session }} key={job.topic} />))}
      </Loaded>
    </>
  );
}
