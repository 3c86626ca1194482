import { go, link } from './route';

/** Letters behind g, and where they lead. */
export const places: Record<string, [string, string]> = {
  h: ['health', 'Overview'],
  f: ['find', 'Find a message'],
  t: ['topics', 'Topics'],
  q: ['groups', 'Consumer groups'],
  j: ['jobs', 'Jobs'],
  d: ['letters', 'Dead letters'],
  s: ['schedules', 'Schedules'],
  x: ['transactions', 'Transactions'],
  e: ['schemas', 'Schemas'],
  c: ['cluster', 'Cluster'],
  b: ['backups', 'Backups'],
  p: ['capacity', 'Capacity and tenants'],
  k: ['keys', 'API keys'],
  l: ['acls', 'ACLs'],
  a: ['audit', 'Audit log'],
};

/** What keys do, for the list behind ?. No key changes anything. */
export const help: [string, string][] = [
  ['/', 'Focus the search field'],
  ...Object.entries(places).map(([key, [, name]]): [string, string] => [`g ${key}`, name]),
  ['j, k', 'Next or previous row'],
  ['Enter', 'Open the selected row'],
  ['Esc', 'Back to the list'],
  ['?', 'Show keyboard shortcuts'],
];

/** Rows that can be gone to: those with a link or a button. */
const rows = () => [...document.querySelectorAll<HTMLElement>('[data-row] :is(a, button)')].filter((one) => one === one.closest('[data-row]')?.querySelector('a, button'));

export function listen(showHelp: () => void): () => void {
  let isAfterG = false;
  const pressed = (event: KeyboardEvent) => {
    const target = event.target as HTMLElement;
    if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]')) return;
    if (target.matches('input, textarea, select')) {
      if (event.key === 'Escape') target.blur();
      return;
    }
    const place = isAfterG ? places[event.key] : undefined;
    isAfterG = event.key === 'g';
    if (place) go(link([place[0]]));
    else if (event.key === '/') document.querySelector<HTMLElement>('main input')?.focus();
    else if (event.key === '?') showHelp();
    else if (event.key === 'j' || event.key === 'k') {
      const all = rows();
      const here = all.findIndex((one) => one.closest('[data-row]')?.contains(document.activeElement));
      const next = here < 0 ? 0 : here + (event.key === 'j' ? 1 : -1);
      all[Math.min(Math.max(next, 0), all.length - 1)]?.focus();
    } else if (event.key === 'Escape') document.querySelector<HTMLElement>('[data-back]')?.click();
    else return;
    event.preventDefault();
  };
  addEventListener('keydown', pressed);
  return () => removeEventListener('keydown', pressed);
}
