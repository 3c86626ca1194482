const maxTimerDelay = 2 ** 31 - 1;

/** Resolves to whether the work ended, with or without an error, within the time in ms. */
export async function within(time: number, work: Promise<unknown>): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<boolean>((resolve) => (timer = setTimeout(resolve, Math.max(0, Math.min(time, maxTimerDelay)), false)));
  const hasEnded = await Promise.race([work.then(() => true, () => true), timeout]);
  clearTimeout(timer);
  return hasEnded;
}

/** Waits for the work, but rejects with the signal's reason as soon as it is aborted. */
export function abortable<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort));
  });
}
