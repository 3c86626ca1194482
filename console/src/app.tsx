import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { call, credential, onUnknownCaller } from './api';
import { visible, zone } from './format';
import { help, listen, places } from './keys';
import { useLive } from './live';
import type { Session } from './model';
import { link, type Route, useRoute } from './route';
import { AclsScreen } from './screens/acls';
import { AuditScreen } from './screens/audit';
import { BackupsScreen } from './screens/backups';
import { CapacityScreen } from './screens/capacity';
import { ClusterScreen } from './screens/cluster';
import { FindScreen } from './screens/find';
import { GroupScreen } from './screens/group';
import { GroupsScreen } from './screens/groups';
import { HealthScreen } from './screens/health';
import { JobQueuesScreen, JobScreen } from './screens/job-queues';
import { KeysScreen } from './screens/keys';
import { LettersScreen } from './screens/letters';
import { RunbookScreen } from './screens/runbook';
import { SchedulesScreen } from './screens/schedules';
import { SchemasScreen } from './screens/schemas';
import { TransactionsScreen } from './screens/transactions';
import { TopicScreen } from './screens/topic';
import { TopicsScreen } from './screens/topics';
import { SignIn } from './screens/sign-in';
import { change, useSettings } from './settings';
import { Empty, Icon, Loaded } from './ui/basics';
import { Dialog } from './ui/dialog';

export function App() {
  const [asks, setAsks] = useState(false);
  const [round, setRound] = useState(0);
  useLayoutEffect(() => onUnknownCaller(() => setAsks(true)), []);
  const session = useLive(`session ${round}`, (signal) => call<Session>('v1/session', { signal }), 0);
  const signedIn = () => {
    setAsks(false);
    setRound((count) => count + 1);
  };
  if (asks) return <SignIn done={signedIn} />;
  return session.data ? <Shell session={session.data} leave={() => { credential.set(null); signedIn(); }} /> : <main class="alone"><Loaded live={session}>{() => null}</Loaded></main>;
}

function Shell({ session, leave }: { session: Session; leave: () => void }) {
  const route = useRoute();
  const settings = useSettings();
  const [isOpen, setOpen] = useState(false);
  const [isHelping, setHelping] = useState(false);
  const main = useRef<HTMLElement>(null);
  const shown = Object.values(places).filter(([path]) => maySee(path, session));
  const place = route.path[0] ?? shown[0]?.[0] ?? 'topics';
  const where = route.path.slice(0, 2).join('/');
  // useEffect runs after the page is painted. It would miss the first keys, and take the focus from a field that is already in use.
  useLayoutEffect(() => listen(() => setHelping(true)), []);
  useLayoutEffect(() => {
    setOpen(false);
    const title = main.current?.querySelector('h1');
    document.title = `${title?.textContent ?? 'GoQueue'} · GoQueue`;
    if (document.activeElement !== document.body) title?.focus(); // a screen reader says where one is now
  }, [where]);
  return (
    <>
      <a class="skip" href="#main" onClick={(event) => { event.preventDefault(); main.current?.focus(); }}>Skip to content</a>
      <header class="bar">
        <button type="button" class="quiet menu" aria-expanded={isOpen} aria-controls="places" aria-label="Menu" onClick={() => setOpen(!isOpen)}><Icon of="menu" /></button>
        <a class="brand" href={link([])}><img src="./icon.svg" alt="" width="22" height="22" />GoQueue</a>
        <span class="node">{session.node}</span>
        {session.console === 'read' && <span class="badge" title="To allow changes, an administrator must set console.mode to write.">
          Read-only
        </span>}
        <span class="room" />
        <button type="button" class="quiet" aria-pressed={settings.isPaused} onClick={() => change({ isPaused: !settings.isPaused })}>{settings.isPaused ? 'Paused' : 'Live'}</button>
        <button
          type="button"
          class="quiet"
          title="Switch between local time and UTC"
          onClick={() => change({ clock: settings.clock === 'utc' ? 'local' : 'utc' })}
        >
          {zone()}
        </button>
        <select
          aria-label="Theme"
          value={settings.theme}
          onChange={(event) => change({ theme: event.currentTarget.value as typeof settings.theme })}
        >
          <option value="system">Theme: system</option>
          <option value="light">Theme: light</option>
          <option value="dark">Theme: dark</option>
        </select>
        {session.user && <button type="button" class="quiet" onClick={leave}>
          Sign out {visible(session.user)}{session.tenant && ` (${session.tenant})`}
        </button>}
      </header>
      <nav id="places" class={isOpen ? 'places open' : 'places'} aria-label="Console">
        {shown.map(([path, name]) => (
          <a href={link([path])} aria-current={place === path ? 'page' : undefined} key={path}><Icon of={path} />{name}</a>
        ))}
        <button type="button" class="quiet" onClick={() => setHelping(true)}>Keyboard shortcuts <kbd>?</kbd></button>
      </nav>
      <main id="main" ref={main} tabIndex={-1}>{screenOf(place, route, session)}</main>
      {isHelping && (
        <Dialog title="Keyboard shortcuts" close={() => setHelping(false)}>
          <dl class="keys">{help.map(([key, does]) => <div key={key}><dt><kbd>{key}</kbd></dt><dd>{does}</dd></div>)}</dl>
          <form method="dialog"><button class="main">Close</button></form>
        </Dialog>
      )}
    </>
  );
}

/** Only what this caller gets an answer to. */
const maySee = (place: string, session: Session): boolean => (place === 'audit' || place === 'backups' || place === 'keys' || place === 'acls' ? session.admin : place === 'health' || place === 'cluster' || place === 'capacity' ? session.cluster.includes('describe') : true);

function screenOf(place: string, route: Route, session: Session): ComponentChildren {
  switch (place) {
    case 'health':
      return <HealthScreen session={session} />;
    case 'find':
      return <FindScreen route={route} key={route.query.toString()} />;
    case 'groups':
      return route.path[1] ? <GroupScreen name={route.path[1]} route={route} session={session} key={route.path[1]} /> : <GroupsScreen route={route} session={session} />;
    case 'jobs':
      return route.path[1] ? <JobScreen group={route.path[1]} route={route} session={session} /> : <JobQueuesScreen route={route} />;
    case 'letters':
      return <LettersScreen route={route} session={session} />;
    case 'schedules':
      return <SchedulesScreen route={route} session={session} />;
    case 'transactions':
      return <TransactionsScreen session={session} />;
    case 'schemas':
      return <SchemasScreen route={route} session={session} />;
    case 'cluster':
      return <ClusterScreen route={route} session={session} />;
    case 'backups':
      return <BackupsScreen session={session} />;
    case 'capacity':
      return <CapacityScreen session={session} />;
    case 'keys':
      return <KeysScreen session={session} />;
    case 'acls':
      return <AclsScreen route={route} session={session} />;
    case 'audit':
      return <AuditScreen node={session.node} />;
    case 'runbook':
      return <RunbookScreen name={route.path[1] ?? ''} />;
    case 'topics':
      return route.path[1] ? <TopicScreen key={route.path[1]} name={route.path[1]} route={route} session={session} /> : <TopicsScreen route={route} session={session} />;
    default:
      return <>
        <h1 tabIndex={-1}>Page not found</h1>
        <Empty title="There is no page at this address."><p><a href={link(['health'])}>Go to the overview</a></p></Empty>
      </>;
  }
}
