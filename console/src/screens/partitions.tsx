import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { bytes, count, several } from '../format';
import { useLive } from '../live';
import type { Json, Proto, Session, Topic } from '../model';
import { link } from '../route';
import { Field, State } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { PlanDialog, Planned, type Plannable } from '../ui/plan';
import { type Column, Table } from '../ui/table';
import { TopicTiering } from './tiering';

type Partition = Topic['partitions'][number];

export function PartitionTable({ topic, session }: { topic: Topic; session: Session }) {
  const [asked, ask] = useState<'add' | { act: 'lead' | 'delete'; partition: Partition }>();
  const mayChange = session.console === 'write';
  const mayLead = mayChange && session.cluster.includes('alter') && topic.partitions.some((partition) => partition.replicas.length > 1);
  const path = `v1/topics/${part(topic.name)}/stats`;
  const live = useLive(path, (signal) => call<Proto<'ListPartitionStatsResponse'>>(path, { signal }));
  const stats = new Map(live.failure ? [] : live.data?.partitions.map((one) => [one.partition, one]));
  const statistic = (name: string, field: keyof Proto<'PartitionStats'>, format = count): Column<Partition> => ({
    name,
    isFigure: true,
    cell: ({ partition }) => {
      const value = stats.get(partition)?.[field];
      return value === undefined ? '–' : format(value);
    },
  });
  return (
    <>
      <Table
        label="Partitions"
        rows={topic.partitions}
        rowKey={(partition) => String(partition.partition)}
        columns={[
          { name: 'Partition', cell: (partition) => <a href={link(['topics', topic.name], { partition: partition.partition })}>{partition.partition}</a>, isFigure: true },
          statistic('Start offset', 'logStart', String),
          statistic('End offset', 'highWatermark', String),
          statistic('Messages', 'messages'),
          statistic('Size', 'sizeBytes', bytes),
          { name: 'Leader', cell: (partition) => <>
            {partition.leader ?? <State mood="bad">none</State>}
            <div class="muted small">epoch {partition.leaderEpoch}</div>
          </> },
          {
            name: 'In-sync replicas',
            cell: (partition) => {
              const missing = partition.replicas.filter((node) => !partition.inSync.includes(node));
              return missing.length === 0
                ? <State mood="good">{partition.replicas.join(', ')}</State>
                : <State mood="warn">{partition.inSync.join(', ')}; missing {missing.join(', ')}</State>;
            },
          },
          ...(mayChange ? [{ name: 'Action', cell: (partition: Partition) => (
            <span class="chips">
              {mayLead && <button type="button" onClick={() => ask({ act: 'lead', partition })}>Transfer leader</button>}
              <button type="button" class="danger" onClick={() => ask({ act: 'delete', partition })}>Delete messages</button>
            </span>
          ), isExtra: true }] : []),
        ]}
      />
      {mayChange && <div class="actions left"><button type="button" onClick={() => ask('add')}>Add partitions</button></div>}
      {topic.settings.tiered && <TopicTiering topic={topic.name} />}
      {asked === 'add' ? <AddPartitions topic={topic} close={() => ask(undefined)} /> : asked && (asked.act === 'lead' ? <HandOver topic={topic.name} partition={asked.partition} close={() => ask(undefined)} /> : <DeleteMessages topic={topic.name} partition={asked.partition.partition} close={() => ask(undefined)} />)}
    </>
  );
}

/** Nobody takes partitions away again, so it says what becomes of the order. */
function AddPartitions({ topic, close }: { topic: Topic; close: () => void }) {
  const [based] = useState(topic); // what one looks at while the page goes on
  const [total, setTotal] = useState(String(based.partitions.length * 2));
  return (
    <PlanDialog title={`Add partitions to ${based.name}`} name={`Add ${several(Math.max(0, Number(total) - based.partitions.length), 'partition')}`} act={{ path: `v1/topics/${part(based.name)}/partitions`, body: { total: Number(total) } }} close={close}>
      <p>
        The topic has {several(based.partitions.length, 'partition')}. Some keys will map to the new partitions, while their existing
        messages stay in the old ones. Consumers that read partitions directly can receive a key's newer messages first. Partitions cannot
        be removed.
      </p>
      <Field label="Total partitions">
        <input type="number" min={based.partitions.length + 1} value={total} onInput={(event) => setTotal(event.currentTarget.value)} />
      </Field>
    </PlanDialog>
  );
}

function HandOver({ topic, partition, close }: { topic: string; partition: Partition; close: () => void }) {
  const others = partition.inSync.filter((node) => node !== partition.leader);
  const [to, setTo] = useState(others[0]);
  return to === undefined ? <Dialog title={`Leader of ${topic}/${partition.partition}`} close={close}>
    <p>No other replica is in sync, so leadership cannot be transferred without losing messages.</p>
    <div class="actions"><button type="button" onClick={close}>Close</button></div>
  </Dialog> : (
    <PlanDialog
      title={`Leader of ${topic}/${partition.partition}`}
      name={`Transfer to ${to}`}
      act={{ path: 'v1/admin/transfer-leader', body: { topic, partition: partition.partition, to } }}
      close={close}
    >
      <Field label="New leader"><select value={to} onChange={(event) => setTo(event.currentTarget.value)}>{others.map((node) => <option key={node}>{node}</option>)}</select></Field>
    </PlanDialog>
  );
}

/** The oldest ones, or all that are there when one looks: what comes meanwhile stays. */
function DeleteMessages({ topic, partition, close }: { topic: string; partition: number; close: () => void }) {
  const [before, setBefore] = useState('');
  const [act, plan] = useState<Plannable>();
  const place = `${topic}/${partition}`;
  const path = `v1/topics/${part(topic)}/partitions/${partition}`;
  const look = async () => {
    const end = before === '' ? (await call<Json<'OffsetsAnswer'>>(`${path}/offsets`)).highWatermark : before;
    plan({ path: `${path}/messages`, method: 'DELETE', query: { before: end } });
  };
  return (
    <Dialog title={`Delete messages from ${place}`} close={close}>
      <Field label="First offset to keep" hint="Leave empty to delete all current messages">
        <input
          inputMode="numeric"
          value={before}
          spellcheck={false}
          autocomplete="off"
          onInput={(event) => { setBefore(event.currentTarget.value.trim()); plan(undefined); }}
        />
      </Field>
      {act ? <>
        <p>The messages are deleted permanently for all consumer groups.</p>
        <Planned act={act} name={`Delete messages from ${place}`} isDangerous written={topic} close={close} />
      </> : (
        <div class="actions">
          <button type="button" onClick={close}>Cancel</button>
          <Act name="Preview changes" act={look} />
        </div>
      )}
    </Dialog>
  );
}
