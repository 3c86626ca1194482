import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { Failure } from './api';
import { useSettings } from './settings';

/** What is known, from when, and why it is not newer. */
export interface Live<T> {
  data?: T;
  /** When the data came; milliseconds since 1970. */
  at?: number;
  failure?: Failure;
  retry: () => void;
}

const usualPause = 5000;

/**
 * Asks again and again while the page is seen: short requests instead of a connection that each tab would hold. After a failure what was known stays.
 * @param question What is asked; another question begins anew.
 */
export function useLive<T>(question: string, ask: (signal: AbortSignal) => Promise<T>, pause = usualPause): Live<T> {
  const { isPaused } = useSettings();
  const [state, setState] = useState<Omit<Live<T>, 'retry'> & { question: string }>({ question });
  const [round, setRound] = useState(0);
  const latest = useRef(ask);
  latest.current = ask;

  useEffect(() => {
    const leaving = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const next = async () => {
      clearTimeout(timer);
      try {
        const data = await latest.current(leaving.signal);
        if (leaving.signal.aborted) return;
        setState({ question, data, at: Date.now() });
      } catch (mistake) {
        if (leaving.signal.aborted) return;
        const failure = mistake instanceof Failure ? mistake : unexpected(mistake);
        setState((before) => (before.question === question ? { ...before, failure } : { question, failure }));
      }
      if (pause > 0 && !isPaused && !document.hidden) timer = setTimeout(next, pause);
    };
    const seen = () => {
      if (!document.hidden && pause > 0 && !isPaused) void next();
      else clearTimeout(timer);
    };
    void next();
    document.addEventListener('visibilitychange', seen);
    return () => {
      leaving.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', seen);
    };
  }, [question, pause, isPaused, round]);

  const retry = useCallback(() => setRound((count) => count + 1), []);
  return state.question === question ? { ...state, retry } : { retry };
}

function unexpected(mistake: unknown): Failure {
  return new Failure({ status: 0, code: 'CONSOLE', title: 'Unexpected console error.', detail: String(mistake), retriable: false });
}
