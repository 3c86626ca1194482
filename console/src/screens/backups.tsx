import { useState } from 'preact/hooks';
import { call } from '../api';
import { duration, several } from '../format';
import { useLive } from '../live';
import type { Proto, Session } from '../model';
import { Command, Empty, Facts, Loaded, Notice, State, Time } from '../ui/basics';
import { Act } from '../ui/dialog';
import { Table } from '../ui/table';

type Status = Proto<'BackupsGetStatusResponse'>;
type Backup = Proto<'StoredBackup'>;
type Job = Proto<'BackupJob'>;

/** The state of the object store, and the continuous backups in it. */
export function BackupsScreen({ session }: { session: Session }) {
  const path = 'v1/backups/status';
  const live = useLive(path, (signal) => call<Status>(path, { signal }), 10_000);
  return (
    <>
      <h1 tabIndex={-1}>Backups</h1>
      <Loaded live={live}>
        {(status) => status.url ? (
          <>
            <Summary status={status} />
            <BackupList mayCreate={session.console === 'write' && !status.sourceUrl} />
          </>
        ) : (
          <Empty
            title="This cluster has no backups, because it has no object store."
            command="goqueue-server --set tiering.url=s3://BUCKET/PREFIX"
          />
        )}
      </Loaded>
    </>
  );
}

function Summary({ status }: { status: Status }) {
  return (
    <>
      {status.problems.map((problem) => <Notice key={problem} mood="bad" title="Problem">{problem}</Notice>)}
      {status.warnings.map((warning) => <Notice key={warning} mood="warn" title="Warning">{warning}</Notice>)}
      {status.omittedTopics.length > 0 && (
        <Notice mood="warn" title={`A restore leaves ${several(status.omittedTopics.length, 'topic')} empty`}>
          Set backup.topics to all to back up {status.omittedTopics.join(', ')}.
        </Notice>
      )}
      {status.sourceUrl && (
        <Facts
          facts={[
            ['Follows', status.sourceUrl],
            ['Standby lag', status.lastCompleteMs > 0 ? duration(status.lagMs ?? 0) : 'No backup has been copied yet'],
          ]}
        />
      )}
      <Facts
        facts={[
          ['Object store', status.url],
          ['Role', status.role || 'active'],
          ['State', status.problems.length > 0 ? <State mood="bad">Unhealthy</State> : <State mood="good">Healthy</State>],
          ['Interval', status.intervalMs > 0 ? duration(status.intervalMs) : <State mood="warn">Continuous backups are off</State>],
          ['Last complete backup', ageOf(status.lastCompleteMs)],
          ['Last verified backup', ageOf(status.lastVerifiedMs)],
        ]}
      />
    </>
  );
}

const ageOf = (millis: number) => millis > 0 ? <>{duration(Math.max(0, Date.now() - millis))} ago (<Time at={millis} />)</> : 'None';

function stateOf(backup: Backup) {
  if (backup.damaged) return <State mood="bad">Damaged</State>;
  return backup.incomplete ? <State mood="warn">Incomplete</State> : <State mood="good">Complete</State>;
}

async function createPinned(): Promise<Job> {
  let job = await call<Job>('v1/backups', { method: 'POST', body: { pin: true } });
  while (!job.finished) job = await call<Job>('v1/backups', { method: 'POST', body: { pin: true, jobId: job.jobId } });
  return job;
}

function BackupList({ mayCreate }: { mayCreate: boolean }) {
  const [created, setCreated] = useState<Job>();
  const live = useLive(
    `v1/backups ${created?.backupId ?? ''}`,
    (signal) => call<Proto<'BackupsListResponse'>>('v1/backups', { signal }),
    30_000,
  );
  return (
    <>
      <h2>Available backups</h2>
      {mayCreate && <div class="actions left"><Act name="Create a pinned backup" isPlain act={createPinned} done={setCreated} /></div>}
      {created && <Notice mood="good" title={`Backup ${created.backupId} is kept until it is deleted`} />}
      <Loaded live={live}>
        {({ backups }) => backups.length > 0 ? (
          <>
            <Command text="goqueue backup restore --topic TOPIC --as NAME --backup ID" />
            <Table<Backup>
              label="Backups"
              rows={backups}
              rowKey={(row) => row.id}
              columns={[
                { name: 'Backup', cell: (row) => row.id },
                { name: 'Time', cell: (row) => <Time at={row.timeMs} /> },
                { name: 'State', cell: stateOf },
                { name: 'Pinned', cell: (row) => row.pinned ? 'Yes' : 'No' },
              ]}
            />
          </>
        ) : <Empty title="There are no backups yet." command="goqueue backup create" />}
      </Loaded>
    </>
  );
}
