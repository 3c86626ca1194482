import { useState } from 'preact/hooks';
import { call } from '../api';
import { several } from '../format';
import { useLive } from '../live';
import type { Proto, Session } from '../model';
import { changed, go, type Route } from '../route';
import { Empty, Loaded, Notice, Said, Search, State } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { listOf, useForm } from '../ui/form';
import { PlanDialog } from '../ui/plan';
import { type Column, Table } from '../ui/table';

type Acl = Proto<'AccessRule'>;
type Decision = Proto<'TestRulesResponse'>;

const path = 'v1/admin/acls';
const actions = ['describe', 'publish', 'consume', 'create', 'alter', 'delete'];
const resources = ['topic', 'group', 'transaction', 'schema', 'cluster'];
const maxRows = 200;

const columns: Column<Acl>[] = [
  { name: 'ID', cell: (acl) => acl.id, isExtra: true },
  {
    name: 'Principal',
    cell: ({ user, role, host }) => <>
      {user ?? role ? <>{user ? 'User' : 'Role'} <Said text={user ?? role} /></> : 'All users'}
      {host && <> from <Said text={host} /></>}
    </>,
  },
  { name: 'Permission', cell: (acl) => (acl.deny ? <State mood="bad">deny</State> : <State mood="good">allow</State>) },
  {
    name: 'Operations',
    cell: ({ grantedRole, kafkaOperation, actions }) =>
      grantedRole ? <>role <Said text={grantedRole} /></> : kafkaOperation ? `${kafkaOperation} (Kafka)` : actions.join(', '),
  },
  { name: 'Resource', cell: (acl) => <>{acl.resource} {acl.name && <Said text={acl.name} />}{acl.literal && ' (literal)'}</> },
];

/** A search for a resource name also finds the wildcard ACLs that cover it. */
const matches = (acl: Acl, search: string) =>
  [acl.user, acl.role, acl.grantedRole, acl.name].some((text) => text?.toLowerCase().includes(search.toLowerCase()))
  || (!acl.literal && acl.name.endsWith('*') && search.startsWith(acl.name.slice(0, -1)));

export function AclsScreen({ route, session }: { route: Route; session: Session }) {
  const live = useLive(path, (signal) => call<Proto<'ListRulesResponse'>>(path, { signal }));
  const [dialog, setDialog] = useState<'new' | 'test' | Acl>();
  const search = route.query.get('search') ?? '';
  const mayChange = session.console === 'write';
  const close = () => {
    setDialog(undefined);
    live.retry();
  };
  const deletion: Column<Acl> = {
    name: 'Action',
    cell: (acl) => <button type="button" class="danger" onClick={() => setDialog(acl)}>Delete</button>,
  };
  return (
    <>
      <div class="title">
        <h1 tabIndex={-1}>ACLs</h1>
        {mayChange && <button type="button" class="main" onClick={() => setDialog('new')}>New ACL</button>}
      </div>
      {!session.authentication && (
        <Notice mood="warn" title="Authentication is disabled.">Set <code>auth.enabled</code> to restrict access by user or role.</Notice>
      )}
      <div class="tools">
        <Search label="Find by user, role or resource" value={search} onSearch={(text) => go(changed(route, { search: text.trim() }))} />
        <button type="button" onClick={() => setDialog('test')}>Test access</button>
      </div>
      <Loaded live={live}>
        {({ rules }) => {
          const found = rules.filter((acl) => matches(acl, search));
          const rows = found.slice(0, maxRows);
          return rules.length === 0
            ? <Empty title="There are no ACLs." command="goqueue acl add --user billing --allow consume --topic orders --group billing" />
            : (
              <>
                <Table label="ACLs" rows={rows} rowKey={(acl) => String(acl.id)} columns={mayChange ? [...columns, deletion] : columns} />
                <p class="pages">{rows.length} of {several(rules.length, 'ACL')}. Deny overrides allow. Admins are exempt.</p>
              </>
            );
        }}
      </Loaded>
      {dialog === 'new' && <NewAcl close={close} />}
      {dialog === 'test' && <TestAccess close={close} />}
      {typeof dialog === 'object' && (
        <PlanDialog
          title="Delete ACL"
          name="Delete ACL"
          isDangerous
          act={{ path: `${path}/${dialog.id}`, method: 'DELETE' }}
          close={close}
        />
      )}
    </>
  );
}

function NewAcl({ close }: { close: () => void }) {
  const { values, input, select } = useForm({ kind: 'user', principal: '', permission: 'allow', resource: 'topic', name: '' });
  const [chosen, setChosen] = useState<string[]>([]);
  const [isPreview, setPreview] = useState(false);
  const hasPrincipal = values.kind !== 'all users';
  const hasName = values.resource !== 'cluster';
  const acl = {
    ...(hasPrincipal && { [values.kind]: values.principal.trim() }),
    deny: values.permission === 'deny',
    actions: chosen,
    resource: values.resource,
    name: hasName ? values.name.trim() : '*',
  };
  if (isPreview) {
    const act = { path, body: { rules: [acl] } };
    return <PlanDialog title="New ACL" name="Create ACL" act={act} close={() => setPreview(false)} done={close} />;
  }
  const isComplete = chosen.length > 0 && acl.name !== '' && (!hasPrincipal || values.principal.trim() !== '');
  const toggle = (action: string) => setChosen(chosen.includes(action) ? chosen.filter((one) => one !== action) : [...chosen, action]);
  return (
    <Dialog title="New ACL" close={close}>
      <div class="form">
        {select('kind', 'Applies to', ['user', 'role', 'all users'])}
        {hasPrincipal && input('principal', values.kind === 'user' ? 'User name' : 'Role name')}
        {select('resource', 'Resource type', [...resources, 'any'])}
        {hasName && input('name', 'Resource name', 'A trailing * matches any suffix')}
        {select('permission', 'Permission', ['allow', 'deny'])}
      </div>
      <fieldset class="roles">
        <legend>Operations</legend>
        {[...actions, 'all'].map((action) => (
          <label key={action}><input type="checkbox" checked={chosen.includes(action)} onChange={() => toggle(action)} /> {action}</label>
        ))}
      </fieldset>
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <button type="button" class="main" disabled={!isComplete} onClick={() => setPreview(true)}>Preview changes</button>
      </div>
    </Dialog>
  );
}

function TestAccess({ close }: { close: () => void }) {
  const { values, input, select } = useForm({ user: '', roles: '', tenant: '', action: 'consume', resource: 'topic', name: '' });
  const [result, setResult] = useState<Decision & { tested: typeof values }>();
  const test = async () => {
    const [user, name, tenant] = [values.user.trim(), values.name.trim(), values.tenant.trim() || undefined];
    const body = { ...values, user, name, tenant, roles: listOf(values.roles) };
    setResult({ ...(await call<Decision>(`${path}/test`, { method: 'POST', body })), tested: values });
  };
  return (
    <Dialog title="Test access" close={close}>
      <div class="form">
        {input('user', 'User name')}
        {select('action', 'Operation', actions)}
        {select('resource', 'Resource type', resources)}
        {input('name', 'Resource name')}
        {input('roles', 'Roles of the credential', 'Separated by commas')}
        {input('tenant', 'Tenant', 'Leave empty for the default tenant')}
      </div>
      {result?.tested === values && (
        <Notice mood={result.allowed ? 'good' : 'warn'} title={result.allowed ? 'Allowed' : 'Denied'}><Said text={result.reason} /></Notice>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Close</button>
        <Act name="Test" isReady={values.user.trim() !== ''} act={test} />
      </div>
    </Dialog>
  );
}
