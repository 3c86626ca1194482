import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { duration, several } from '../format';
import { useLive } from '../live';
import type { Proto, Session } from '../model';
import { link } from '../route';
import { Empty, Loaded, Said, State } from '../ui/basics';
import { PlanDialog } from '../ui/plan';
import { Table } from '../ui/table';

type Transaction = Proto<'TransactionDescription'>;

/** Readers of committed messages wait behind the oldest one. */
export function TransactionsScreen({ session }: { session: Session }) {
  const [chosen, choose] = useState<Transaction>();
  const live = useLive('transactions', async (signal) => (await call<Proto<'TransactionsListResponse'>>('v1/transactions', { signal })).transactions);
  return (
    <>
      <h1 tabIndex={-1}>Transactions</h1>
      <Loaded live={live}>
        {(open) => open.length === 0 ? <Empty title="There are no open transactions.">
          <p>Open transactions appear here because they block read-committed consumers.</p>
        </Empty> : (
          <Table
            label="Open transactions"
            rows={open}
            rowKey={(one) => one.transactionalId}
            columns={[
              { name: 'Transactional ID', cell: (one) => <Said text={one.transactionalId} />, class: 'name' },
              { name: 'State', cell: (one) => <State mood={one.ageMs > one.timeoutMs / 2 ? 'warn' : 'calm'}>{one.state}</State> },
              { name: 'Age', cell: (one) => duration(one.ageMs), isFigure: true },
              { name: 'Timeout', cell: (one) => duration(one.timeoutMs), isFigure: true, isExtra: true },
              {
                name: 'Blocked topics',
                cell: (one) =>
                  one.partitions.length === 0
                    ? 'none'
                    : <span class="chips">
                      {[...new Set(one.partitions.map((partition) => partition.topic))].map((topic) =>
                        <a href={link(['topics', topic])} key={topic}>{topic}</a>)}
                      <span class="muted">{several(one.partitions.length, 'partition')}</span>
                    </span>,
              },
              { name: 'Client', cell: (one) => <Said text={one.clientHost} />, isExtra: true },
              ...(session.console === 'write' ? [{ name: 'Action', cell: (one: Transaction) => <button type="button" class="danger" onClick={() => choose(one)}>Abort</button> }] : []),
            ]}
          />
        )}
      </Loaded>
      {chosen && (
        <PlanDialog
          title={`Abort ${chosen.transactionalId}`}
          name="Abort transaction"
          isDangerous
          act={{ path: `v1/transactions/${part(chosen.transactionalId)}/abort`, query: { epoch: chosen.epoch } }}
          close={() => { choose(undefined); live.retry(); }}
        >
          <p class="muted">
            The transaction has no effect, and its client receives an error on its next request. The messages that it blocked become
            readable.
          </p>
        </PlanDialog>
      )}
    </>
  );
}
