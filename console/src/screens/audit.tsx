import { call } from '../api';
import { useLive } from '../live';
import type { Json } from '../model';
import { Empty, Loaded, Said, State, Time } from '../ui/basics';
import { Table } from '../ui/table';

export type AuditEntry = Audit['entries'][number];

export type Audit = Json<'AuditAnswer'>;

export function AuditScreen({ node }: { node: string }) {
  const live = useLive('audit', (signal) => call<Audit>('v1/admin/audit?limit=200', { signal }));
  return (
    <>
      <h1 tabIndex={-1}>Audit log</h1>
      <p class="muted">Administrative requests received by node {node}. Each node keeps its own audit log.</p>
      <Loaded live={live}>
        {(audit) => !audit.recorded ? <Empty
          title="The audit log is disabled on this node."
          command="goqueue-server --set audit.file=/var/log/goqueue-audit.jsonl"
        />
          : audit.entries.length === 0 ? <Empty title="No administrative actions have been recorded yet." />
          : <div class="below"><AuditTable entries={audit.entries} /></div>}
      </Loaded>
    </>
  );
}

const mostShown = 5;

const Changes = ({ entry: { changes = [] } }: { entry: AuditEntry }) => (
  <>
    {changes.slice(0, mostShown).map(({ what, from, to }) => (
      <div class="small" key={what}>
        <Said text={what} />: {from !== null && <del><Said text={from} /></del>} → {to === null ? 'removed' : <ins><Said text={to} /></ins>}
      </div>
    ))}
    {changes.length > mostShown && <div class="small muted">and {changes.length - mostShown} more</div>}
  </>
);

export const AuditTable = ({ entries }: { entries: AuditEntry[] }) => (
  <Table
    label="Administrative actions"
    rows={entries}
    rowKey={(entry) => entry.time + entry.act + entry.on.join()}
    columns={[
      { name: 'Time', cell: (entry) => <Time at={Date.parse(entry.time)} /> },
      { name: 'User', cell: (entry) => <Said text={entry.user || 'anonymous'} /> },
      { name: 'Action', cell: (entry) => <><code>{entry.act}</code><Changes entry={entry} /></>, class: 'act' },
      { name: 'Resource', cell: (entry) => (entry.on.length > 0 ? <Said text={entry.on.join(', ')} /> : '–') },
      { name: 'Result', cell: (entry) => <State mood={entry.result === 'ok' ? 'good' : 'warn'}>{entry.result}{entry.count ? `, ${entry.count} times` : ''}</State> },
      { name: 'Client address', cell: (entry) => <Said text={entry.address} />, isExtra: true },
    ]}
  />
);
