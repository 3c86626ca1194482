import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { several, visible, visibleLines } from '../format';
import { useLive } from '../live';
import type { Session } from '../model';
import { changed, go, link, type Route } from '../route';
import { changesBetween } from '../diff';
import { indentJson } from '../payload';
import { Empty, Facts, Loaded, Said, Search } from '../ui/basics';
import { PlanDialog } from '../ui/plan';
import { Table } from '../ui/table';
import { Compatibility, NewVersion, type Version } from './register';

const mostShown = 200;

export function SchemasScreen({ route, session }: { route: Route; session: Session }) {
  const mayChange = session.console === 'write';
  return route.path[1] ? <Subject name={route.path[1]} route={route} mayChange={mayChange} key={route.path[1]} /> : <Subjects route={route} mayChange={mayChange} />;
}

function Subjects({ route, mayChange }: { route: Route; mayChange: boolean }) {
  const [isNew, setNew] = useState(false);
  const search = route.query.get('search') ?? '';
  const live = useLive('subjects', (signal) => call<string[]>('schemas/subjects', { signal }));
  return (
    <>
      <div class="title">
        <h1 tabIndex={-1}>Schemas</h1>
        {mayChange && <button type="button" class="main" onClick={() => setNew(true)}>Register a schema</button>}
      </div>
      <div class="tools"><Search label="Find a subject by name" value={search} onSearch={(text) => go(changed(route, { search: text }))} /></div>
      <Loaded live={live}>
        {(all) => {
          const subjects = all.filter((subject) => subject.toLowerCase().includes(search.toLowerCase()));
          return subjects.length === 0 ? <Empty
            title={search ? `No subject name contains “${search}”.` : 'No schemas are registered yet.'}
            command={search ? undefined : 'goqueue schema register orders-value order.avsc'}
          /> : (
            <>
              <Table label="Subjects" rows={subjects.slice(0, mostShown)} rowKey={(subject) => subject} columns={[
                { name: 'Subject', cell: (subject) => <a href={link(['schemas', subject])}><Said text={subject} /></a>, class: 'name' },
                { name: 'Topic', cell: (subject) => (/-(key|value)$/.test(subject) ? <a href={link(['topics', subject.replace(/-(key|value)$/, '')])}>{visible(subject.replace(/-(key|value)$/, ''))}</a> : '–') },
              ]} />
              <p class="pages">{several(subjects.length, 'subject')}</p>
            </>
          );
        }}
      </Loaded>
      {isNew && <NewVersion close={() => setNew(false)} />}
    </>
  );
}

function Subject({ name, route, mayChange }: { name: string; route: Route; mayChange: boolean }) {
  const [open, setOpen] = useState<'new' | 'delete' | 'level'>();
  const path = `schemas/subjects/${part(name)}/versions`;
  const live = useLive(path, async (signal) => {
    const numbers = await call<number[]>(path, { signal });
    const shown = numbers.slice(-mostShown);
    const wanted = Number(route.query.get('version') ?? shown.at(-1));
    const before = Number(route.query.get('before') ?? shown.filter((number) => number < wanted).at(-1) ?? 0);
    const level = await call<{ compatibilityLevel?: string }>(`schemas/config/${part(name)}?defaultToGlobal=true`, { signal }).catch(() => undefined);
    return { shown, level: level?.compatibilityLevel, now: await call<Version>(`${path}/${wanted}`, { signal }), then: before > 0 ? await call<Version>(`${path}/${before}`, { signal }) : undefined };
  }, 0);
  const choose = (field: string, value: string) => { setOpen(undefined); go(changed(route, { [field]: value || undefined })); setTimeout(live.retry); };
  return (
    <>
      <p class="up"><a href={link(['schemas'])} data-back>Schemas</a></p>
      <h1 tabIndex={-1}>{visible(name)}</h1>
      <Loaded live={live}>
        {({ shown, level, now, then }) => (
          <>
            <Facts facts={[
              ['Schema type', now.schemaType ?? 'AVRO'],
              ['Schema ID', now.id],
              ['Versions', shown.length],
              ['Compatibility', level ?? 'unknown'],
            ]} />
            {mayChange && (
              <div class="actions left">
                <button type="button" onClick={() => setOpen('new')}>New version</button>
                <button type="button" onClick={() => setOpen('level')}>Change compatibility</button>
                <button type="button" class="danger" onClick={() => setOpen('delete')}>Delete version {now.version}</button>
              </div>
            )}
            {open === 'new' && <NewVersion subject={name} based={now} close={() => { setOpen(undefined); live.retry(); }} />}
            {open === 'level' && <Compatibility subject={name} now={level} close={() => { setOpen(undefined); live.retry(); }} />}
            {open === 'delete' && (
              <PlanDialog title={`Delete version ${now.version} of ${name}`} name={`Delete version ${now.version}`} isDangerous act={{ path: `${path}/${now.version}`, method: 'DELETE' }} close={() => setOpen(undefined)} done={() => (shown.length > 1 ? choose('version', '') : go(link(['schemas'])))}>
                <p class="muted">The version is soft-deleted and removed from the subject. Messages that use it can still be decoded.</p>
              </PlanDialog>
            )}
            <div class="tools">
              <label>Version <select value={String(now.version)} onChange={(event) => choose('version', event.currentTarget.value)}>{shown.map((number) => <option key={number}>{number}</option>)}</select></label>
              {shown.length > 1 && <label>compared with <select value={String(then?.version ?? '')} onChange={(event) => choose('before', event.currentTarget.value)}>{shown.filter((number) => number !== now.version).map((number) => <option key={number}>{number}</option>)}</select></label>}
            </div>
            <pre class="value diff" tabIndex={0}>
              {changesBetween(then ? linesOf(then.schema) : linesOf(now.schema), linesOf(now.schema)).map(([sign, line], i) => (sign === '+' ? <ins key={i}>+ {line}{'\n'}</ins> : sign === '-' ? <del key={i}>- {line}{'\n'}</del> : <span key={i}>{'  '}{line}{'\n'}</span>))}
            </pre>
          </>
        )}
      </Loaded>
    </>
  );
}

const linesOf = (schema: string): string[] => indentJson(schema)?.map((line) => line.map((token) => visible(token.text)).join('')) ?? visibleLines(schema).split('\n');
