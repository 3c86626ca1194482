const descriptions: Record<string, string> = {
  rate: 'the rate limit',
  concurrency: 'the concurrency limit',
  keyRate: 'the key rate limit',
  keyConcurrency: 'the key concurrency limit',
  memory: 'the memory for retries and other unsettled messages',
  keyBacklog: 'the limit on throttled keys and messages',
  coordinator: 'the unavailable coordinator',
};

/** Describes a value of `throttledBy`. */
export const describeLimit = (limit: string): string => descriptions[limit] ?? limit;
