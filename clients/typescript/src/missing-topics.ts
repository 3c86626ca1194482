import type { Connection } from './connection';

/** How often a consumer looks for its missing topics, in ms. */
export const topicCheckInterval = 1000;

/** The named topics of a consumer that do not exist. The broker rejects a poll that names one, so the consumer polls the others. */
export class MissingTopics {
  readonly #connection: Connection;
  readonly #topics: string[];
  #missing: string[] = [];
  #checkedAt = 0;

  constructor(connection: Connection, topics: string[]) {
    this.#connection = connection;
    this.#topics = topics;
  }

  get hasAny(): boolean {
    return this.#missing.length > 0;
  }

  get isCheckDue(): boolean {
    return this.hasAny && performance.now() - this.#checkedAt >= topicCheckInterval;
  }

  /** The topics and patterns for the next poll. If none exists, the poll names all and fails. */
  get polled(): string[] {
    const existing = this.hasAny ? this.#topics.filter((topic) => !this.#missing.includes(topic)) : [];
    return existing.length > 0 ? existing : this.#topics;
  }

  /** Keeps the last result if the broker does not respond. */
  async check(signal: AbortSignal): Promise<void> {
    if (this.#topics.length < 2) return;
    const topics = this.#topics.filter((topic) => !topic.includes('*'));
    const response = await this.#connection
      .call<{ unknownTopics: string[]; deniedTopics: string[] }>('GoQueue', 'GetMetadata', { topics }, { isRepeatable: true, signal })
      .catch(() => undefined);
    if (response) this.#missing = response.unknownTopics.filter((topic) => !response.deniedTopics.includes(topic));
    this.#checkedAt = performance.now();
  }
}
