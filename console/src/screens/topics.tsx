import { useEffect, useRef, useState } from 'preact/hooks';
import { address, call } from '../api';
import { bytes, count, duration } from '../format';
import { useLive } from '../live';
import type { Session, TopicPage, TopicStats } from '../model';
import { changed, go, link, type Route } from '../route';
import { Empty, Field, Loaded, type Mood, Search, State, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { Table } from '../ui/table';
import { DeletedTopics } from './deleted';
import { orderColumns, Unmeasured } from './ranking';

const pageSize = 50;

const orders: [string, string][] = [
  ['', 'By name'],
  ['size', 'Largest first'],
  ['busy', 'Busiest first'],
  ['idle', 'Least recently used first'],
  ['partitions', 'Most partitions first'],
  ['created', 'Newest first'],
];

export function TopicsScreen({ route, session }: { route: Route; session: Session }) {
  const search = route.query.get('search') ?? '';
  const after = route.query.get('after') ?? '';
  const [isCreating, setCreating] = useState(false);
  const sort = route.query.get('sort') ?? '';
  const where = address('v1/topic/stats', { search, sort, pageToken: after, pageSize });
  const live = useLive(where, (signal) => call<TopicPage>(where, { signal }), ['size', 'busy', 'idle'].includes(sort) ? 60_000 : 10_000); // which ask every partition
  const rates = useRates(live.data, live.at);
  return (
    <>
      <div class="title">
        <h1 tabIndex={-1}>Topics</h1>
        {session.console === 'write' && <button type="button" class="main" onClick={() => setCreating(true)}>New topic</button>}
      </div>
      <div class="tools">
        <Search label="Find a topic by name" value={search} onSearch={(text) => go(changed(route, { search: text, after: undefined }))} />
        <select
          aria-label="Sort order"
          value={sort}
          onChange={(event) => go(changed(route, { sort: event.currentTarget.value, after: undefined }))}
        >
          {orders.map(([value, name]) => <option value={value} key={value}>{name}</option>)}
        </select>
      </div>
      <Loaded live={live}>
        {(page) =>
          page.topics.length === 0 ? (
            search || after
              ? <Empty title={`No topic name contains “${search}”.`} />
              : <Empty title="There are no topics yet." command="goqueue topic create orders" />
          ) : (
            <>
              <Table label="Topics" columns={[...columns(rates), ...(orderColumns[sort] ?? [])]} rows={page.topics} rowKey={(topic) => topic.name} />
              <div class="pages">
                <span>{count(page.total)} {page.total === 1 ? 'topic' : 'topics'}</span>
                <Unmeasured page={page} />
                {after && <a href={changed(route, { after: undefined })}>First page</a>}
                {page.nextPageToken && <a href={changed(route, { after: page.nextPageToken })}>Next page</a>}
              </div>
            </>
          )
        }
      </Loaded>
      <DeletedTopics session={session} />
      {isCreating && <NewTopic close={() => setCreating(false)} />}
    </>
  );
}

const columns = (rates: Map<string, number>) => [
  { name: 'Name', cell: (topic: TopicStats) => <a href={link(['topics', topic.name])}>{topic.name}</a>, class: 'name' },
  { name: 'State', cell: (topic: TopicStats) => <TopicState topic={topic} /> },
  {
    name: 'Messages',
    cell: (topic: TopicStats) =>
      (topic.messages === null
        ? <span title="Some partition leaders did not respond in time, or this page has too many partitions.">unknown</span>
        : count(topic.messages)),
    isFigure: true,
  },
  { name: 'Size', cell: (topic: TopicStats) => (topic.sizeBytes === null ? 'unknown' : bytes(topic.sizeBytes)), isFigure: true, isExtra: true },
  { name: 'Oldest', cell: (topic: TopicStats) => (topic.oldestMs === null ? '–' : <Time at={topic.oldestMs} />), isExtra: true },
  { name: 'Messages/s', cell: (topic: TopicStats) => (rates.has(topic.name) ? count(Math.round(rates.get(topic.name) ?? 0)) : '…'), isFigure: true, isExtra: true },
  { name: 'Partitions', cell: (topic: TopicStats) => count(topic.partitions), isFigure: true, isExtra: true },
  { name: 'Replicas', cell: (topic: TopicStats) => topic.replicationFactor, isFigure: true, isExtra: true },
  { name: 'Retention', cell: (topic: TopicStats) => keptFor(topic), isExtra: true },
];

export const keptFor = (topic: TopicStats): string => (topic.cleanupPolicy === 'compact' ? 'Compacted' : topic.cleanupPolicy === 'compact-delete' ? `Compacted, ${duration(topic.retentionMs)}` : duration(topic.cleanupPolicy === 'none' ? -1 : topic.retentionMs));

export function TopicState({ topic }: { topic: TopicStats }) {
  const [mood, text]: [Mood, string] =
    topic.offline > 0
      ? ['bad', `${topic.offline} offline`]
      : topic.underMinInSync > 0
        ? ['bad', `${topic.underMinInSync} under min ISR`]
        : topic.underReplicated > 0 ? ['warn', `${topic.underReplicated} under-replicated`] : ['good', 'healthy'];
  return <State mood={mood}>{text}</State>;
}

/** How many more there are than in the answer before. Where retention removes messages at the same time it is less than what comes in. */
function useRates(page: TopicPage | undefined, at: number | undefined): Map<string, number> {
  const before = useRef<{ counts: Map<string, number>; at: number }>(undefined);
  const [rates, setRates] = useState(new Map<string, number>());
  useEffect(() => {
    if (!page || !at) return;
    const counts = new Map(page.topics.flatMap((topic): [string, number][] => (topic.messages === null ? [] : [[topic.id, topic.messages]])));
    const last = before.current;
    if (last && at > last.at) {
      setRates(new Map(page.topics.flatMap((topic): [string, number][] => {
        const [then, now] = [last.counts.get(topic.id), counts.get(topic.id)];
        return then === undefined || now === undefined ? [] : [[topic.name, (Math.max(0, now - then) * 1000) / (at - last.at)]];
      })));
    }
    before.current = { counts, at };
  }, [page, at]);
  return rates;
}

function NewTopic({ close }: { close: () => void }) {
  const [name, setName] = useState('');
  const [partitions, setPartitions] = useState('3');
  return (
    <Dialog title="New topic" close={close}>
      <Field label="Name" hint="A-Z a-z 0-9 . _ -"><input value={name} autofocus spellcheck={false} onInput={(event) => setName(event.currentTarget.value)} /></Field>
      <Field label="Partitions" hint="An exclusive group can use one consumer per partition. Adding partitions later moves some keys.">
        <input type="number" min="1" max="10000" value={partitions} onInput={(event) => setPartitions(event.currentTarget.value)} />
      </Field>
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name={name ? `Create ${name}` : 'Create'} isReady={name !== ''} act={() => call('v1/topics', { method: 'POST', body: { name, partitions: Number(partitions) } })} done={() => go(link(['topics', name]))} />
      </div>
    </Dialog>
  );
}
