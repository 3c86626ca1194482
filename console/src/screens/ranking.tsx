import { address, call } from '../api';
import { bytes, count, several } from '../format';
import { useLive } from '../live';
import type { TopicPage, TopicStats } from '../model';
import { link } from '../route';
import { Empty, Loaded, Time } from '../ui/basics';
import { type Column, Table } from '../ui/table';

const size: Column<TopicStats> = {
  name: 'Size',
  cell: (topic) =>
    (topic.sizeBytes === null
      ? 'unknown'
      : `${bytes(topic.sizeBytes)}${topic.replicationFactor > 1 ? ` × ${topic.replicationFactor} replicas` : ''}`),
  isFigure: true,
};

/** The figure that an order goes by, which the node tells only in that order. */
export const orderColumns: Record<string, Column<TopicStats>[]> = {
  busy: [{ name: 'Messages in the last hour', cell: (topic) => (topic.lastHourMessages === undefined ? 'unknown' : count(topic.lastHourMessages)), isFigure: true }],
  idle: [
    {
      name: 'Last used',
      cell: (topic) => (topic.lastUsedMs !== undefined ? <Time at={topic.lastUsedMs} /> : topic.messages === 0 ? 'no messages' : 'unknown'),
    },
  ],
};

export const Unmeasured = ({ page }: { page: TopicPage }) =>
  (page.unmeasured > 0 ? <span>{several(page.unmeasured, 'topic')} could not be measured in time and may rank higher</span> : null);

/** The first five topics in an order, for which the node asks every partition. */
export function Ranking({ title, sort, more, hint }: { title: string; sort: string; more: Column<TopicStats>[]; hint?: string }) {
  const where = address('v1/topic/stats', { sort, pageSize: 5 });
  const live = useLive(where, (signal) => call<TopicPage>(where, { signal }), 60_000);
  const columns: Column<TopicStats>[] = [{ name: 'Name', cell: (topic) => <a href={link(['topics', topic.name])}>{topic.name}</a>, class: 'name' }, ...(orderColumns[sort] ?? []), size, ...more];
  return (
    <>
      <h2>{title}</h2>
      {hint && <p class="muted small">{hint}</p>}
      <Loaded live={live}>
        {(page) => page.topics.length === 0 ? <Empty title="There are no topics yet." /> : (
          <div class="below">
            <Table label={title} rows={page.topics} rowKey={(topic) => topic.id} columns={columns} />
            <p class="pages">
              <a href={link(['topics'], { sort })}>View all, {title.toLowerCase().replace(' topics', '')} first</a>
              <Unmeasured page={page} />
            </p>
          </div>
        )}
      </Loaded>
    </>
  );
}
