import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { several } from '../format';
import { useLive } from '../live';
import type { Proto, Session } from '../model';
import { Copy, Empty, Field, Loaded, Notice, Said, State, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { PlanDialog } from '../ui/plan';
import { Table } from '../ui/table';

type Key = Proto<'ApiKey'>;

/** What is said once: the node keeps only a digest of the secret. */
type Made = Proto<'CreateKeyResponse'>;

const roles: [string, string][] = [
  ['admin', 'full access, including API keys'],
  ['operator', 'manage topics, groups and nodes; no access to messages'],
  ['producer', 'publish to any topic'],
  ['consumer', 'consume from any topic'],
  ['viewer', 'view metadata; no access to messages'],
];
const [hour, day] = [3_600_000, 86_400_000];

export function KeysScreen({ session }: { session: Session }) {
  const live = useLive('keys', async (signal) => (await call<Proto<'ListKeysResponse'>>('v1/admin/keys', { signal })).keys ?? []);
  const [asked, ask] = useState<'new' | { key: Key; isRevoked: boolean }>();
  const [made, setMade] = useState<Made>();
  const mayChange = session.console === 'write';
  const close = () => {
    ask(undefined);
    live.retry();
  };
  const show = (answer: Made) => {
    close();
    setMade(answer);
  };
  return (
    <>
      <div class="title">
        <h1 tabIndex={-1}>API keys</h1>
        {mayChange && <button type="button" class="main" onClick={() => ask('new')}>New key</button>}
      </div>
      {!session.authentication && <Notice mood="warn" title="Authentication is disabled.">
        Any client that can reach this cluster has full access. Set <code>auth.enabled</code> to require credentials.
      </Notice>}
      <Loaded live={live}>
        {(keys) => keys.length === 0 ? <Empty
          title="There are no API keys."
          command="goqueue key create billing --role producer --write billing.key"
        /> : (
          <div class="below">
            <Table
              label="API keys"
              rows={keys}
              rowKey={(key) => key.id}
              columns={[
                { name: 'Key ID', cell: (key) => <code>{key.id}</code> },
                { name: 'User', cell: (key) => <Said text={key.user} />, class: 'name' },
                { name: 'Roles', cell: (key) => key.roles.join(', ') || 'none (ACLs only)', isExtra: true },
                { name: 'Tenant', cell: (key) => key.tenant, isExtra: true },
                { name: 'Created', cell: (key) => <Time at={key.createdMs} />, isExtra: true },
                { name: 'Valid', cell: (key) => <Counts key={key.id} until={key.expiresMs} /> },
                ...(mayChange ? [{ name: 'Action', cell: (key: Key) => (
                  <span class="chips">
                    {key.scramMechanism ? <span class="muted">{key.scramMechanism} password</span> :
                      key.certificate ? <span class="muted">certificate <Said text={key.certificate} /></span> : <button type="button" onClick={() => ask({ key, isRevoked: false })}>Rotate</button>}
                    <button type="button" class="danger" onClick={() => ask({ key, isRevoked: true })}>Revoke</button>
                  </span>
                ) }] : []),
              ]}
            />
            <p class="pages">{several(keys.length, 'key')}</p>
          </div>
        )}
      </Loaded>
      {asked === 'new' ? <NewKey close={close} done={show} /> : asked && (asked.isRevoked ? <Revoke of={asked.key} close={close} /> : <Rotate of={asked.key} close={close} done={show} />)}
      {made && <Secret of={made} close={() => setMade(undefined)} />}
    </>
  );
}

const Counts = ({ until }: { until: number | null }) =>
  (until === null ? <>until revoked</> : until < Date.now() ? <State mood="calm">expired</State> : <>until <Time at={until} /></>);

function NewKey({ close, done }: { close: () => void; done: (made: Made) => void }) {
  const [values, setValues] = useState({ user: '', tenant: '', certificate: '', days: '' });
  const [given, give] = useState<string[]>([]);
  const text = (name: keyof typeof values) => ({ value: values[name], spellcheck: false, autocomplete: 'off', onInput: (event: { currentTarget: HTMLInputElement }) => setValues({ ...values, [name]: event.currentTarget.value }) });
  const body = { user: values.user, roles: given, tenant: values.tenant || undefined, certificate: values.certificate || undefined, lifetimeMs: values.days === '' ? undefined : Math.round(Number(values.days) * day) };
  return (
    <Dialog title="New API key" close={close}>
      <Field label="User" hint="The user that this key authenticates"><input {...text('user')} /></Field>
      <fieldset class="roles">
        <legend>Roles</legend>
        {roles.map(([role, may]) => <label key={role}><input type="checkbox" checked={given.includes(role)} onChange={(event) => give(event.currentTarget.checked ? [...given, role] : given.filter((one) => one !== role))} /> <strong>{role}</strong> <span class="muted">{may}</span></label>)}
        <small>Without a role, only ACLs grant access.</small>
      </fieldset>
      <div class="form">
        <Field label="Expires in (days)" hint="Leave empty for no expiry">
          <input type="number" min="0" step="any" {...text('days')} />
        </Field>
        <Field label="Tenant" hint="Leave empty for the default tenant"><input {...text('tenant')} /></Field>
        <Field label="Common name" hint="Use a client certificate instead of a secret"><input {...text('certificate')} /></Field>
      </div>
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name="Create key" isReady={values.user !== ''} act={() => call<Made>('v1/admin/keys', { method: 'POST', body })} done={done} />
      </div>
    </Dialog>
  );
}

function Rotate({ of: { id, user }, close, done }: { of: Key; close: () => void; done: (made: Made) => void }) {
  const [hours, setHours] = useState('24');
  return (
    <PlanDialog<Made>
      title={`Rotate the key of ${user}`}
      name="Rotate key"
      act={{ path: `v1/admin/keys/${part(id)}/rotate`, body: { overlapMs: Math.round(Number(hours) * hour) } }}
      close={close}
      done={done}
    >
      <Field label="Keep the old key valid for (hours)" hint="Time for applications to switch to the new key">
        <input type="number" min="0" step="any" value={hours} onInput={(event) => setHours(event.currentTarget.value)} />
      </Field>
    </PlanDialog>
  );
}

const Revoke = ({ of: { id, user }, close }: { of: Key; close: () => void }) => (
  <PlanDialog
    title={`Revoke the key of ${user}`}
    name="Revoke key"
    isDangerous
    act={{ path: `v1/admin/keys/${part(id)}`, method: 'DELETE' }}
    close={close}
  >
    <p>The key can no longer be used to authenticate, and its open connections are closed.</p>
  </PlanDialog>
);

const Secret = ({ of: { key, secret }, close }: { of: Made; close: () => void }) => (
  <Dialog title={`API key for ${key.user}`} close={close}>
    {secret === '' ? <p>
      This key has no secret. Client certificates with the common name <Said text={key.certificate} /> authenticate as this key.
    </p> : (
      <>
        <p>Copy the key now. It is not stored and cannot be shown again.</p>
        <p class="command below"><code>{secret}</code><Copy text={secret} label="Copy" /></p>
      </>
    )}
    <div class="actions"><button type="button" class="main" onClick={close}>Done</button></div>
  </Dialog>
);
