import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { count } from '../format';
import { useLive } from '../live';
import type { DeletedTopic, Proto, Session, Topic } from '../model';
import { go, link } from '../route';
import { Field, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { Table } from '../ui/table';

/** What can be brought back. Nothing is shown while there is nothing. */
export function DeletedTopics({ session }: { session: Session }) {
  const live = useLive('v1/deleted-topics', (signal) => call<Proto<'ListDeletedTopicsResponse'>>('v1/deleted-topics', { signal }), 10_000);
  const [chosen, setChosen] = useState<DeletedTopic>();
  const topics = live.data?.topics ?? [];
  if (topics.length === 0) return null;
  const columns = [
    { name: 'Name', cell: (topic: DeletedTopic) => topic.name, class: 'name' },
    { name: 'Deleted', cell: (topic: DeletedTopic) => <Time at={topic.deletedMs} /> },
    { name: 'Restorable until', cell: (topic: DeletedTopic) => <Time at={topic.keptUntilMs} />, isExtra: true },
    { name: 'Partitions', cell: (topic: DeletedTopic) => count(topic.partitions), isFigure: true, isExtra: true },
    ...(session.console === 'write' ? [{ name: 'Restore', cell: (topic: DeletedTopic) => <button type="button" onClick={() => setChosen(topic)}>Restore {topic.name}</button> }] : []),
  ];
  return (
    <>
      <h2>Deleted topics</h2>
      <Table label="Deleted topics" columns={columns} rows={topics} rowKey={(topic) => topic.id} />
      {chosen && <Restore topic={chosen} close={() => setChosen(undefined)} />}
    </>
  );
}

/** Asks the server first what would come back; exactly that topic is restored then, whatever else was deleted meanwhile. */
function Restore({ topic, close }: { topic: DeletedTopic; close: () => void }) {
  const [name, setName] = useState(topic.name);
  const [plan, setPlan] = useState<Topic>();
  const ask = (dryRun: boolean) => call<Topic>(`v1/deleted-topics/${part(topic.name)}/restore`, { method: 'POST', body: { id: topic.id, newTopic: name, dryRun } });
  return (
    <Dialog title={`Restore ${topic.name}`} close={close}>
      <Field label="Name" hint="Choose another name if a new topic uses the original name.">
        <input value={name} spellcheck={false} onInput={(event) => { setName(event.currentTarget.value); setPlan(undefined); }} />
      </Field>
      {plan && (
        <p role="status">
          {plan.name} will be restored with {count(plan.partitions.length)} {plan.partitions.length === 1
            ? 'partition'
            : 'partitions'} and its messages, settings, committed offsets and delayed messages.
          {plan.partitions.some((partition) => partition.leader === null) && ' Some partitions remain offline until the nodes that host them return.'}
        </p>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        {plan
          ? <Act key="restore" name={`Restore ${name}`} act={() => ask(false)} done={() => go(link(['topics', name]))} />
          : <Act key="look" name="Preview restore" isReady={name !== ''} act={async () => setPlan(await ask(true))} />}
      </div>
    </Dialog>
  );
}
