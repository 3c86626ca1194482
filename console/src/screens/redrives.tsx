import { useState } from 'preact/hooks';
import { call } from '../api';
import { count, several } from '../format';
import { useLive } from '../live';
import type { LetterReason, Proto, Redrive, Session } from '../model';
import { link } from '../route';
import { Field, Loaded, type Mood, Said, State, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { type Column, Table } from '../ui/table';

const moods: Record<Redrive['state'], Mood> = { planned: 'calm', running: 'good', paused: 'warn', done: 'good', cancelled: 'calm', failed: 'bad' };
const mostShown = 20;

/** What the cluster sends again, and did last. It goes on without this page. */
export function Redrives({ topic, session }: { topic?: string; session: Session }) {
  const live = useLive('redrives', async (signal) => (await call<Proto<'RedrivesListResponse'>>('v1/redrives', { signal })).redrives, 1000);
  const shown = (live.data ?? []).filter((one) => one.state !== 'planned' && (!topic || one.topic === topic)).slice(0, mostShown);
  if (shown.length === 0 && !live.failure) return null;
  const columns: Column<Redrive>[] = [
    { name: 'Redrive', cell: (one) => <>{one.id}: {one.discard && 'discard '}<Said text={one.choice} /></> },
    ...(topic ? [] : [{ name: 'Dead-letter topic', cell: (one: Redrive) => one.topic, class: 'name' }]),
    { name: 'State', cell: (one) => <State mood={moods[one.state]}>{one.state}</State> },
    { name: 'Progress', cell: (one) => <Progress redrive={one} />, isFigure: true },
    { name: 'Updated', cell: (one) => <Time at={one.changedMs} />, isExtra: true },
    ...(session.console === 'write' ? [{ name: 'Action', cell: (one: Redrive) => <Actions redrive={one} done={live.retry} /> }] : []),
  ];
  return (
    <>
      <h2>Redrives and discards</h2>
      <Loaded live={live}>{() => <Table label="Redrives" rows={shown} rowKey={(one) => String(one.id)} columns={columns} />}</Loaded>
    </>
  );
}

const Progress = ({ redrive }: { redrive: Redrive }) => (
  <>
    {count(redrive.sent)} of {count(redrive.letters)}
    {redrive.state === 'running' && <progress max={redrive.letters} value={redrive.sent} aria-label={`Redrive ${redrive.id}`}>{redrive.sent}</progress>}
    {redrive.error && <div class="small"><Said text={redrive.error} /></div>}
    {redrive.superseded > 0 && <div class="small">{count(redrive.superseded)} skipped: the key has a newer value</div>}
    {redrive.failures.map(({ partition, offset, error }) => (
      <div class="small" key={`${partition}.${offset}`}>
        <a href={link(['topics', redrive.topic], { message: `${partition}.${offset}` })}>{partition}/{offset}</a>: <Said text={error} />
      </div>
    ))}
  </>
);

const Actions = ({ redrive, done }: { redrive: Redrive; done: () => void }) => {
  const act = (verb?: string) => () => call(`v1/redrives/${redrive.id}${verb ? `/${verb}` : ''}`, verb ? { method: 'POST', body: {} } : { method: 'DELETE' });
  return (
    <span class="chips">
      {redrive.state === 'running' && <Act name="Pause" isPlain act={act('pause')} done={done} />}
      {(redrive.state === 'paused' || redrive.state === 'failed') && <Act name="Resume" isPlain act={act('start')} done={done} />}
      {(redrive.state === 'running' || redrive.state === 'paused') && <Act name="Cancel" isPlain act={act()} done={done} />}
    </span>
  );
};

/** Which letters a dialog is about: all before the ends, those of a reason among them, or only single ones. */
interface Choice {
  topic: string;
  reason?: LetterReason;
  messageCount: number;
  ends?: number[];
  only?: { partition: number; offset: number }[];
  close: () => void;
}

const filterOf = ({ pattern, reason, group, source }: LetterReason) =>
  ({ ...(pattern === undefined ? { reason } : { reasonPattern: pattern }), givenUpBy: group || undefined, source });

/** More redrives than any letter has had. */
const anyNumber = 1000;

/** Ends letters for good, as planned by the cluster. */
export function DiscardDialog({ topic, reason, messageCount, ends, only, close }: Choice) {
  const [typed, setTyped] = useState('');
  const source = topic.replace(/\.dlq$/, '');
  const plan = useLive('discard', (signal) => call<Redrive>('v1/redrives', { method: 'POST', body: { topic, ends, letters: only, discard: true, ...(reason && filterOf(reason)) }, signal }), 0);
  return (
    <Dialog title={`Discard ${several(messageCount, 'message')}`} close={close}>
      {reason && <p>Dead-lettered by <Said text={reason.group} /> with reason: <Said text={reason.pattern ?? reason.reason} /></p>}
      <Loaded live={plan}>
        {({ letters }) =>
          <p role="status">
            {several(letters, 'message')} will be discarded permanently and cannot be redriven. Dead letters that arrive later are not
            affected.
          </p>}
      </Loaded>
      <Field label={`Type ${source} to confirm`}>
        <input value={typed} spellcheck={false} autocomplete="off" onInput={(event) => setTyped(event.currentTarget.value)} />
      </Field>
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name={`Discard ${several(plan.data?.letters ?? messageCount, 'message')}`} isDangerous isReady={typed === source && (plan.data?.letters ?? 0) > 0} act={() => call(`v1/redrives/${plan.data?.id}/start`, { method: 'POST', body: {} })} done={close} />
      </div>
    </Dialog>
  );
}

/** First the plan of the cluster, then exactly that. */
export function RedriveDialog({ topic, reason, messageCount, ends, only, close }: Choice) {
  const source = reason?.source ?? topic.replace(/\.dlq$/, '');
  const [to, setTo] = useState('');
  const [rate, setRate] = useState('100');
  const [plan, setPlan] = useState<Redrive>();
  const [wantsAllGroups, setAllGroups] = useState(false);
  const isOtherTopic = to !== '' && to !== source;
  const allGroups = wantsAllGroups || isOtherTopic;
  const body = { topic, allGroups, ends, letters: only, ...(reason && filterOf(reason)), ...(to && { targetTopic: to }), ...(rate && { rate: Number(rate) }) };
  const look = async (more = {}) => setPlan(await call<Redrive>('v1/redrives', { method: 'POST', body: { ...body, ...more } }));
  const change = (set: (value: string) => void) => (event: { currentTarget: { value: string } }) => {
    set(event.currentTarget.value);
    setPlan(undefined);
  };
  return (
    <Dialog title={`Redrive ${several(messageCount, 'message')}`} close={close}>
      {reason && <p>Dead-lettered by <Said text={reason.group} /> with reason: <Said text={reason.pattern ?? reason.reason} /></p>}
      <p class="muted">Dead letters that arrive later are not affected.</p>
      <Field label="Deliver to">
        <select value={String(allGroups)} disabled={isOtherTopic} onChange={change((value) => setAllGroups(value === 'true'))}>
          <option value="false">Only the group that dead-lettered each message</option>
          <option value="true">All consumer groups of the topic</option>
        </select>
      </Field>
      <Field label="Target topic" hint="Leave empty to return each message to its source topic">
        <input value={to} spellcheck={false} onInput={change(setTo)} />
      </Field>
      <Field label="Messages per second" hint="Leave empty for no limit">
        <input type="number" min="0.01" step="any" value={rate} onInput={change(setRate)} />
      </Field>
      {plan && (
        <ul class="changes" aria-label="Plan">
          {plan.targets.map((target) => <li key={target.topic}>{several(target.letters, 'message')} to <ins>{target.topic}</ins></li>)}
          {plan.letters === 0 && <li>No messages will be redriven.</li>}
          {plan.tooOften > 0 && <li>
            {several(plan.tooOften, 'message')} skipped: redrive limit
            reached <Act name="Include skipped messages" isPlain act={() => look({ maxRedrives: anyNumber })} />
          </li>}
          {plan.unread > 0 && <li>{several(plan.unread, 'offset')} not scanned: run another redrive afterwards</li>}
        </ul>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Close</button>
        {plan && <button type="button" onClick={() => setPlan(undefined)}>Back</button>}
        {plan ? <Act key="do" name={`Redrive ${several(plan.letters, 'message')} to ${plan.targets.length > 1 ? `${plan.targets.length} topics` : plan.targets[0]?.topic ?? source}`} isReady={plan.letters > 0} act={() => call(`v1/redrives/${plan.id}/start`, { method: 'POST', body: {} })} done={close} />
          : <Act key="look" name="Preview changes" act={() => look()} />}
      </div>
    </Dialog>
  );
}
