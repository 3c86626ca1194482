import { useState } from 'preact/hooks';
import { call } from '../api';
import { bytes, count, duration } from '../format';
import { useLive } from '../live';
import type { Proto, Quota, QuotaUse, Rates, Session, Tenant, TopicStats } from '../model';
import { Empty, Facts, Field, Loaded, State, Time } from '../ui/basics';
import { Dialog } from '../ui/dialog';
import { type Plannable, Planned } from '../ui/plan';
import { type Column, Table } from '../ui/table';
import { Ranking } from './ranking';
import { keptFor } from './topics';

type Limit = Exclude<keyof Quota, 'tenant' | 'user' | 'client' | 'entity' | 'used'>;

/** Each limit with its name, what is used of it, and how that is written. */
const limits: [Limit, string, keyof QuotaUse, (value: number) => string][] = [
  ['publishBytesPerSecond', 'Publish bytes per second', 'publishedBytesPerSecond', bytes],
  ['readBytesPerSecond', 'Read bytes per second', 'readBytesPerSecond', bytes],
  ['requestsPerSecond', 'Requests per second', 'requestsPerSecond', count],
  ['maxConnections', 'Connections', 'connections', count],
  ['maxTopics', 'Topics', 'topics', count],
  ['maxPartitions', 'Partitions', 'partitions', count],
  ['maxStoredBytes', 'Stored bytes', 'storedBytes', bytes],
  ['maxOpenTransactions', 'Open transactions', 'openTransactions', count],
  ['maxDelayedMessages', 'Delayed messages', 'delayedMessages', count],
];

const oldest: Column<TopicStats> = { name: 'Oldest', cell: (topic) => (topic.oldestMs === null ? '–' : <Time at={topic.oldestMs} />), isExtra: true };
const kept: Column<TopicStats> = { name: 'Retention', cell: keptFor, isExtra: true };
const created: Column<TopicStats> = { name: 'Created', cell: (topic) => <Time at={topic.createdMs} />, isExtra: true };

export function CapacityScreen({ session }: { session: Session }) {
  return (
    <>
      <h1 tabIndex={-1}>Capacity and tenants</h1>
      <Disk />
      <Ranking title="Largest topics" sort="size" more={[oldest, kept]} />
      <Ranking title="Busiest topics" sort="busy" more={[kept]} />
      <Ranking
        title="Least recently used topics"
        sort="idle"
        more={[created]}
        hint="Based on the last message or the last progress of a consumer group. Reads without a group do not count."
      />
      {session.admin && <Tenants session={session} />}
    </>
  );
}

/** When it is full, if nothing were removed: retention only makes that later. */
function Disk() {
  const live = useLive('disk', (signal) => call<Rates>('v1/admin/rates', { signal }), 10_000);
  return (
    <Loaded live={live}>
      {(rates) => {
        const written = rates.series['bytesIn'] ?? [];
        const pace = written.length < 6 ? undefined : written.reduce((sum, value) => sum + value, 0) / (written.length * rates.stepMs);
        const free = rates.diskFreeBytes / rates.diskBytes;
        return (
          <Facts
            facts={[
              [
                `Disk on node ${rates.node}`,
                <>
                  <State mood={free < 0.1 ? 'bad' : free < 0.2 ? 'warn' : 'good'}>
                    {bytes(rates.diskFreeBytes)} free
                  </State> of {bytes(rates.diskBytes)}
                </>,
              ],
              [
                'Write rate',
                pace === undefined
                  ? 'available after one minute'
                  : `${bytes(Math.round(pace * 86_400_000))} per day, based on the last hour`,
              ],
              [
                'Disk full',
                pace
                  ? `in about ${duration(rates.diskFreeBytes / pace)}, not counting space freed by retention`
                  : 'no estimate at the current write rate',
              ],
            ]}
          />
        );
      }}
    </Loaded>
  );
}

