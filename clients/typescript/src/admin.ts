import type { Connection } from './connection';
import { ignoring } from './errors';
import { findGroup, groupDefinition, settingChanges, type GroupDeclaration, type WireGroup } from './groups';

export interface TopicSettings {
  /** How long messages are retained, in ms. -1 means no limit. */
  retentionMs?: number;
  /** Whether retention keeps the messages that a group has not processed yet. */
  keepUnsettled?: boolean;
  /** When the settled messages behind a pending one are freed. `when-full` means before a size limit or a quota rejects publishes. */
  releaseSettled?: 'when-full' | 'always' | 'never';
  /** How long the id, outcome and result of an ended job are kept, in ms. 0 means no job history. */
  jobHistoryMs?: number;
  /** Uploads the topic to the object store and evicts it from local disks. Cannot be turned off again. */
  tiered?: boolean;
  /** How long a tiered topic keeps uploaded segments on local disks, in ms. -1 means no limit. */
  localRetentionMs?: number;
  /** The local size per partition above which a tiered topic evicts uploaded segments. -1 means no limit. */
  localRetentionBytes?: number;
  replicationFactor?: number;
  minInSyncReplicas?: number;
  /** `compact` keeps the newest message of each key. */
  cleanupPolicy?: 'delete' | 'compact' | 'compact-delete' | 'none';
  /** How long a tombstone is kept after compaction first processes it, in ms. -1 means no limit. */
  deleteRetentionMs?: number;
  /** Minimum age of a message before compaction processes it, in ms. -1 means no limit. */
  minCompactionLagMs?: number;
  /** Age of an uncompacted message that triggers compaction at any dirty ratio, in ms. -1 means no limit. */
  maxCompactionLagMs?: number;
  /** Uncompacted fraction of the closed segments that triggers compaction, 0 to 1. */
  minCleanableDirtyRatio?: number;
  /** The number of failed deliveries to a group before a message is dead-lettered. */
  maxAttempts?: number;
  /** The redelivery delay after a message's first failure, in ms. */
  retryBackoffMs?: number;
  /** Whether messages that finally fail are moved to the dead-letter topic `NAME.dlq`. */
  deadLetter?: boolean;
  /** How long message ids are remembered to detect duplicates. */
  deduplicationWindowMs?: number;
  /** `warn` marks messages that do not match their schema, and `enforce` rejects them. */
  schemaValidation?: 'off' | 'warn' | 'enforce';
  /** The subject under which the schema of a validated message must be registered. `topic-name` means `TOPIC-value`. */
  schemaSubject?: 'any' | 'topic-name' | 'record-name' | 'topic-record-name' | `subject:${string}`;
}

export interface Topic {
  name: string;
  partitions: number;
  /** Incremented by every change. */
  version: bigint;
}

export interface GroupPartition {
  topic: string;
  partition: number;
  /** The committed offset: all earlier messages are processed. Undefined if the group has not read this partition. */
  committed: bigint | undefined;
  end: bigint;
  /** The number of unprocessed messages. */
  lag: bigint;
  /** The age of the oldest unprocessed message. */
  lagSeconds: number;
  inFlight: number;
  /** Whether the lag is an upper bound, because the filter has not been evaluated for the whole backlog yet. */
  lagIsEstimate?: boolean;
  /** The limit that holds messages back, such as `rate` or `keyConcurrency`. */
  throttledBy?: string;
  /** Why the partition is unavailable. Its other fields are then empty. */
  error?: string;
}

interface WireTopic {
  name: string;
  partitions: unknown[];
  version: string;
}

interface WirePartition extends Omit<GroupPartition, 'committed' | 'end' | 'lag'> {
  committed?: string;
  end: string;
  lag: string;
}

const topicOf = (topic: WireTopic): Topic => ({ name: topic.name, partitions: topic.partitions.length, version: BigInt(topic.version) });

