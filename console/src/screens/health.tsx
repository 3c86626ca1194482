import { address, call } from '../api';
import { bytes, count, duration, several } from '../format';
import { type Live, useLive } from '../live';
import type { Broker, ClusterInfo, Health, Partitions, Proto, Session } from '../model';
import { link } from '../route';
import { Copy, Facts, Icon, Loaded, type Mood, Notice, State, Time } from '../ui/basics';
import { Table } from '../ui/table';
import { loadQueueProblems, QueueProblemList, type QueueProblems, summarize } from './attention';
import { type Audit, type AuditEntry, AuditTable } from './audit';
import { clusterCharts, HistoryCharts } from './history';

interface Picture {
  health: Health;
  cluster: ClusterInfo;
  brokers: Broker[];
  harmed: Harm[];
  changes: AuditEntry[];
  /** Milliseconds since the controller heard of a node; only that node knows. */
  heard: Map<string, number>;
}

/** Partitions that share a trouble, and whose they are. */
interface Harm {
  mood: Mood;
  name: string;
  advice: string;
  partitions: number;
  topics: string[];
  since: number | null;
  alert: string;
}

const worstFirst: [keyof Health & `${string}Partitions`, 'offline' | 'underMinInSync' | 'underReplicated', Mood, string, string, string][] = [
  [
    'offlinePartitions',
    'offline',
    'bad',
    'Offline',
    'These partitions cannot be read or written. Start the nodes that host their replicas.',
    'GoQueuePartitionsOffline',
  ],
  [
    'underMinInSyncPartitions',
    'underMinInSync',
    'bad',
    'Under min ISR',
    'These partitions reject writes with acks=all because too few replicas are in sync. Restore the missing nodes.',
    'GoQueueWritesRefused',
  ],
  [
    'underReplicatedPartitions',
    'underReplicated',
    'warn',
    'Under-replicated',
    'Some replicas are out of sync. Wait for them to catch up, or check the missing nodes.',
    'GoQueueUnderReplicated',
  ],
];

async function look(signal: AbortSignal): Promise<Picture> {
  const [health, cluster, brokers, quorum, audit] = await Promise.all([
    call<Health>('v1/admin/health', { signal }),
    call<ClusterInfo>('v1/admin/cluster', { signal }),
    call<Proto<'ListBrokersResponse'>>('v1/admin/brokers', { signal }),
    call<Proto<'Quorum'>>('v1/admin/quorum', { signal }),
    call<Audit>('v1/admin/audit?limit=10', { signal }).catch((): Audit => ({ recorded: false, entries: [] })), // for admins only
  ]);
  const harmed: Harm[] = [];
  for (const [figure, filter, mood, name, advice, alert] of worstFirst.filter(([figure]) => health[figure] > 0)) {
    const page = await call<Partitions>(address('v1/admin/partitions', { [filter]: true, pageSize: 1000 }), { signal });
    harmed.push({ mood, name, advice, alert, since: health[`${filter}SinceMs`], partitions: health[figure], topics: [...new Set(page.partitions.map((partition) => partition.topic))] });
  }
  return { health, cluster, brokers: brokers.brokers, harmed, changes: audit.entries, heard: new Map(quorum.members.flatMap((member): [string, number][] => (member.lastContactMs === null ? [] : [[member.node, member.lastContactMs]]))) };
}

/** The worst first, in one sentence. */
export function verdict({ health, brokers }: Pick<Picture, 'health' | 'brokers'>, queues: Live<QueueProblems>): [Mood, string] {
  if (!health.hasController) return ['bad', 'The cluster has no controller, so metadata cannot change.'];
  if (health.offlinePartitions > 0) return ['bad', `${several(health.offlinePartitions, 'partition')} cannot be read or written.`];
  if (health.underMinInSyncPartitions > 0)
    return [
      'bad',
      `${several(health.underMinInSyncPartitions, 'partition')} ${health.underMinInSyncPartitions === 1 ? 'has' : 'have'} too few in-sync replicas to accept writes with acks=all.`,
    ];
  const gone = brokers.filter((broker) => broker.state === 'fenced').map((broker) => broker.node);
  if (gone.length > 0)
    return [
      'warn',
      `${gone.length === 1 ? `Node ${gone[0]} is` : `Nodes ${gone.join(', ')} are`} unreachable. The other nodes are serving all partitions.`,
    ];
  if (health.underReplicatedPartitions > 0)
    return [
      'warn',
      `All partitions are available. ${several(health.underReplicatedPartitions, 'partition')} ${health.underReplicatedPartitions === 1 ? 'is' : 'are'} under-replicated.`,
    ];
  if (!health.healthy || health.problems.length > 0) return ['warn', 'All partitions are available, but some problems need attention.'];
  if (queues.failure) return ['warn', 'All partitions are available, but the consumer groups could not be checked.'];
  if (!queues.data) return ['calm', 'All partitions are available. Checking consumer groups…'];
  const problems = summarize(queues.data);
  return problems ? ['warn', problems] : ['good', 'The cluster is healthy.'];
}

