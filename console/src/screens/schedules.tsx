import { useState } from 'preact/hooks';
import { address, call, part } from '../api';
import { count, duration } from '../format';
import { useLive } from '../live';
import type { Json, Message, Refine, Session } from '../model';
import { link, type Route } from '../route';
import { Empty, Field, Loaded, Said, State, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { PlanDialog, type Plannable, Planned } from '../ui/plan';
import { Table } from '../ui/table';
import { Unavailable, type UnavailablePartition } from '../ui/unavailable';
import { typeColumn } from './message-type';

type Schedule = Refine<Json<'ScheduleAnswer'>, { nextRun: number | null; lastRun: number | null; producer: string | null }>;

type Delayed = Message & { deliverAt: number; producer: string | null };

const producer = {
  name: 'Producer',
  cell: (one: { producer: string | null }) => (one.producer ? <Said text={one.producer} /> : 'unknown'),
  isExtra: true,
};

export function SchedulesScreen({ route, session }: { route: Route; session: Session }) {
  return route.path[1] ? <Waiting topic={route.path[1]} session={session} key={route.path[1]} /> : <Overview session={session} />;
}

function Overview({ session }: { session: Session }) {
  const live = useLive('schedules', async (signal) => {
    const [delays, schedules] = await Promise.all([call<Json<'DelayStatsAnswer'>>('v1/delay/stats', { signal }), call<{ schedules: Schedule[]; unavailable?: UnavailablePartition[] }>('v1/schedules', { signal })]);
    const unavailable = [...(delays.unavailable ?? []), ...(schedules.unavailable ?? [])];
    return { delays: delays.topics.filter((topic) => topic.pending > 0 || topic.delivered > 0), schedules: schedules.schedules, unavailable };
  });
  const [ending, end] = useState<Schedule>();
  const [controlled, control] = useState<{ schedule: Schedule; action: keyof typeof controls }>();
  return (
    <>
      <h1 tabIndex={-1}>Schedules</h1>
      <Unavailable partitions={live.data?.unavailable} />
      <Loaded live={live}>
        {({ delays, schedules }) => (
          <>
            <h2>Delayed messages</h2>
            {delays.length === 0 ? <Empty
              title="There are no delayed messages."
              command="goqueue produce orders -m remind --delay 24h"
            /> : (
              <Table
                label="Topics with delayed messages"
                rows={delays}
                rowKey={(topic) => topic.topic}
                columns={[
                  { name: 'Topic', cell: (topic) => <a href={link(['schedules', topic.topic])}>{topic.topic}</a>, class: 'name' },
                  { name: 'Pending', cell: (topic) => count(topic.pending), isFigure: true },
                  { name: 'Delivered', cell: (topic) => count(topic.delivered), isFigure: true, isExtra: true },
                  { name: 'Median lateness', cell: (topic) => duration(topic.lateness.p50Ms), isFigure: true, isExtra: true },
                  { name: 'Max lateness', cell: (topic) => duration(topic.lateness.maxMs), isFigure: true },
                ]}
              />
            )}
            <h2>Recurring schedules</h2>
            {schedules.length === 0 ? <Empty
              title="There are no recurring schedules."
              command="goqueue schedule create reports daily --cron '0 9 * * *' -m report"
            /> : (
              <Table
                label="Recurring schedules"
                rows={schedules}
                rowKey={(schedule) => `${schedule.topic}/${schedule.name}`}
                columns={[
                  { name: 'Name', cell: (schedule) => <a href={link(['topics', schedule.topic])}>{schedule.topic}/{schedule.name}</a>, class: 'name' },
                  {
                    name: 'Schedule',
                    cell: (schedule) => (
                      <>
                        <code>{schedule.cron ?? `every ${duration(schedule.everyMs ?? 0)}`}</code>
                        {schedule.legacyCron && ' (legacy cron)'}
                      </>
                    ),
                  },
                  { name: 'Time zone', cell: (schedule) => schedule.timeZone ?? '–', isExtra: true },
                  { name: 'Last run', cell: (schedule) => (schedule.lastRun ? <Time at={schedule.lastRun} /> : '–') },
                  { name: 'Last outcome', cell: (schedule) => schedule.lastOutcome ?? '–', isExtra: true },
                  {
                    name: 'Next run',
                    cell: (schedule) => (schedule.paused ? <State mood="warn">Paused</State> : schedule.nextRun ? <Time at={schedule.nextRun} /> : 'never'),
                  },
                  producer,
                  ...(session.console === 'write'
                    ? [
                      {
                      name: 'Actions',
                      cell: (schedule: Schedule) => (
                        <>
                          <button type="button" onClick={() => control({ schedule, action: 'run' })}>Run now</button>{' '}
                          <button type="button" onClick={() => control({ schedule, action: schedule.paused ? 'resume' : 'pause' })}>{schedule.paused ? 'Resume' : 'Pause'}</button>{' '}
                          <button type="button" onClick={() => end(schedule)}>Delete</button>
                        </>
                      ),
                      class: 'unbroken',
                    },
                    ]
                    : []),
                ]}
              />
            )}
          </>
        )}
      </Loaded>
      {controlled && <Control {...controlled} close={() => { control(undefined); live.retry(); }} />}
      {ending && (
        <PlanDialog
          title={`Delete ${ending.name}`}
          name="Delete schedule"
          isDangerous
          act={{ path: `v1/schedules/${part(ending.topic)}/${part(ending.name)}`, method: 'DELETE' }}
          close={() => { end(undefined); live.retry(); }}
        >
          <p>The schedule stops publishing. Messages that it has already published to {ending.topic} are kept.</p>
        </PlanDialog>
      )}
    </>
  );
}

const controls = {
  run: ['Run', 'The schedule publishes its message once, now. Its next run does not change.'],
  pause: ['Pause', 'The schedule publishes nothing until you resume it.'],
  resume: ['Resume', 'The schedule continues with its next occurrence. It skips the occurrences during the pause.'],
} as const;

function Control({ schedule, action, close }: { schedule: Schedule; action: keyof typeof controls; close: () => void }) {
  const [verb, effect] = controls[action];
  const [runId] = useState(() => crypto.getRandomValues(new Uint32Array(4)).join('-')); // a second click after a failure publishes no second message
  const path = address(`v1/schedules/${part(schedule.topic)}/${part(schedule.name)}/${action}`, action === 'run' ? { runId } : {});
  return (
    <Dialog title={`${verb} ${schedule.name}`} close={close}>
      <p>{effect}</p>
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name={`${verb} schedule`} act={() => call(path, { method: 'POST', body: {} })} done={close} />
      </div>
    </Dialog>
  );
}

const positionOf = (message: Delayed) => `${message.partition}.${message.offset}`;

function Waiting({ topic, session }: { topic: string; session: Session }) {
  const path = `v1/topics/${part(topic)}/delayed`;
  const live = useLive(path, (signal) => call<{ messages: Delayed[]; count: number; unavailable?: UnavailablePartition[] }>(address(path, { limit: 100 }), { signal }));
  const [chosen, choose] = useState<Delayed>();
  // A cancelled message leaves the list immediately, so that it cannot be edited while the next response is in flight.
  const [cancelled, setCancelled] = useState<string[]>([]);
  const messages = live.data?.messages.filter((message) => !cancelled.includes(positionOf(message))) ?? [];
  const data = live.data && { messages, count: live.data.count - (live.data.messages.length - messages.length) };
  return (
    <>
      <p class="up"><a href={link(['schedules'])} data-back>Schedules</a></p>
      <h1 tabIndex={-1}>Delayed messages in {topic}</h1>
      <Unavailable partitions={live.data?.unavailable} />
      <Loaded live={{ ...live, data }}>
        {(waiting) => waiting.messages.length === 0 ? <Empty title="This topic has no pending delayed messages." /> : (
          <div class="below">
            <Table
              label="Delayed messages"
              rows={waiting.messages}
              rowKey={positionOf}
              columns={[
                { name: 'Due', cell: (message) => <a href={link(['find'], { what: `${topic}/${message.partition}/${message.offset}` })}><Time at={message.deliverAt} /></a> },
                { name: 'Key', cell: (message) => <Said text={message.key} />, class: 'key' },
                  ...typeColumn(waiting.messages),
                producer,
                { name: 'Value', cell: (message) => <Said text={message.value?.slice(0, 200) ?? 'binary'} />, class: 'preview' },
                ...(session.console === 'write'
                  ? [{ name: 'Action', cell: (message: Delayed) => <button type="button" onClick={() => choose(message)}>Edit</button> }]
                  : []),
              ]}
            />
            <p class="pages">
              {waiting.count > waiting.messages.length
                ? `Showing the next ${waiting.messages.length} of ${count(waiting.count)}`
                : `${count(waiting.count)} pending`}
            </p>
          </div>
        )}
      </Loaded>
      {chosen && (
        <Change
          path={`${path}/${chosen.partition}/${chosen.offset}`}
          message={chosen}
          onCancelled={() => setCancelled([...cancelled, positionOf(chosen)])}
          close={() => { choose(undefined); live.retry(); }}
        />
      )}
    </>
  );
}

/** Deliver now, at another time, or never. */
function Change({ path, message, onCancelled, close }: { path: string; message: Delayed; onCancelled: () => void; close: () => void }) {
  const [at, setAt] = useState('');
  const [asked, ask] = useState<{ name: string; act: Plannable; isDangerous?: boolean }>();
  const move = (name: string, deliverAt: number) => ask({ name, act: { path, method: 'PATCH', body: { deliverAt } } });
  const done = () => {
    if (asked?.act.method === 'DELETE') onCancelled();
    close();
  };
  return (
    <Dialog title="Delayed message" close={close}>
      <p>Due <Time at={message.deliverAt} />, key <Said text={message.key} /></p>
      {asked ? <Planned {...asked} close={close} done={done} /> : (
        <>
          <Field label="New delivery time (local)">
            <input type="datetime-local" step="1" value={at} onInput={(event) => setAt(event.currentTarget.value)} />
          </Field>
          <div class="actions">
            <button type="button" onClick={close}>Close</button>
            <button
              type="button"
              class="danger"
              onClick={() => ask({ name: 'Confirm cancellation', act: { path, method: 'DELETE' }, isDangerous: true })}
            >
              Cancel delivery
            </button>
            <button type="button" onClick={() => move('Confirm delivery', 0)}>Deliver now</button>
            <button type="button" class="main" disabled={at === ''} onClick={() => move('Confirm new time', new Date(at).getTime())}>
              Reschedule
            </button>
          </div>
        </>
      )}
    </Dialog>
  );
}
