import { useState } from 'preact/hooks';
import { address, call, part } from '../api';
import { bytes, count, duration, several } from '../format';
import { useLive } from '../live';
import type { Broker, Partitions, Proto, Session } from '../model';
import { changed, go, link, type Route } from '../route';
import { Empty, Field, Loaded, Search, State } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { PlanDialog } from '../ui/plan';
import { Table } from '../ui/table';
import { ClusterTiering } from './tiering';

type Move = Proto<'ReplicaMove'>;

type Moves = Proto<'Reassignment'>;

const filters: [string, string][] = [
  ['', 'All partitions'],
  ['offline', 'Offline'],
  ['underMinInSync', 'Under min ISR'],
  ['underReplicated', 'Under-replicated'],
  ['reassigning', 'Reassigning'],
];
const pageSize = 100;

export function ClusterScreen({ route, session }: { route: Route; session: Session }) {
  const [filter, topic, after] = [route.query.get('filter') ?? '', route.query.get('topic') ?? '', route.query.get('after') ?? ''];
  const where = address('v1/admin/partitions', { ...(filter ? { [filter]: true } : {}), topic, pageSize, pageToken: after });
  const partitions = useLive(where, (signal) => call<Partitions>(where, { signal }));
  const nodes = useLive('nodes', async (signal) => {
    const [brokers, moves] = await Promise.all([call<Proto<'ListBrokersResponse'>>('v1/admin/brokers', { signal }), call<Moves>('v1/admin/reassignments', { signal })]);
    return { brokers: brokers.brokers, moves };
  });
  const [plan, setPlan] = useState<Move[]>();
  const [asked, ask] = useState<Asked | 'rate'>();
  const mayChange = session.console === 'write' && session.cluster.includes('alter');
  return (
    <>
      <div class="title">
        <h1 tabIndex={-1}>Cluster</h1>
        {mayChange && <span class="chips main">
          <button type="button" onClick={() => ask('leaders')}>Balance leaders</button>
          <Act
            name="Rebalance partitions"
            act={async () => setPlan((await call<Proto<'PlanReassignmentResponse'>>('v1/admin/reassignments/plan', { method: 'POST', body: {} })).moves)}
          />
        </span>}
      </div>
      <Loaded live={nodes}>
        {({ brokers, moves }) => (
          <>
            {moves.moving.length > 0 && (
              <section class="notice calm" aria-label="Reassignments">
                <strong>Reassigning {several(moves.moving.length, 'partition')}</strong>
                <p>
                  {moves.done} of {moves.total} completed{moves.bytesLeft !== null && `, ${bytes(moves.bytesLeft)} remaining`}{moves.secondsLeft !== null && `, about ${duration(moves.secondsLeft * 1000)}`}. {moves.bytesPerSecond > 0
                    ? `Throttled to ${bytes(moves.bytesPerSecond)}/s per node.`
                    : 'Not throttled.'}
                </p>
                {mayChange && <p class="chips">
                  <button type="button" onClick={() => ask('rate')}>Change throttle</button>
                  <button type="button" onClick={() => ask('back')}>Cancel reassignments</button>
                </p>}
              </section>
            )}
            <div class="below">
              <Table
                label="Nodes"
                rows={brokers}
                rowKey={(broker) => broker.node}
                columns={[
                  { name: 'Node', cell: (broker) => <strong>{broker.node}</strong> },
                  {
                    name: 'State',
                    cell: (broker) =>
                      <State mood={broker.state === 'online' ? 'good' : 'bad'}>
                        {broker.state === 'fenced' ? 'unreachable' : broker.draining ? 'draining' : broker.state}
                      </State>,
                  },
                  { name: 'Leaders', cell: (broker) => count(broker.leaders), isFigure: true },
                  { name: 'Replicas', cell: (broker) => count(broker.replicas), isFigure: true },
                  { name: 'Rack', cell: (broker) => broker.rack ?? '–', isExtra: true },
                  ...(mayChange ? [{ name: 'Action', cell: (broker: Broker) => <NodeActions broker={broker} ask={ask} /> }] : []),
                ]}
              />
            </div>
          </>
        )}
      </Loaded>
      <ClusterTiering session={session} />
      <h2>Partitions</h2>
      <div class="tools">
        <select
          aria-label="Filter partitions"
          value={filter}
          onChange={(event) => go(changed(route, { filter: event.currentTarget.value, after: undefined }))}
        >
          {filters.map(([value, name]) => <option value={value} key={value}>{name}</option>)}
        </select>
        <Search label="Topic" value={topic} onSearch={(text) => go(changed(route, { topic: text, after: undefined }))} />
      </div>
      <Loaded live={partitions}>
        {(page) => page.partitions.length === 0 ? <Empty title={filter
          ? 'No partitions match this filter.'
          : 'There are no partitions.'} /> : (
          <>
            <Table
              label="Partitions"
              rows={page.partitions}
              rowKey={(partition) => `${partition.topic}/${partition.partition}`}
              columns={[
                { name: 'Topic', cell: (partition) => <a href={link(['topics', partition.topic, 'partitions'])}>{partition.topic}</a>, class: 'name' },
                { name: 'Partition', cell: (partition) => partition.partition, isFigure: true },
                { name: 'Leader', cell: (partition) => partition.leader ?? <State mood="bad">none</State> },
                {
                  name: 'In-sync replicas',
                  cell: (partition) =>
                    (partition.underReplicated
                      ? <State mood={partition.underMinInSync ? 'bad' : 'warn'}>
                        {partition.inSync.length} of {partition.replicas.length}
                      </State>
                      : `${partition.inSync.length} of ${partition.replicas.length}`),
                },
                {
                  name: 'Out of sync',
                  cell: (partition) => partition.replicas.filter((node) => !partition.inSync.includes(node)).join(', ') || '–',
                  isExtra: true,
                },
              ]}
            />
            <div class="pages">
              <span>{several(page.total, 'partition')}</span>
              {after && <a href={changed(route, { after: undefined })}>First page</a>}
              {page.nextPageToken && <a href={changed(route, { after: page.nextPageToken })}>Next page</a>}
            </div>
          </>
        )}
      </Loaded>
      {plan && <MovePlan moves={plan} close={() => { setPlan(undefined); nodes.retry(); }} />}
      {asked === 'rate' ? <Speed now={nodes.data?.moves.bytesPerSecond ?? 0} close={() => { ask(undefined); nodes.retry(); }} /> : asked && <AskedPlan of={asked} close={() => { ask(undefined); nodes.retry(); }} />}
    </>
  );
}

