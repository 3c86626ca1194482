import { useState } from 'preact/hooks';
import { address, call, part } from '../api';
import { several } from '../format';
import type { Group, Message, PositionChange, Proto } from '../model';
import { Field, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { Table } from '../ui/table';

type Target = 'earliest' | 'latest' | 'offset' | 'time' | 'shift' | 'group';

/** Partitions whose first message is looked up for a plan. */
const mostLookedUp = 50;

/** First shows what would move, then does exactly that: when the group has moved on meanwhile the node refuses. */
export function ResetDialog({ group, close }: { group: Group; close: () => void }) {
  const topics = [...new Set(group.partitions.map((partition) => partition.topic))];
  const [topic, setTopic] = useState(topics[0] ?? '');
  const [target, setTarget] = useState<Target>('time');
  const [value, setValue] = useState('');
  const [plan, setPlan] = useState<PositionChange[]>();
  const [firsts, setFirsts] = useState(new Map<number, number>()); // when the message was published that comes next then
  const path = `v1/groups/${part(group.group)}/reset-offsets`;
  const look = async (to: object) => (await call<Proto<'GroupsResetOffsetsResponse'>>(path, { method: 'POST', body: { topic, ...to, dryRun: true } })).partitions;
  const show = async (planned: PositionChange[]) => {
    const found = await Promise.all(planned.slice(0, mostLookedUp).map(async ({ partition, to }) => {
      const { messages } = await call<{ messages: Message[] }>(address(`v1/topics/${part(topic)}/partitions/${partition}/messages`, { offset: to, limit: 1, valueLimit: 0 })).catch((): { messages: Message[] } => ({ messages: [] })); // not everybody may read
      return messages.map((message): [number, number] => [partition, message.timestamp]);
    }));
    setFirsts(new Map(found.flat()));
    setPlan(planned);
  };
  const ask = async () => {
    if (target === 'shift' || target === 'group') {
      const other = target === 'group' ? (await call<Group>(`v1/groups/${part(value)}`)).partitions.filter((one) => one.topic === topic) : undefined;
      const [starts, ends] = await Promise.all([look({ to: 'earliest' }), look({ to: 'latest' })]);
      await show(starts.map((start, i) => {
        const to = other ? other.find((one) => one.partition === start.partition)?.committed ?? start.to : (start.from ?? start.to) + Number(value);
        return { ...start, to: Math.min(ends[i]?.to ?? to, Math.max(start.to, to)) };
      }));
    } else {
      await show(await look(target === 'time' ? { time: new Date(value).toISOString() } : { to: target === 'offset' ? value : target }));
    }
  };
  const isAsked = target === 'earliest' || target === 'latest' || value !== '';
  const again = plan?.reduce((total, one) => total + Math.max(0, (one.from ?? 0) - one.to), 0) ?? 0;
  const skipped = plan?.reduce((total, one) => total + Math.max(0, one.to - (one.from ?? 0)), 0) ?? 0;
  const what = [
    again > 0 && `replay ${several(again, 'offset')}`,
    skipped > 0 && `skip ${several(skipped, 'offset')}`,
  ].filter(Boolean).join(', ');
  const edit = (change: () => void) => {
    change();
    setPlan(undefined);
  };
  return (
    <Dialog title={`Reset offsets of ${group.group}`} close={close}>
      {group.members.length > 0 && <p>
        The group is paused during the reset. Its {several(group.members.length, 'member')} will resume from the new offsets.
      </p>}
      <Field label="Topic"><select value={topic} onChange={(event) => edit(() => setTopic(event.currentTarget.value))}>{topics.map((name) => <option key={name}>{name}</option>)}</select></Field>
      <Field label="Reset to">
        <select value={target} onChange={(event) => edit(() => { setTarget(event.currentTarget.value as Target); setValue(''); })}>
          <option value="time">Timestamp</option>
          <option value="earliest">Earliest offset</option>
          <option value="latest">Latest offset (new messages only)</option>
          <option value="offset">Specific offset</option>
          <option value="shift">Shift by a number of offsets</option>
          <option value="group">Offsets of another group</option>
        </select>
      </Field>
      {target === 'time' && <Field label="Time (local)"><input type="datetime-local" step="1" value={value} onInput={(event) => edit(() => setValue(event.currentTarget.value))} /></Field>}
      {target === 'offset' && <Field label="Offset"><input inputMode="numeric" value={value} onInput={(event) => edit(() => setValue(event.currentTarget.value))} /></Field>}
      {target === 'shift' && <Field label="Shift per partition" hint="For example, -100 replays the last 100 offsets">
        <input type="number" value={value} onInput={(event) => edit(() => setValue(event.currentTarget.value))} />
      </Field>}
      {target === 'group' && <Field label="Group"><input value={value} spellcheck={false} autocomplete="off" onInput={(event) => edit(() => setValue(event.currentTarget.value.trim()))} /></Field>}
      {plan && (
        <div role="status" class="plan">
          <Table
            label="Plan"
            rows={plan}
            rowKey={(one) => String(one.partition)}
            columns={[
              { name: 'Partition', cell: (one) => one.partition, isFigure: true },
              { name: 'Current offset', cell: (one) => one.from ?? 'none', isFigure: true },
              { name: 'New offset', cell: (one) => one.to, isFigure: true },
              { name: 'Effect', cell: (one) => effect(one) },
              {
                name: 'Next message time',
                cell: (one) => (firsts.has(one.partition) ? <Time at={firsts.get(one.partition) ?? 0} /> : '–'),
              },
            ]}
          />
        </div>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        {plan
          ? <Act
            name={what ? `Reset: ${what}` : 'No changes'}
            isReady={what !== ''}
            act={() => call(path, { method: 'POST', body: { topic, planned: plan }, timeoutMs: 60_000 })}
            done={close}
          />
          : <Act name="Preview changes" isReady={isAsked && topic !== ''} act={ask} />}
      </div>
    </Dialog>
  );
}

function effect({ from, to }: PositionChange): string {
  const moves = to - (from ?? 0);
  return moves === 0 ? 'unchanged' : moves < 0 ? `replays ${several(-moves, 'offset')}` : `skips ${several(moves, 'offset')}`;
}
