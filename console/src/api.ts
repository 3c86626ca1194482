/** Calls the node that served this page. Addresses are relative to the page, so it works below any path of a proxy. */

/** Why a call failed, as the node says it. */
export interface Problem {
  status: number;
  code: string;
  title: string;
  detail: string;
  traceId?: string;
  retriable: boolean;
}

export class Failure extends Error {
  constructor(readonly problem: Problem) {
    super(problem.detail);
  }
}

export interface CallOptions {
  method?: string;
  body?: unknown;
  signal?: AbortSignal;
  /** The request timeout, so that no page waits indefinitely. */
  timeoutMs?: number;
}

const credentialKey = 'goqueue-credential';
const defaultTimeoutMs = 15_000;
const refusedListeners = new Set<() => void>();

/** An API key or a token, kept until the tab is closed. */
export const credential = {
  get: () => sessionStorage.getItem(credentialKey),
  set: (value: string | null) => (value ? sessionStorage.setItem(credentialKey, value) : sessionStorage.removeItem(credentialKey)),
};

/** Told when the node asks who this is. */
export function onUnknownCaller(listener: () => void): () => void {
  refusedListeners.add(listener);
  return () => refusedListeners.delete(listener);
}

/** An address with a query; what is undefined or empty is left out. */
export function address(path: string, query: Record<string, string | number | boolean | undefined> = {}): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}`;
}

/** A name as a part of a path. */
export const part = encodeURIComponent;

export async function call<T>(path: string, options: CallOptions = {}): Promise<T> {
  const response = await send(path, options);
  return (response.status === 204 ? undefined : JSON.parse(await response.text(), exact as (name: string, value: unknown) => unknown)) as T;
}

/** Whole numbers that JavaScript would round stay the text that they were, where the browser tells it. */
export const exact = (_: string, value: unknown, from?: { source?: string }): unknown => (typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(from?.source ?? '') ? from?.source : value);

export async function send(path: string, options: CallOptions = {}): Promise<Response> {
  const method = options.method ?? 'GET';
  const giveUp = new AbortController();
  const timer = setTimeout(() => giveUp.abort(), options.timeoutMs ?? defaultTimeoutMs);
  options.signal?.addEventListener('abort', () => giveUp.abort(), { once: true });
  const headers: Record<string, string> = {};
  if (credential.get()) headers['authorization'] = `Bearer ${credential.get()}`;
  if (method !== 'GET') headers['content-type'] = 'application/json';
  try {
    const response = await fetch(path, { method, headers, signal: giveUp.signal, cache: 'no-store', body: options.body === undefined ? undefined : JSON.stringify(options.body) });
    if (response.ok) return response;
    if (response.status === 401) refusedListeners.forEach((listener) => listener());
    throw new Failure(await problemOf(response));
  } catch (mistake) {
    if (mistake instanceof Failure || options.signal?.aborted) throw mistake;
    throw new Failure({
      status: 0,
      code: 'NO_ANSWER',
      title: 'The node is not responding.',
      detail: giveUp.signal.aborted
        ? `No response within ${(options.timeoutMs ?? defaultTimeoutMs) / 1000} s.`
        : 'The connection failed. The node may be stopped or unreachable.',
      retriable: true,
    });
  } finally {
    clearTimeout(timer);
  }
}

/** Something between this page and the node may answer, too, and then it is no problem as the node writes it. */
async function problemOf(response: Response): Promise<Problem> {
  try {
    const problem = (await response.json()) as Problem;
    if (problem.detail && problem.code) return problem;
  } catch {
    // told below
  }
  return {
    status: response.status,
    code: `HTTP_${response.status}`,
    title: 'Unexpected response.',
    detail: `The response (status ${response.status}) did not come from the node. Check any proxy in front of it.`,
    retriable: response.status >= 500,
  };
}

/** Saves what is at an address as a file. A link alone would not say who is asking. */
export async function download(path: string, name: string): Promise<void> {
  save(await (await send(path, { timeoutMs: 120_000 })).blob(), name);
}

export function save(content: Blob, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
