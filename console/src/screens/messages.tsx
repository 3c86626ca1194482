import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { address, call, Failure, part } from '../api';
import { bytes, count, several } from '../format';
import type { Browsed, Message, Session, Topic } from '../model';
import { changed, go, type Route } from '../route';
import { Empty, FailureNotice, Notice, Said, Search, Time } from '../ui/basics';
import { Act } from '../ui/dialog';
import { Table } from '../ui/table';
import { MessageDetail } from './message';
import { typeColumn } from './message-type';
import { idOf, saveMessages } from './saving';

const previewBytes = 200;

interface Found extends Browsed {
  question: string;
  /** Over all pages. */
  seen: number;
}

/** What is in a topic. Looking takes nothing from anybody and counts as no delivery. */
export function Messages({ topic, route, session, total }: { topic: Topic; route: Route; session: Session; total?: number }) {
  const ask = (name: string) => route.query.get(name) ?? '';
  const [start, partition, key, header, text] = [ask('start') || 'newest', ask('partition'), ask('key'), ask('header'), ask('text')];
  const from = ask('from');
  const question = address(`v1/topics/${part(topic.name)}/messages`, {
    order: start === 'newest' ? 'newest' : 'oldest',
    partition,
    offset: start === 'offset' ? from || '0' : undefined,
    fromTime: start === 'time' && from ? new Date(from).toISOString() : undefined,
    key, header, text,
  });
  const { found, search, failure, isBusy, more, again } = useSearch(`${question}&valueLimit=${previewBytes}`);
  const selected = ask('message');
  const isFiltered = Boolean(key || header || text);
  const shown = useRef<{ search: number; total: number }>(undefined);
  if (total !== undefined && !isBusy && shown.current?.search !== search) shown.current = { search, total };
  const news = start === 'newest' && total !== undefined && shown.current ? total - shown.current.total : 0;
  const set = (changes: Record<string, string | undefined>) => go(changed(route, { ...changes, message: undefined }));
  const isSplit = topic.partitions.length > 1;

  return (
    <>
      <div class="tools">
        <select aria-label="Start at" value={start} onChange={(event) => set({ start: event.currentTarget.value, from: undefined, partition: event.currentTarget.value === 'offset' ? partition || '0' : partition })}>
          <option value="newest">Newest first</option>
          <option value="oldest">Oldest first</option>
          <option value="offset">From an offset</option>
          <option value="time">From a time</option>
        </select>
        {start === 'offset' && <Search label="Offset" value={from} inputMode="numeric" onSearch={(value) => set({ from: value })} class="short" />}
        {start === 'time' && <input type="datetime-local" step="1" aria-label="Time (local)" value={from} onChange={(event) => set({ from: event.currentTarget.value })} />}
        <select aria-label="Partition" value={partition} onChange={(event) => set({ partition: event.currentTarget.value })}>
          {start !== 'offset' && <option value="">All partitions</option>}
          {topic.partitions.map((one) => <option value={String(one.partition)} key={one.partition}>Partition {one.partition}</option>)}
        </select>
        <Search label="Key" value={key} onSearch={(value) => set({ key: value })} class="short" />
        <Search label="Header name[=value]" value={header} onSearch={(value) => set({ header: value })} class="short" />
        <Search label="Value contains" value={text} onSearch={(value) => set({ text: value })} />
      </div>
      {failure && <FailureNotice failure={failure} retry={again} />}
      {found?.unread.map((one) => <Notice mood="warn" title={`Partition ${one.partition} could not be read.`} key={one.partition}>{one.detail}</Notice>)}
      {news > 0 && <button type="button" class="news" onClick={again}>{several(news, 'new message')}</button>}
      <div class={selected ? 'split' : undefined}>
        <div>
          {found && found.messages.length > 0 && (
            <Table
              label="Messages"
              rows={found.messages}
              rowKey={idOf}
              selected={selected}
              columns={[
                { name: 'Time', cell: (message) => <a href={changed(route, { message: idOf(message) })}><Time at={message.timestamp} hasMillis /></a> },
                {
                  name: isSplit ? 'Partition / offset' : 'Offset',
                  cell: (message) => (isSplit ? `${message.partition} / ${message.offset}` : message.offset),
                  isFigure: true,
                },
                { name: 'Key', cell: (message) => <Said text={message.keyBase64 ?? message.key} />, class: 'key' },
                ...typeColumn(found.messages),
                { name: 'Size', cell: (message) => bytes(message.valueSize), isFigure: true, isExtra: true },
                { name: 'Value', cell: (message) => <Preview message={message} />, class: 'preview' },
              ]}
            />
          )}
          {found?.messages.length === 0 && !isBusy && (
            isFiltered ? <Empty title={found.left > 0 ? 'No matches so far.' : 'No matching messages.'} />
            : <Empty title="There are no messages." command={`goqueue produce ${topic.name} -m hello`} />
          )}
          <div class="pages" role="status">
            {isBusy
              ? 'Searching…'
              : found && (isFiltered
                ? `Searched ${count(found.seen)} of ${count(found.seen + found.left)} offsets`
                : several(found.messages.length, 'message'))}
            {!isBusy && found?.cursor && <button type="button" onClick={more}>{isFiltered ? 'Continue searching' : 'Show more'}</button>}
            {!isBusy && found && found.messages.length > 0 && <Act
              name="Export CSV"
              isPlain
              act={() => saveMessages(topic.name, question, found.messages)}
            />}
          </div>
        </div>
        {selected && <MessageDetail topic={topic.name} id={selected} mayPublish={session.console === 'write'} back={changed(route, { message: undefined })} key={selected} />}
      </div>
    </>
  );
}

const Preview = ({ message }: { message: Message }) =>
  message.value === null
    ? <span class="muted">null (tombstone)</span>
    : message.valueBase64 ? <span class="muted">binary</span> : <><Said text={message.value} />{message.truncated && '…'}</>;

/** One page after the other, each from where the last one ended. Nothing that is shown moves by itself. */
function useSearch(question: string) {
  const [found, setFound] = useState<Found>();
  const [failure, setFailure] = useState<Failure>();
  const [request, setRequest] = useState<{ cursor?: string; round: number; search: number }>({ round: 0, search: 0 });
  const [isBusy, setBusy] = useState(true);
  const known = found?.question === question ? found : undefined;
  const cursor = known ? request.cursor : undefined;
  useEffect(() => {
    const leaving = new AbortController();
    setBusy(true);
    setFailure(undefined);
    const where = cursor ? `${question}&cursor=${cursor}` : question;
    call<Browsed>(where, { signal: leaving.signal })
      .then((page) => {
        setFound({ ...page, messages: cursor && known ? [...known.messages, ...page.messages] : page.messages, seen: page.searched + (cursor && known ? known.seen : 0), question });
        setBusy(false);
      })
      .catch((mistake: unknown) => {
        if (leaving.signal.aborted) return;
        setFailure(mistake as Failure);
        setBusy(false);
      });
    return () => leaving.abort();
  }, [question, cursor, request.round]);
  return useMemo(
    () => ({
      found: known,
      search: request.search,
      failure,
      isBusy,
      more: () => setRequest((last) => ({ ...last, cursor: known?.cursor ?? undefined, round: last.round + 1 })),
      again: () => setRequest((last) => ({ round: last.round + 1, search: last.search + 1 })),
    }),
    [known, failure, isBusy],
  );
}
