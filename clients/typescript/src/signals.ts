/** SIGTERM must still end a process that has other work. The process gets this long, in ms, to exit by itself after its consumers have stopped. */
const exitTimeout = 5000;

const stops = new Set<() => void>();
let isTerminating = false;

function drain(): void {
  process.off('SIGTERM', drain);
  isTerminating = true;
  stops.forEach((stop) => stop());
}

/** An application that adds its own listener later takes over the signal. */
function yieldSignal(event: string | symbol, listener: unknown): void {
  if (event === 'SIGTERM' && listener !== drain) process.nextTick(() => process.off('SIGTERM', drain));
}

/** Makes SIGTERM stop a consumer unless the application handles that signal. Returns a function to call when the consumer has stopped. */
export function drainOnSigterm(stop: () => void): () => void {
  if (stops.size === 0 && process.listenerCount('SIGTERM') === 0) process.on('SIGTERM', drain).on('newListener', yieldSignal);
  stops.add(stop);
  return () => {
    stops.delete(stop);
    if (stops.size > 0) return;
    process.off('SIGTERM', drain).off('newListener', yieldSignal);
    if (isTerminating) setTimeout(() => process.kill(process.pid, 'SIGTERM'), exitTimeout).unref();
  };
}