export function HealthScreen({ session }: { session: Session }) {
  const live = useLive('health', look);
  const queues = useLive('queues', loadQueueProblems);
  return (
    <>
      <h1 tabIndex={-1}>Overview</h1>
      <Loaded live={live}>
        {(picture) => {
          const [mood, sentence] = verdict(picture, queues);
          return (
            <>
              <section class={`verdict ${mood}`} aria-label="Cluster status">
                <Icon of={mood === 'good' ? 'good' : 'bad'} />
                <p role="status">{sentence}</p>
                <Copy label="Copy as text" text={() => report(picture, queues, session)} />
              </section>
              {picture.health.noControllerSinceMs !== null && <Notice mood="bad" title="No controller">
                <Help since={picture.health.noControllerSinceMs} alert="GoQueueNoController" />
              </Notice>}
              {picture.health.fencedBrokersSinceMs !== null && <Notice
                mood="warn"
                title={`Unreachable: ${picture.health.fencedBrokers.join(', ')}`}
              >
                <Help since={picture.health.fencedBrokersSinceMs} alert="GoQueueDown" />
              </Notice>}
              {picture.harmed.map((harm) => (
                <Notice
                  mood={harm.mood}
                  title={`${harm.name}: ${several(harm.partitions, 'partition')} in ${several(harm.topics.length, 'topic')}`}
                  key={harm.name}
                >
                  <p>{harm.advice}</p>
                  <Help since={harm.since} alert={harm.alert} />
                  <p class="chips">
                    {harm.topics.slice(0, 8).map((topic) => <a href={link(['topics', topic, 'partitions'])} key={topic}>{topic}</a>)}
                    {harm.topics.length > 8 && <span>and {count(harm.topics.length - 8)} more</span>}
                  </p>
                </Notice>
              ))}
              {queues.data && <QueueProblemList {...queues.data} />}
              <Facts
                facts={[
                  ['Nodes', `${picture.brokers.filter((broker) => broker.state === 'online').length} of ${picture.brokers.length} online`],
                  ['Topics', <a href={link(['topics'])}>{count(picture.cluster.topics)}</a>],
                  ['Partitions', count(picture.cluster.partitions)],
                  [
                    'Reassignments',
                    picture.health.reassigningPartitions === 0 ? '0' : several(picture.health.reassigningPartitions, 'partition'),
                  ],
                ]}
              />
              <HistoryCharts path="v1/admin" charts={clusterCharts} />
              <h2>Nodes</h2>
              <Table
                label="Nodes"
                rows={picture.brokers}
                rowKey={(broker) => broker.node}
                columns={[
                  { name: 'Node', cell: (broker) => <strong>{broker.node}</strong> },
                  {
                    name: 'State',
                    cell: (broker) =>
                      <State mood={moodOf(broker)}>
                        {broker.state === 'fenced' ? 'unreachable' : broker.draining ? 'draining' : broker.state}
                      </State>,
                  },
                  { name: 'Role', cell: (broker) => (broker.controller ? 'controller' : broker.quorumRole ?? '–'), isExtra: true },
                  ...(picture.heard.size > 0
                    ? [
                      {
                        name: 'Last heartbeat',
                        cell: (broker: Broker) =>
                          (picture.heard.has(broker.node) ? `${duration(picture.heard.get(broker.node) ?? 0)} ago` : '–'),
                        isExtra: true,
                      },
                    ]
                    : []),
                  { name: 'Leaders', cell: (broker) => count(broker.leaders), isFigure: true },
                  { name: 'Replicas', cell: (broker) => count(broker.replicas), isFigure: true },
                  { name: 'Disk free', cell: (broker) => <DiskLeft broker={broker} />, isFigure: true },
                  { name: 'Version', cell: (broker) => <span title={broker.version ?? undefined}>{broker.version?.split('+')[0] ?? '–'}</span>, isExtra: true },
                  { name: 'Rack', cell: (broker) => broker.rack ?? '–', isExtra: true },
                  { name: 'Address', cell: (broker) => <code>{broker.httpEndpoint}</code>, isExtra: true },
                ]}
              />
              {picture.health.problems.length > 0 && (
                <>
                  <h2>Problems</h2>
                  <ul class="problems">{picture.health.problems.map((problem) => <li key={problem}>{problem}</li>)}</ul>
                </>
              )}
              {picture.changes.length > 0 && <>
                <h2>Recent changes recorded by node {session.node}</h2>
                <AuditTable entries={picture.changes} />
              </>}
            </>
          );
        }}
      </Loaded>
    </>
  );
}

/** Since when, and what to do about it. */
const Help = ({ since, alert }: { since: number | null; alert: string }) =>
  <p class="small">{since !== null && <>Since <Time at={since} />. </>}<a href={link(['runbook', alert])}>Open the runbook</a></p>;

const DiskLeft = ({ broker: { diskFreeBytes: free, diskBytes: all } }: { broker: Broker }) => (free === null || !all ? <>–</> : <State mood={free < all / 10 ? 'bad' : free < all / 5 ? 'warn' : 'good'}>{bytes(free)}</State>);

const moodOf = (broker: Broker): Mood => (broker.state === 'online' ? (broker.draining ? 'calm' : 'good') : broker.state === 'fenced' ? 'bad' : 'warn');

/** For a message to somebody else. */
function report(picture: Picture, queues: Live<QueueProblems>, session: Session): string {
  return [
    `GoQueue ${session.version}, cluster ${picture.cluster.clusterId ?? 'not formed'}, ${new Date().toISOString()}`,
    verdict(picture, queues)[1],
    ...picture.harmed.map((harm) => `${harm.name}: ${harm.partitions} partitions in ${harm.topics.join(', ')}`),
    ...picture.brokers.map((broker) =>
      `${broker.node}: ${broker.state}, ${broker.leaders} leaders, ${broker.replicas} replicas, version ${broker.version ?? 'unknown'}`),
    ...picture.health.problems,
  ].join('\n');
}