function Tenants({ session }: { session: Session }) {
  const live = useLive('tenants', async (signal) => {
    const [tenants, quotas] = await Promise.all([call<Proto<'TenantsListResponse'>>('v1/tenants', { signal }), call<Proto<'TenantsListQuotasResponse'>>('v1/quotas', { signal })]);
    return { tenants: tenants.tenants ?? [], quotas: quotas.quotas ?? [] };
  }, 10_000);
  const [changed, setChanged] = useState<Quota>();
  const mayChange = session.console === 'write';
  return (
    <Loaded live={live}>
      {({ tenants, quotas }) => (
        <>
          <h2>Tenants</h2>
          <Table
            label="Tenants"
            rows={tenants}
            rowKey={(tenant) => tenant.name}
            columns={[
              { name: 'Name', cell: (tenant) => tenant.name, class: 'name' },
              { name: 'Topics', cell: (tenant) => count(tenant.topicCount), isFigure: true },
              { name: 'Partitions', cell: (tenant) => count(tenant.partitionCount), isFigure: true },
              { name: 'Groups', cell: (tenant) => count(tenant.groupCount), isFigure: true, isExtra: true },
              { name: 'API keys', cell: (tenant) => count(tenant.keyCount), isFigure: true, isExtra: true },
              ...(mayChange
                ? [
                  {
                    name: 'Quotas',
                    cell: (tenant: Tenant) =>
                      <button
                        type="button"
                        onClick={() => setChanged(quotas.find((quota) => quota.tenant === tenant.name) ?? { tenant: tenant.name })}
                      >
                        Set quotas for {tenant.name}
                      </button>,
                  },
                ]
                : []),
            ]}
          />
          <h2>Quotas</h2>
          {quotas.length === 0 ? <Empty title="No quotas are set." command="goqueue tenant set-quota acme --publish-rate 10MiB" /> : (
            <Table
              label="Quotas"
              rows={quotas.flatMap((quota) => limits.filter(([name]) => quota[name]).map((limit) => ({ quota, limit })))}
              rowKey={({ quota, limit }) => `${whose(quota)} ${limit[0]}`}
              columns={[
                { name: 'Applies to', cell: ({ quota }) => whose(quota), class: 'name' },
                { name: 'Quota', cell: ({ limit }) => limit[1] },
                { name: 'Limit', cell: ({ quota, limit: [name, , , write] }) => write(quota[name] ?? 0), isFigure: true },
                { name: 'Used', cell: ({ quota, limit }) => <Used quota={quota} limit={limit} /> },
              ]}
            />
          )}
          {changed && <ChangeLimits quota={changed} close={() => { setChanged(undefined); live.retry(); }} />}
        </>
      )}
    </Loaded>
  );
}

const whose = (quota: Quota): string => quota.entity ?? (quota.tenant ? `tenant ${quota.tenant}` : quota.user ? `user ${quota.user}` : `client ${quota.client}`);

function Used({ quota, limit: [name, , use, write] }: { quota: Quota; limit: (typeof limits)[number] }) {
  const used = quota.used?.[use];
  if (used === undefined || used === null) return <>unknown</>;
  const share = used / (quota[name] ?? 1);
  return <State mood={share >= 1 ? 'bad' : share > 0.8 ? 'warn' : 'good'}>{write(used)}, {Math.round(share * 100)} %</State>;
}

/** First the form, then what the node makes of it: somebody else may have changed the same limits meanwhile. */
function ChangeLimits({ quota, close }: { quota: Quota; close: () => void }) {
  const [values, setValues] = useState<Partial<Record<Limit, string>>>({});
  const [asked, ask] = useState<Plannable>();
  const changes = limits.filter(([name]) => values[name] !== undefined && Number(values[name]) !== (quota[name] ?? 0));
  const edit = (name: Limit) => (event: { currentTarget: HTMLInputElement }) => {
    setValues({ ...values, [name]: event.currentTarget.value });
    ask(undefined);
  };
  return (
    <Dialog title={`Quotas for ${whose(quota)}`} close={close}>
      <div class="form">
        {limits.map(([name, title, , write]) => {
          const value = values[name] ?? String(quota[name] ?? 0);
          return (
            <Field label={title} hint={Number(value) === 0 ? 'unlimited' : write === bytes ? write(Number(value)) : undefined} key={name}>
              <input type="number" min="0" value={value} onInput={edit(name)} />
            </Field>
          );
        })}
      </div>
      {asked ? <Planned act={asked} name="Set quotas" close={close} /> : (
        <div class="actions">
          <button type="button" onClick={close}>Cancel</button>
          <button
            type="button"
            class="main"
            disabled={changes.length === 0}
            onClick={() =>
              ask({
                path: 'v1/quotas',
                method: 'PATCH',
                body: {
                  tenant: quota.tenant,
                  user: quota.user,
                  client: quota.client,
                  entity: quota.entity,
                  ...Object.fromEntries(changes.map(([name]) => [name, Number(values[name])])),
                },
              })}
          >
            Preview changes
          </button>
        </div>
      )}
    </Dialog>
  );
}
