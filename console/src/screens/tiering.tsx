import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { bytes, duration, several } from '../format';
import { useLive } from '../live';
import type { Proto, Session } from '../model';
import { link } from '../route';
import { Loaded, Notice, State } from '../ui/basics';
import { Act } from '../ui/dialog';
import { type Column, Table } from '../ui/table';

type Check = Proto<'TieringCheckResponse'>;

const usageColumns: Column<Pick<Proto<'TieredTopic'>, 'usage'>>[] = [
  { name: 'In the store', isFigure: true, cell: ({ usage }) => bytes(usage.tieredBytes) },
  { name: 'Local', isFigure: true, cell: ({ usage }) => bytes(usage.localBytes) },
  { name: 'Pending', isFigure: true, cell: ({ usage }) => bytes(usage.pendingBytes) },
  { name: 'Upload lag', isFigure: true, cell: ({ usage }) => duration(usage.uploadLagMs) },
];

function UploadFailure({ rows }: { rows: Pick<Proto<'TieredTopic'>, 'usage'>[] }) {
  const failure = rows.map(({ usage }) => usage.failure).find(Boolean);
  return failure ? <Notice mood="bad" title="Uploads are failing">{failure}</Notice> : null;
}

/** The upload progress of a tiered topic's partitions. */
export function TopicTiering({ topic }: { topic: string }) {
  const path = `v1/topics/${part(topic)}/tiering`;
  const live = useLive(path, (signal) => call<Proto<'TieringListPartitionsResponse'>>(path, { signal }));
  return (
    <>
      <h2>Tiered storage</h2>
      <Loaded live={live}>
        {({ partitions, unavailablePartitions }) => (
          <>
            <UploadFailure rows={partitions} />
            {unavailablePartitions.length > 0 && (
              <Notice mood="warn" title={`${several(unavailablePartitions.length, 'partition')} unavailable`} />
            )}
            <Table<Proto<'TieredPartition'>>
              label="Tiered partitions"
              rows={partitions}
              rowKey={(row) => String(row.partition)}
              columns={[
                { name: 'Partition', isFigure: true, cell: (row) => row.partition },
                { name: 'Local start offset', isFigure: true, cell: (row) => row.localStart },
                { name: 'Tiered end offset', isFigure: true, cell: (row) => row.tieredEnd },
                ...usageColumns,
              ]}
            />
          </>
        )}
      </Loaded>
    </>
  );
}

/** The object store and the tiered topics. Renders nothing on a cluster that has neither. */
export function ClusterTiering({ session }: { session: Session }) {
  const path = 'v1/admin/tiering';
  const live = useLive(path, (signal) => call<Proto<'TieringGetStatusResponse'>>(path, { signal }), 10_000);
  if (!live.data?.url && !live.data?.topics.length) return null;
  return (
    <>
      <h2>Tiered storage</h2>
      <Loaded live={live}>
        {({ url, topics }) => (
          <>
            <p class="muted">{url ?? 'No object store on this node'} · {several(topics.length, 'tiered topic')}</p>
            <UploadFailure rows={topics} />
            {topics.length > 0 && (
              <Table<Proto<'TieredTopic'>>
                label="Tiered topics"
                rows={topics}
                rowKey={(row) => row.topic}
                columns={[
                  { name: 'Topic', cell: (row) => <>
                    <a href={link(['topics', row.topic, 'partitions'])}>{row.topic}</a>{' '}
                    {row.unavailablePartitions > 0 && (
                      <State mood="warn">{several(row.unavailablePartitions, 'partition')} unavailable</State>
                    )}
                  </> },
                  ...usageColumns,
                ]}
              />
            )}
          </>
        )}
      </Loaded>
      {session.console === 'write' && session.cluster.includes('alter') && <StoreCheck />}
    </>
  );
}

function StoreCheck() {
  const [check, setCheck] = useState<Check>();
  const run = () => {
    setCheck(undefined);
    return call<Check>('v1/admin/tiering/check', { method: 'POST', body: {} });
  };
  return (
    <>
      <div class="actions left"><Act name="Check the object store" isPlain act={run} done={setCheck} /></div>
      {check?.healthy && <Notice mood="good" title="Every node can use the object store" />}
      {check?.steps.filter((step) => step.problem).map((step) => (
        <Notice key={step.node} mood="bad" title={`${step.node}: the ${step.step} step failed`}>{step.problem}</Notice>
      ))}
    </>
  );
}