/** What is to be planned; for a node with the act. */
type Asked = 'back' | 'leaders' | { act: 'drain' | 'again' | 'remove' | 'promote' | 'lead'; node: string };

const isEmptied = (broker: Broker) => broker.state === 'fenced' && broker.replicas === 0;

function NodeActions({ broker, ask }: { broker: Broker; ask: (about: Asked) => void }) {
  const { node, state, draining, controller, quorumRole } = broker;
  return (
    <span class="chips">
      {draining && <button type="button" onClick={() => ask({ act: 'again', node })}>Undrain {node}</button>}
      {isEmptied(broker) ? <button type="button" onClick={() => ask({ act: 'remove', node })}>Remove {node}</button> : !draining && <button type="button" onClick={() => ask({ act: 'drain', node })}>Drain {node}</button>}
      {state === 'online' && quorumRole === 'voter' && !controller && <button type="button" onClick={() => ask({ act: 'lead', node })}>Make {node} controller</button>}
      {state === 'online' && quorumRole === 'learner' && <button type="button" onClick={() => ask({ act: 'promote', node })}>
        Promote {node} to voter
      </button>}
    </span>
  );
}

function AskedPlan({ of, close }: { of: Asked; close: () => void }) {
  if (of === 'back') {
    return <PlanDialog
      title="Cancel all reassignments"
      name="Cancel reassignments"
      act={{ path: 'v1/admin/reassignments', method: 'DELETE' }}
      close={close}
    >
      <p class="muted">Data that was already copied to the new replicas is discarded.</p>
    </PlanDialog>;
  }
  if (of === 'leaders') {
    return <PlanDialog title="Balance leaders" name="Balance leaders" act={{ path: 'v1/admin/balance-leaders' }} close={close}>
      <p class="muted">
        Leadership of each partition returns to its preferred (first) replica if that replica is in sync. No data is moved.
      </p>
    </PlanDialog>;
  }
  const path = `v1/admin/brokers/${part(of.node)}`;
  switch (of.act) {
    case 'again':
      return <PlanDialog title={`Undrain ${of.node}`} name={`Undrain ${of.node}`} act={{ path: `${path}/undrain` }} close={close}>
        <p class="muted">
          The node can host new replicas again. Replicas that were moved away do not return until you rebalance partitions.
        </p>
      </PlanDialog>;
    case 'remove':
      return <PlanDialog title={`Remove ${of.node}`} name={`Remove ${of.node}`} isDangerous act={{ path, method: 'DELETE' }} close={close}>
        <p class="muted">The node is permanently removed from the cluster. You can then delete its data directory.</p>
      </PlanDialog>;
    case 'promote':
      return <PlanDialog
        title={`Promote ${of.node} to voter`}
        name={`Promote ${of.node} to voter`}
        act={{ path: `${path}/promote` }}
        close={close}
      >
        <p class="muted">
          The node becomes a voter in the metadata quorum. The cluster promotes up to five voters automatically and keeps their number odd.
        </p>
      </PlanDialog>;
    case 'lead':
      return <PlanDialog
        title={`Make ${of.node} controller`}
        name={`Make ${of.node} controller`}
        act={{ path: 'v1/admin/transfer-controller', body: { node: of.node } }}
        close={close}
      >
        <p class="muted">The node becomes the leader of the metadata quorum. Producing and consuming continue during the transfer.</p>
      </PlanDialog>;
    default:
      return <PlanDialog title={`Drain ${of.node}`} name={`Drain ${of.node}`} act={{ path: `${path}/drain` }} close={close}>
        <p class="muted">
          The node receives no new replicas and transfers its partition leaders. Each of its replicas is copied to another node and then
          removed.
        </p>
      </PlanDialog>;
  }
}

