import { call, part } from '../api';
import { several } from '../format';
import { useLive } from '../live';
import type { Proto } from '../model';
import { Loaded } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { useForm } from '../ui/form';

type Purge = Proto<'GroupsPurgeResponse'>;

/** Purges a topic, or one group's backlog in one of its topics. Applies exactly the result of the dry run. */
export function PurgeDialog({ topics, group, close }: { topics: string[]; group?: string; close: () => void }) {
  const { values: { topic, typed }, input, select } = useForm({ topic: topics[0] ?? '', typed: '' });
  const name = group ?? topic;
  const purge = (options: object, signal?: AbortSignal) => call<Purge>(
    `v1/${group ? 'groups' : 'topics'}/${part(name)}/purge`,
    { method: 'POST', body: group ? { topic, ...options } : options, signal, timeoutMs: 60_000 },
  );
  const plan = useLive(topic, (signal) => purge({ dryRun: true }, signal), 0);
  const planned = plan.data?.partitions ?? [];
  const messages = planned.reduce((sum, partition) => sum + partition.messages, 0);
  const delayed = planned.reduce((sum, partition) => sum + partition.delayedMessages, 0);
  const isReady = typed === name && messages + delayed > 0;
  return (
    <Dialog title={`Purge ${name}`} close={close}>
      {group && select('topic', 'Topic', topics)}
      <Loaded live={plan}>
        {() => (
          <p role="status" class="below">
            {several(messages, 'message')} and {several(delayed, 'delayed message')} will
            be {group ? 'skipped by this group. Other groups still receive them' : 'deleted permanently for all consumer groups'}.
            Messages that arrive later are not affected.
          </p>
        )}
      </Loaded>
      {input('typed', `Type ${name} to confirm`)}
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name={`Purge ${name}`} isDangerous isReady={isReady} act={() => purge({ planned })} done={close} />
      </div>
    </Dialog>
  );
}
