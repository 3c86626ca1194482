import { address, call } from '../api';
import { count, duration, several } from '../format';
import { useLive } from '../live';
import type { GroupStats, GroupStatsPage, Proto } from '../model';
import { changed, link, type Route } from '../route';
import { Empty, Loaded, type Mood, Said, State } from '../ui/basics';
import { type Column, Table } from '../ui/table';
import { compact } from '../units';

type Consumer = Proto<'ConsumerStats'>;

const moods: Record<GroupStats['activity'], Mood> = { active: 'good', idle: 'calm', stalled: 'bad' };
const maxConsumerRows = 200;

export const readyAge = ({ oldestReadyAgeMs: age }: Pick<GroupStats, 'oldestReadyAgeMs'>) => (age === null ? '–' : duration(age));

export const Activity = ({ of: group, isRebalancing }: { of: GroupStats; isRebalancing?: boolean }) => (
  <span class="chips">
    {group.paused ? <State mood="warn">paused</State> : <State mood={moods[group.activity]}>{group.activity}</State>}
    {isRebalancing && <State mood="warn">rebalancing</State>}
    {group.fallingBehind && group.activity !== 'stalled' && <State mood="warn">falling behind</State>}
    {group.deadLetterRate > 0 && <State mood="warn">dead-lettering</State>}
  </span>
);

const workColumns: Column<Consumer | GroupStats>[] = [
  { name: 'In flight', cell: (row) => count(row.inFlight), isFigure: true, isExtra: true },
  { name: 'Acked/s', cell: (row) => compact(row.ackRate), isFigure: true, isExtra: true },
  { name: 'Failed/s', cell: (row) => compact(row.failureRate), isFigure: true, isExtra: true },
];

const groupColumns: Column<GroupStats>[] = [
  { name: 'Group', cell: ({ group }) => <a href={link(['groups', group])}>{group}</a>, class: 'name' },
  { name: 'State', cell: (group) => <Activity of={group} /> },
  { name: 'Consumers', cell: (group) => count(group.activeConsumers), isFigure: true, isExtra: true },
  { name: 'Lag', cell: (group) => count(group.lag) + (group.unavailablePartitions > 0 ? ' or more' : ''), isFigure: true },
  ...workColumns,
  { name: 'Oldest ready', cell: readyAge, isFigure: true, isExtra: true },
];

const consumerColumns: Column<Consumer>[] = [
  { name: 'Consumer', cell: ({ consumer }) => <Said text={consumer} />, class: 'name' },
  { name: 'State', cell: ({ active }) => (active ? <State mood="good">active</State> : <State mood="calm">inactive</State>) },
  { name: 'Last poll', cell: ({ lastPollAgeMs: age }) => (age === null ? 'unknown' : age < 1000 ? 'now' : `${duration(age)} ago`) },
  ...workColumns,
];

export const GroupStatsTable = ({ label, groups }: { label: string; groups: GroupStats[] }) => (
  <Table label={label} rows={groups} rowKey={({ group }) => group} columns={groupColumns} />
);

/** The consumers of a shared group. */
export function ConsumerTable({ consumers }: { consumers: Consumer[] }) {
  if (consumers.length === 0) return <p class="muted">No consumer has polled in the last five minutes.</p>;
  const rows = [...consumers].sort((a, b) => Number(b.active) - Number(a.active)).slice(0, maxConsumerRows);
  return (
    <>
      <Table label="Consumers" rows={rows} rowKey={({ consumer }) => consumer} columns={consumerColumns} />
      {consumers.length > rows.length && <p class="pages">Showing {rows.length} of {several(consumers.length, 'consumer')}</p>}
    </>
  );
}

/** The Consumers tab of a topic. */
export function TopicConsumers({ topic, route }: { topic: string; route: Route }) {
  const pageToken = route.query.get('after') ?? '';
  const path = address('v1/group/stats', { topic, pageToken, pageSize: 50 });
  const live = useLive(path, (signal) => call<GroupStatsPage>(path, { signal }));
  return (
    <Loaded live={live}>
      {({ groups, total, nextPageToken }) => total === 0
        ? <Empty title="No group consumes this topic." command={`goqueue consume ${topic} --group workers`} />
        : (
          <>
            <GroupStatsTable label="Consumer groups" groups={groups} />
            <div class="pages">
              <span>{several(total, 'group')}</span>
              {pageToken && <a href={changed(route, { after: undefined })}>First page</a>}
              {nextPageToken && <a href={changed(route, { after: nextPageToken })}>Next page</a>}
            </div>
          </>
        )}
    </Loaded>
  );
}