const SpeedField = ({ rate, set }: { rate: string; set: (rate: string) => void }) => (
  <Field label="Throttle (MiB/s per node)" hint="0 for unlimited">
    <input type="number" min="0" step="any" value={rate} onInput={(event) => set(event.currentTarget.value)} />
  </Field>
);

const bytesOf = (rate: string) => Math.round(Number(rate) * (1 << 20));

function Speed({ now, close }: { now: number; close: () => void }) {
  const [rate, setRate] = useState(String(now / (1 << 20)));
  return (
    <PlanDialog
      title="Reassignment throttle"
      name="Change throttle"
      act={{ path: 'v1/admin/reassignments', method: 'PATCH', body: { bytesPerSecond: bytesOf(rate) } }}
      close={close}
    >
      <SpeedField rate={rate} set={setRate} />
    </PlanDialog>
  );
}

/** What is shown here is what is begun. */
function MovePlan({ moves, close }: { moves: Move[]; close: () => void }) {
  const [rate, setRate] = useState('50');
  return (
    <Dialog title={moves.length === 0 ? 'Nothing to reassign' : `Reassign ${several(moves.length, 'partition')}`} close={close}>
      {moves.length === 0 ? <p>Replicas and leaders are already balanced.</p> : (
        <>
          <div class="plan">
            <Table label="Plan" rows={moves} rowKey={(move) => `${move.topic}/${move.partition}`} columns={[
              { name: 'Partition', cell: (move) => `${move.topic}/${move.partition}` },
              { name: 'Current replicas', cell: (move) => move.from.join(', ') },
              { name: 'Planned replicas', cell: (move) => move.to.join(', ') },
            ]} />
          </div>
          <SpeedField rate={rate} set={setRate} />
        </>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Close</button>
        {moves.length > 0 && <Act
          name={`Reassign ${several(moves.length, 'partition')}`}
          act={() => call('v1/admin/reassignments', { method: 'POST', body: { moves, asPlanned: true, bytesPerSecond: bytesOf(rate) } })}
          done={close}
        />}
      </div>
    </Dialog>
  );
}
