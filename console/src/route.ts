import { useLayoutEffect, useState } from 'preact/hooks';

/** Where one is: everything behind the # of the address, so that any path may stand before it. It holds every filter and selection: an address can be sent to somebody. */
export interface Route {
  path: string[];
  query: URLSearchParams;
}

export function read(hash: string): Route {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split('?', 2);
  return { path: path.split('/').filter(Boolean).map(decode), query: new URLSearchParams(query) };
}

export function link(path: readonly string[], query: Record<string, string | number | undefined> = {}): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  const search = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${search ? `?${search}` : ''}`;
}

/** The same place with other values in its query; undefined takes one away. */
export function changed(route: Route, changes: Record<string, string | number | undefined>): string {
  return link(route.path, { ...Object.fromEntries(route.query), ...changes });
}

export function go(target: string, replaces = false): void {
  if (replaces) location.replace(target);
  else location.hash = target;
}

export function useRoute(): Route {
  const [route, setRoute] = useState(() => read(location.hash));
  useLayoutEffect(() => {
    const follow = () => setRoute(read(location.hash));
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return route;
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // typed by hand
  }
}