/** Manages topics and groups. The CLI and the REST API offer more operations. */
export class Admin {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Creates a topic. Fails with TOPIC_ALREADY_EXISTS if the topic exists. */
  async createTopic(name: string, options: TopicSettings & { partitions?: number } = {}): Promise<Topic> {
    const { partitions = 0, cleanupPolicy, schemaValidation, releaseSettled, ...plain } = options;
    const settings = {
      ...plain,
      ...(cleanupPolicy ? { cleanupPolicy: `CLEANUP_POLICY_${cleanupPolicy.toUpperCase().replace('-', '_')}` } : {}),
      ...(releaseSettled ? { releaseSettled: `RELEASE_SETTLED_${releaseSettled.toUpperCase().replace('-', '_')}` } : {}),
      ...(schemaValidation ? { schemaValidation: `SCHEMA_VALIDATION_${schemaValidation.toUpperCase()}` } : {}),
    };
    const request = { name, partitions, settings };
    return topicOf((await this.#connection.call<{ topic: WireTopic }>('GoQueue', 'CreateTopic', request, { isRepeatable: false })).topic);
  }

  /** Creates a topic, or returns the existing topic unchanged, which needs no create permission. */
  async createTopicIfNotExists(name: string, options: TopicSettings & { partitions?: number } = {}): Promise<Topic> {
    const existing = await ignoring('UNKNOWN_TOPIC', this.getTopic(name));
    return existing ?? (await ignoring('TOPIC_ALREADY_EXISTS', this.createTopic(name, options))) ?? this.getTopic(name);
  }

  async getTopic(name: string): Promise<Topic> {
    return topicOf((await this.#connection.call<{ topic: WireTopic }>('GoQueue', 'GetTopic', { name }, { isRepeatable: true })).topic);
  }

  /** @internal Returns the partition numbers. The offline partitions come last. */
  async listPartitions(name: string): Promise<number[]> {
    type Partitions = { partitions: { index: number; leader: string }[] };
    const { topic } = await this.#connection.call<{ topic: Partitions }>('GoQueue', 'GetTopic', { name }, { isRepeatable: true });
    return topic.partitions.sort((one, other) => Number(!one.leader) - Number(!other.leader)).map((one) => one.index);
  }

  async listTopics(): Promise<Topic[]> {
    return (await this.#connection.call<{ topics: WireTopic[] }>('GoQueue', 'ListTopics', {}, { isRepeatable: true })).topics.map(topicOf);
  }

  async deleteTopic(name: string): Promise<void> {
    await this.#connection.call('GoQueue', 'DeleteTopic', { name }, { isRepeatable: false });
  }

  /** Creates a shared group, or replaces or merges its settings. An application can call this at startup. */
  async declareGroup(group: string, declaration: GroupDeclaration): Promise<void> {
    const request = { definition: groupDefinition(group, declaration) };
    const before = (await findGroup(this.#connection, group))?.settings;
    const { definition } = await this.#connection.call<{ definition: WireGroup }>('Groups', 'Declare', request, { isRepeatable: true });
    const changes = settingChanges(before, definition.settings);
    if (changes) this.#connection[before ? 'warn' : 'info'](`the declaration changed group ${group}. ${changes}`);
  }

  async listGroups(): Promise<string[]> {
    return (await this.#connection.call<{ groups: { group: string }[] }>('Groups', 'List', {}, { isRepeatable: true })).groups.map((one) => one.group);
  }

  /** Returns a group's committed offset and lag in each partition. */
  async describeGroup(group: string): Promise<GroupPartition[]> {
    const { partitions } = await this.#connection.call<{ partitions: WirePartition[] }>('Groups', 'Describe', { group }, { isRepeatable: true });
    return partitions.map(({ topic, partition, committed, end, lag, lagSeconds, inFlight, lagIsEstimate, throttledBy, error }) => ({
      topic, partition, committed: committed === undefined ? undefined : BigInt(committed), end: BigInt(end), lag: BigInt(lag), lagSeconds, inFlight,
      ...(lagIsEstimate ? { lagIsEstimate } : {}),
      ...(throttledBy ? { throttledBy } : {}),
      ...(error ? { error } : {}),
    }));
  }

  /** Stops the deliveries to a group. Leased messages can still be settled. */
  async pauseGroup(group: string): Promise<void> {
    await this.#connection.call('Groups', 'Pause', { group }, { isRepeatable: true });
  }

  async resumeGroup(group: string): Promise<void> {
    await this.#connection.call('Groups', 'Pause', { group, resume: true }, { isRepeatable: true });
  }

  /** Deletes a group with its committed offsets. */
  async deleteGroup(group: string): Promise<void> {
    await this.#connection.call('Groups', 'Delete', { group }, { isRepeatable: false });
  }

  /** Cancels a delayed message. Once the promise resolves, the message is never delivered. Fails with ALREADY_DELIVERED if it has been delivered. */
  async cancelDelayed(topic: string, message: { partition: number; offset: bigint } | { scheduleKey: string }): Promise<void> {
    const place = 'scheduleKey' in message ? message : { partition: message.partition, offset: message.offset.toString() };
    await this.#connection.call('Delayed', 'Cancel', { topic, ...place }, { isRepeatable: false });
  }
}
