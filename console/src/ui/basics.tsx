import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Failure } from '../api';
import { duration, time, visible } from '../format';
import type { Live } from '../live';
import { settings } from '../settings';

const shapes: Record<string, string> = {
  health: 'M3 12h4l2-6 4 12 2-6h6',
  find: 'M10.5 17a6.5 6.5 0 1 0 0-13 6.5 6.5 0 0 0 0 13ZM15.5 15.5 21 21',
  topics: 'M4 6h16M4 12h16M4 18h10',
  groups: 'M8 11a3 3 0 1 0 0-6 3 3 0 0 0 0 6ZM2.5 19c.6-3 2.700-4.500 5.500-4.500s4.900 1.500 5.500 4.500M16 11a2.500 2.500 0 1 0 0-5M17 14.500c2.300.2 3.900 1.600 4.500 4',
  jobs: 'M4 7l2 2 3-4M13 7h7M4 17l2 2 3-4M13 17h7',
  letters: 'M4 6h16v12H4zM4 7l8 6 8-6',
  schedules: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18ZM12 7v5l3.500 2',
  transactions: 'M4 8h13M14 4.500 17.500 8 14 11.500M20 16H7M10 12.500 6.500 16l3.500 3.500',
  schemas: 'M8 4H6.500v6L4 12l2.500 2v6H8M16 4h1.500v6L20 12l-2.500 2v6H16',
  cluster: 'M4 4.500h16v6H4zM4 13.500h16v6H4zM7.500 7.500h.01M7.500 16.500h.01',
  backups: 'M3.5 5h17v4h-17zM5.5 9v10h13V9M10 13h4',
  capacity: 'M4 19h16M6.500 16v-5M12 16V5M17.500 16V8.500',
  keys: 'M8 15.500a4 4 0 1 0 0-8 4 4 0 0 0 0 8ZM12 11.500h9M18 11.500v4',
  acls: 'M12 3 5 6v6c0 4 3 7 7 9 4-2 7-5 7-9V6ZM9 12l2 2 4-4',
  audit: 'M7 3.500h10v17H7zM10 8h4M10 12h4M10 16h2',
  menu: 'M4 7h16M4 12h16M4 17h16',
  good: 'M5 12.500 10 17 19 7.500',
  bad: 'M12 7v6M12 16.500h.01M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18Z',
};

/** Decoration: what it means stands beside it in words. */
export const Icon = ({ of }: { of: string }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
    <path d={shapes[of] ?? ''} />
  </svg>
);

/** Text that a user wrote, kept apart from what stands around it. */
export const Said = ({ text, none = 'none' }: { text: string | null | undefined; none?: string }) =>
  text === null || text === undefined ? <span class="muted">{none}</span> : text === '' ? <span class="muted">empty</span> : <bdi class="said">{visible(text)}</bdi>;

export const Time = ({ at, hasMillis }: { at: number; hasMillis?: boolean }) => {
  const date = new Date(at);
  const utc = Number.isNaN(date.getTime()) ? String(at) : date.toISOString();
  return (
    <time dateTime={utc} title={settings().clock === 'utc' ? `${date}` : `${utc.replace('T', ' ').replace('Z', '')} UTC`}>
      {time(at, hasMillis)}
    </time>
  );
};

export type Mood = 'good' | 'warn' | 'bad' | 'calm';

/** A state in a word; the colour only helps. */
export const State = ({ mood, children }: { mood: Mood; children: ComponentChildren }) => <span class={`state ${mood}`}>{children}</span>;

export const Notice = ({ mood, title, children }: { mood: Mood; title: ComponentChildren; children?: ComponentChildren }) => (
  <div class={`notice ${mood}`} role={mood === 'bad' ? 'alert' : 'status'}>
    <strong>{title}</strong>
    {children && <div>{children}</div>}
  </div>
);

export const Empty = ({ title, command, children }: { title: string; command?: string; children?: ComponentChildren }) => (
  <div class="empty">
    <p class="empty-title">{title}</p>
    {children}
    {command && <Command text={command} />}
  </div>
);

export const Command = ({ text }: { text: string }) => (
  <p class="command">
    <code>{text}</code>
    <Copy text={text} label="Copy" />
  </p>
);

export const Copy = ({ text, label }: { text: string | (() => string); label: string }) => {
  const [said, say] = useState('');
  return (
    <button
      type="button"
      class="quiet"
      onClick={() => {
        void toClipboard(typeof text === 'string' ? text : text()).then((done) => {
          say(done ? 'Copied' : 'Copy failed');
          setTimeout(() => say(''), 2000);
        });
      }}
    >
      <span aria-live="polite">{said || label}</span>
    </button>
  );
};

async function toClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const area = document.createElement('textarea'); // browsers offer the clipboard only to pages that came encrypted or from this machine
    area.value = text;
    document.body.append(area);
    area.select();
    const done = document.execCommand('copy');
    area.remove();
    return done;
  }
}

export const FailureNotice = ({ failure, age, retry }: { failure: Failure; age?: number; retry?: () => void }) => {
  const { problem } = failure;
  return (
    <Notice mood="bad" title={age === undefined ? problem.title : `The data shown is ${duration(age)} old.`}>
      <p>{problem.status === 403 && 'Permission denied: '}{visible(problem.detail)}</p>
      <p class="small muted">
        {problem.code}
        {problem.traceId && <> · trace ID {problem.traceId}</>}
      </p>
      {retry && (
        <button type="button" onClick={retry}>
          Retry
        </button>
      )}
    </Notice>
  );
};

/** Shows what is known: old data stays, greyed, with its age, when there is no new one. */
export function Loaded<T>({ live, children }: { live: Live<T>; children: (data: T) => ComponentChildren }) {
  if (live.data === undefined) return live.failure ? <FailureNotice failure={live.failure} retry={live.retry} /> : <p class="loading">Loading…</p>;
  return (
    <>
      {live.failure && <FailureNotice failure={live.failure} age={Date.now() - (live.at ?? 0)} retry={live.retry} />}
      <div class={live.failure ? 'stale' : undefined}>{children(live.data)}</div>
    </>
  );
}

export const Field = ({ label, hint, children }: { label: string; hint?: string; children: ComponentChildren }) => (
  <label class="field">
    <span>{label}</span>
    {children}
    {hint && <small>{hint}</small>}
  </label>
);

/** A field that tells its text when one has finished typing. */
export const Search = ({ label, value, onSearch, ...rest }: { label: string; value: string; onSearch: (text: string) => void; class?: string; inputMode?: 'numeric' }) => {
  // Without the draft, a live refresh of the page would erase the typed text.
  const [draft, setDraft] = useState(value);
  useLayoutEffect(() => setDraft(value), [value]);
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={draft}
      spellcheck={false}
      autocomplete="off"
      onInput={(event) => setDraft(event.currentTarget.value)}
      onChange={(event) => onSearch(event.currentTarget.value)}
      {...rest}
    />
  );
};

export const Tabs = ({ label, items }: { label: string; items: { name: string; href: string; isHere: boolean }[] }) => (
  <nav class="tabs" aria-label={label}>
    {items.map((item) => (
      <a href={item.href} aria-current={item.isHere ? 'page' : undefined} key={item.name}>
        {item.name}
      </a>
    ))}
  </nav>
);

export const Facts = ({ facts }: { facts: [string, ComponentChildren][] }) => (
  <dl class="facts">
    {facts.map(([name, value]) => (
      <div key={name}>
        <dt>{name}</dt>
        <dd>{value}</dd>
      </div>
    ))}
  </dl>
);
