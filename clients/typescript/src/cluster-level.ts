import type { Connection, Service } from './connection';
import { GoQueueError } from './errors';
import { replaceHeader, uniqueHeader } from './messages';

/** A part of a request that an older broker would ignore, although it changes the result. */
interface Feature {
  name: string;
  level: keyof typeof versions;
}

interface WireMessage {
  headers?: { key: string }[];
  maxAttempts?: number;
  message?: WireMessage;
}

interface Request {
  result?: string;
  runId?: string;
  state?: string;
  type?: string;
  newestFirst?: boolean;
  selection?: { type?: string };
  settings?: { jobHistoryMs?: number; releaseSettled?: string };
  definition?: { merge?: boolean; settings?: { burst?: number; keyBurst?: number; jobQueue?: boolean; observer?: boolean } };
  message?: WireMessage;
  messages?: WireMessage[];
}

const versions = { 3: '0.2.0', 4: '0.3.0', 5: '0.4.0', 6: '0.5.0' };
const newest = 6;
const lookupInterval = 1000;
const repeatable = { isRepeatable: true };

/** Learns the cluster's format level when a request first needs it. A level never falls, so only an insufficient one is looked up again. */
export class ClusterLevel {
  readonly #connection: Pick<Connection, 'call'>;
  #level = 0;
  #lookup: Promise<void> | undefined;
  #lookedUpAt = -Infinity;

  constructor(connection: Pick<Connection, 'call'>) {
    this.#connection = connection;
  }

  /** Returns undefined if the cluster is known to support the request. Otherwise the promise rejects unless it does. */
  check(request: Request): Promise<void> | undefined {
    const feature = this.#level < newest ? featureOf(request) : undefined;
    return feature && feature.level > this.#level ? this.#require(feature) : undefined;
  }

  async #require({ name, level }: Feature): Promise<void> {
    if (performance.now() - this.#lookedUpAt >= lookupInterval) await (this.#lookup ??= this.#refresh().finally(() => (this.#lookup = undefined)));
    if (this.#level < level) throw new GoQueueError('INVALID_ARGUMENT', `${name} needs GoQueue ${versions[level]} or later; upgrade all brokers and finalize the upgrade`);
  }

  /** Release 0.3.0 and earlier report the level only to callers that may describe the cluster. */
  async #refresh(): Promise<void> {
    const ask = async (service: Service, method: string) => (await this.#connection.call<{ formatLevel: number }>(service, method, {}, repeatable)).formatLevel;
    const level = (await ask('GoQueue', 'GetMetadata')) || (await ask('Cluster', 'GetCluster').catch((error: unknown) => refusal(error) && this.#probeNode()));
    this.#level = Math.max(this.#level, level);
    this.#lookedUpAt = performance.now();
  }

  /** Infers the release of one node from the methods that it knows. An empty request names no resource, so it changes nothing. */
  async #probeNode(): Promise<number> {
    const has = (service: Service, method: string) =>
      this.#connection.call(service, method, {}, repeatable).then(() => true, (error: unknown) => !refusal(error).message.includes('no such method'));
    return (await has('GoQueue', 'PublishSequence')) ? 4 : (await has('Jobs', 'Count')) ? 3 : 0;
  }
}

/** Rethrows an error that says nothing about the broker. */
function refusal(error: unknown): GoQueueError {
  if (error instanceof GoQueueError && !error.isRetriable && error.code !== 'UNAUTHENTICATED') return error;
  throw error;
}

function featureOf(request: Request): Feature | undefined {
  const { result, runId, settings, definition, message, messages = message ? [message] : [] } = request;
  const hasHeader = (name: string) => messages.some((one) => (one.message ?? one).headers?.some(({ key }) => key === name));
  if (hasHeader(replaceHeader)) return { name: 'a job with replace', level: 6 };
  if ((request.state ? request : request.selection)?.type !== undefined) return { name: 'a filter by job type', level: 6 };
  if (request.state && request.newestFirst) return { name: 'the order newestFirst', level: 6 };
  if (settings?.releaseSettled?.match(/ALWAYS|NEVER/)) return { name: 'the setting releaseSettled', level: 6 };
  if (runId !== undefined) return { name: 'a run id', level: 5 };
  if (definition?.merge) return { name: 'a merged declaration', level: 5 };
  if (definition?.settings?.observer) return { name: 'an observer group', level: 5 };
  if (definition?.settings?.jobQueue) return { name: 'the setting jobQueue', level: 5 };
  if (result !== undefined) return { name: 'a job result', level: 4 };
  if (settings?.jobHistoryMs) return { name: 'a job queue or a job history', level: 4 };
  if (hasHeader(uniqueHeader)) return { name: 'a unique job', level: 4 };
  if (messages.some((one) => (one.message ?? one).maxAttempts)) return { name: 'a message with an attempt limit', level: 3 };
  return definition?.settings?.burst || definition?.settings?.keyBurst ? { name: 'a burst', level: 3 } : undefined;
}
