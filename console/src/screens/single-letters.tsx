import { useState } from 'preact/hooks';
import { address, call, part } from '../api';
import { several } from '../format';
import { useLive } from '../live';
import type { Browsed, Message, Session } from '../model';
import { changed, link, type Route } from '../route';
import { Empty, Loaded, Said, Time } from '../ui/basics';
import { type Column, Table } from '../ui/table';
import { typeColumn } from './message-type';
import { DiscardDialog, RedriveDialog, Redrives } from './redrives';
import { idOf } from './saving';

/** A header that the broker has written. */
const told = (letter: Message, name: string): string | undefined => [letter.headers[name]].flat().filter((value): value is string => typeof value === 'string').at(-1);

/** The dead letters of a topic one by one, the newest first, to choose some of them. */
export function SingleLetters({ topic, route, session }: { topic: string; route: Route; session: Session }) {
  const where = address(`v1/topics/${part(topic)}/messages`, { order: 'newest', valueLimit: 100, cursor: route.query.get('after') ?? '' });
  const live = useLive(where, (signal) => call<Browsed>(where, { signal }), 0); // rows that move would be chosen wrongly
  const [chosen, choose] = useState<Message[]>([]);
  const [open, setOpen] = useState<'redrive' | 'discard'>();
  const [begun, setBegun] = useState(0);
  const mayChange = session.console === 'write';
  const isChosen = (letter: Message) => chosen.some((one) => idOf(one) === idOf(letter));
  const toggle = (letter: Message) => choose(isChosen(letter) ? chosen.filter((one) => idOf(one) !== idOf(letter)) : [...chosen, letter]);
  const columns: Column<Message>[] = [
    ...(mayChange
      ? [
        {
          name: 'Select',
          cell: (letter: Message) =>
            <input
              type="checkbox"
              aria-label={`Dead letter ${letter.partition}/${letter.offset}`}
              checked={isChosen(letter)}
              onChange={() => toggle(letter)}
            />,
        },
      ]
      : []),
    { name: 'Time', cell: (letter) => <a href={link(['find'], { what: told(letter, 'goqueue-dlq-source') ?? `${topic}/${letter.partition}/${letter.offset}` })}><Time at={letter.timestamp} /></a> },
    ...typeColumn(live.data?.messages ?? []),
    { name: 'Last error', cell: (letter) => <Said text={told(letter, 'goqueue-dlq-reason')} />, class: 'preview' },
    { name: 'Consumer group', cell: (letter) => <Said text={told(letter, 'goqueue-dlq-group')} />, isExtra: true },
    { name: 'Attempts', cell: (letter) => <Said text={told(letter, 'goqueue-dlq-attempts')} />, isFigure: true, isExtra: true },
    { name: 'Previous redrives', cell: (letter) => <Said text={told(letter, 'goqueue-redrives') ?? '0'} />, isFigure: true, isExtra: true },
    { name: 'Value', cell: (letter) => <Said text={letter.valueBase64 ? 'binary' : letter.value} />, class: 'preview' },
  ];
  const Chosen = open === 'discard' ? DiscardDialog : RedriveDialog;
  return (
    <>
      <p class="up"><a href={link(['letters', topic])} data-back>Dead letters by reason</a></p>
      <h1 tabIndex={-1}>Individual dead letters from {topic.replace(/\.dlq$/, '')}</h1>
      <p class="muted">
        Select a timestamp to see every delivery attempt with its error and consumer. Redriven and discarded messages remain listed until
        retention removes them, but new redrives skip them.
      </p>
      {mayChange && (
        <div class="actions left">
          <button type="button" class="main" disabled={chosen.length === 0} onClick={() => setOpen('redrive')}>
            Redrive {chosen.length} selected
          </button>
          <button type="button" class="danger" disabled={chosen.length === 0} onClick={() => setOpen('discard')}>
            Discard {chosen.length} selected
          </button>
        </div>
      )}
      <Loaded live={live}>
        {({ messages, cursor }) => messages.length === 0 ? <Empty title="There are no dead letters." /> : (
          <div class="below">
            <Table label="Dead letters" rows={messages} rowKey={idOf} columns={columns} />
            <div class="pages">
              <span>{several(messages.length, 'dead letter')}</span>
              {route.query.has('after') && <a href={changed(route, { after: undefined })}>Newest</a>}
              {cursor && <a href={changed(route, { after: cursor })}>Older</a>}
            </div>
          </div>
        )}
      </Loaded>
      <Redrives topic={topic} session={session} key={begun} />
      {open && <Chosen topic={topic} messageCount={chosen.length} only={chosen.map(({ partition, offset }) => ({ partition, offset }))} close={() => { setOpen(undefined); setBegun(begun + 1); }} />}
    </>
  );
}
