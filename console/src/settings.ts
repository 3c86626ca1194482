import { useLayoutEffect, useState } from 'preact/hooks';

/** What one chose for all screens, kept in this browser. */
export interface Settings {
  clock: 'local' | 'utc';
  theme: 'system' | 'light' | 'dark';
  isPaused: boolean;
}

const key = 'goqueue-settings';
const listeners = new Set<() => void>();
let current: Settings = { clock: 'local', theme: 'system', isPaused: false, ...stored() };

export const settings = (): Settings => current;

export function change(changes: Partial<Settings>): void {
  current = { ...current, ...changes };
  try {
    localStorage.setItem(key, JSON.stringify({ clock: current.clock, theme: current.theme }));
  } catch {
    // a browser that keeps nothing forgets it with the page
  }
  applyTheme();
  listeners.forEach((listener) => listener());
}

export function useSettings(): Settings {
  const [, render] = useState(0);
  useLayoutEffect(() => {
    const listener = () => render((count) => count + 1);
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }, []);
  return current;
}

export function applyTheme(): void {
  if (current.theme === 'system') document.documentElement.removeAttribute('data-theme');
  else document.documentElement.dataset['theme'] = current.theme;
}

function stored(): Partial<Settings> {
  try {
    return JSON.parse(localStorage.getItem(key) ?? '{}') as Partial<Settings>;
  } catch {
    return {};
  }
}
