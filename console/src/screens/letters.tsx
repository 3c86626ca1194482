import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { count, several } from '../format';
import { useLive } from '../live';
import type { Json, LetterReason, LetterReasons, Session } from '../model';
import { link, type Route } from '../route';
import { Empty, Loaded, Notice, Said, Time } from '../ui/basics';
import { type Column, SaveRows, Table } from '../ui/table';
import { Unavailable } from '../ui/unavailable';
import { DiscardDialog, RedriveDialog, Redrives } from './redrives';
import { SingleLetters } from './single-letters';

type LetterTopic = Json<'LetterListAnswer'>['topics'][number];

export function LettersScreen({ route, session }: { route: Route; session: Session }) {
  if (route.path[1] && route.path[2] === 'single') return <SingleLetters topic={route.path[1]} route={route} session={session} key={route.path[1]} />;
  return route.path[1] ? <Reasons isExact={route.query.has('exact')} topic={route.path[1]} session={session} key={route.path[1]} /> : <LetterTopics session={session} />;
}

const topicLink = ({ topic, sqsQueue }: LetterTopic) =>
  sqsQueue ? <a href={link(['groups', `${topic}.sqs`])}>{topic} (SQS)</a> : <a href={link(['letters', topic])}>{sourceOf(topic)}</a>;

const topicColumns: Column<LetterTopic>[] = [
  { name: 'Topic', cell: topicLink, plain: (topic) => sourceOf(topic.topic), class: 'name' },
  { name: 'Dead letters', cell: (topic) => `${count(topic.letters)}${topic.unavailablePartitions ? '+' : ''}`, plain: (topic) => topic.letters, isFigure: true },
  { name: 'Oldest', cell: (topic) => (topic.oldestMs ? <Time at={topic.oldestMs} /> : '–'), plain: (topic) => topic.oldestMs && new Date(topic.oldestMs), plainName: 'Oldest (UTC)' },
];

function LetterTopics({ session }: { session: Session }) {
  const live = useLive('letters', async (signal) => (await call<Json<'LetterListAnswer'>>('v1/dead-letters', { signal })).topics.sort((one, other) => other.letters - one.letters));
  return (
    <>
      <h1 tabIndex={-1}>Dead letters</h1>
      <Loaded live={live}>
        {(topics) =>
          topics.length === 0 ? <Empty title="There are no dead letters.">
            <p>Messages that are rejected or exhaust their delivery attempts appear here with the failure reason.</p>
          </Empty> : (
            <>
              <Table label="Topics with dead letters" rows={topics} rowKey={(topic) => topic.topic} columns={topicColumns} />
              <div class="pages"><span>{several(topics.length, 'topic')}</span><SaveRows file="dead-letters" rows={topics} columns={topicColumns} /></div>
            </>
          )
        }
      </Loaded>
      {live.data?.some((topic) => topic.sqsQueue) && <p class="muted">To redrive an SQS dead-letter queue, call StartMessageMoveTask.</p>}
      <Redrives session={session} />
    </>
  );
}

const sourceOf = (topic: string) => topic.replace(/\.dlq$/, '');

function Reasons({ topic, isExact, session }: { topic: string; isExact: boolean; session: Session }) {
  const path = `v1/dead-letters/${part(topic)}?similar=${!isExact}`;
  const live = useLive(path, (signal) => call<LetterReasons>(path, { signal }));
  const [chosen, choose] = useState<{ reason?: LetterReason; messageCount: number; ends: number[]; isDiscard?: boolean }>();
  const [begun, setBegun] = useState(0);
  const Chosen = chosen?.isDiscard ? DiscardDialog : RedriveDialog;
  return (
    <>
      <p class="up"><a href={link(['letters'])} data-back>Dead letters</a></p>
      <Unavailable partitions={live.data?.unavailable} />
      <Loaded live={live}>
        {({ reasons, ends, left }) => {
          const all = reasons.reduce((sum, reason) => sum + reason.letters, 0);
          const columns: Column<LetterReason>[] = [
            {
              name: 'Reason',
              cell: (reason) =>
                <a href={link(
                  ['topics', topic],
                  {
                    message: `${reason.example.partition}.${reason.example.offset}`,
                    start: 'offset',
                    partition: reason.example.partition,
                    from: reason.example.offset,
                  },
                )}>
                  <Said text={(reason.pattern ?? reason.reason) || (reason.group ? 'no reason given' : 'other reasons')} />
                  {reason.pattern && reason.pattern !== reason.reason && <div class="example">
                    Example: <Said text={reason.reason.trim().split(/[\r\n]/)[0]} />
                  </div>}
                </a>,
              plain: (reason) => reason.reason,
              class: 'name reason',
            },
            { name: 'Messages', cell: (reason) => count(reason.letters), plain: (reason) => reason.letters, isFigure: true },
            {
              name: 'Consumer group',
              plainName: 'Given up by',
              cell: (reason) => <Said text={reason.group} />,
              plain: (reason) => reason.group,
            },
            { name: 'First', cell: (reason) => <Time at={reason.firstMs} />, plain: (reason) => new Date(reason.firstMs), plainName: 'First (UTC)', isExtra: true },
            { name: 'Last', cell: (reason) => <Time at={reason.lastMs} />, plain: (reason) => new Date(reason.lastMs), plainName: 'Last (UTC)', isExtra: true },
            ...(session.console === 'write' ? [{ name: 'Action', cell: (reason: LetterReason) => reason.group !== '' && (
              <span class="chips">
                <button type="button" onClick={() => choose({ reason, messageCount: reason.letters, ends })}>Redrive {count(reason.letters)}</button>
                <button type="button" class="danger" onClick={() => choose({ reason, messageCount: reason.letters, ends, isDiscard: true })}>Discard {count(reason.letters)}</button>
              </span>
            ) }] : []),
          ];
          return (
            <>
              <div class="title">
                <h1 tabIndex={-1}>Dead letters from {sourceOf(topic)}</h1>
                <span class="muted">{several(all, 'message')}{left > 0 && ' or more'}</span>
                {session.console === 'write' && all > 0 && <button type="button" class="main" onClick={() => choose({ messageCount: all, ends })}>Redrive all {count(all)}</button>}
              </div>
              {left > 0 && <Notice mood="calm" title={`${count(left)} offsets have not been scanned yet.`}>
                There are too many dead letters for one scan. The oldest ones are shown.
              </Notice>}
              {reasons.length === 0 ? <Empty title="No dead letters remain.">
                <p>They were redriven, discarded or removed by retention.</p>
              </Empty> : (
                <div class="below">
                  <Table label="Reasons" rows={reasons} rowKey={(reason) => JSON.stringify([reason.reason, reason.group, reason.source])} columns={columns} />
                  <div class="pages">
                    <span>{several(reasons.length, 'reason')}</span>
                    <a href={link(['letters', topic], isExact ? {} : { exact: 'true' })}>
                      {isExact ? 'Group similar reasons' : 'Show exact reasons'}
                    </a>
                    <a href={link(['letters', topic, 'single'])}>Select individually</a>
                    <a href={link(['topics', topic])}>Browse the dead-letter topic</a>
                    <SaveRows file={topic} rows={reasons} columns={columns} />
                  </div>
                </div>
              )}
            </>
          );
        }}
      </Loaded>
      <Redrives topic={topic} session={session} key={begun} />
      {chosen && <Chosen topic={topic} {...chosen} close={() => { choose(undefined); setBegun(begun + 1); live.retry(); }} />}
    </>
  );
}
