/** Answers of the node, as far as the console reads them. */

export interface Session {
  node: string;
  version: string;
  authentication: boolean;
  user?: string;
  tenant?: string;
  admin: boolean;
  roles: string[];
  cluster: string[];
  console: 'read' | 'write' | 'off';
}

export interface ClusterInfo {
  clusterId: string | null;
  node: string;
  controller: string | null;
  brokers: number;
  topics: number;
  partitions: number;
}

export interface Health {
  healthy: boolean;
  hasController: boolean;
  fencedBrokers: string[];
  offlinePartitions: number;
  underMinInSyncPartitions: number;
  underReplicatedPartitions: number;
  reassigningPartitions: number;
  problems: string[];
  noControllerSinceMs: number | null;
  fencedBrokersSinceMs: number | null;
  offlineSinceMs: number | null;
  underMinInSyncSinceMs: number | null;
  underReplicatedSinceMs: number | null;
}

export interface Broker {
  node: string;
  state: 'online' | 'fenced' | 'stopping';
  draining: boolean;
  controller: boolean;
  quorumRole: string | null;
  replicas: number;
  leaders: number;
  rack: string | null;
  httpEndpoint: string;
  version: string | null;
  diskFreeBytes: number | null;
  diskBytes: number | null;
}

export interface PartitionStatus {
  topic: string;
  partition: number;
  leader: string | null;
  replicas: string[];
  inSync: string[];
  minInSync: number;
  underReplicated: boolean;
  underMinInSync: boolean;
}

export interface Partitions {
  partitions: PartitionStatus[];
  nextPageToken: string;
  total: number;
}

export interface TopicStats {
  name: string;
  id: string;
  createdMs: number;
  partitions: number;
  replicationFactor: number;
  cleanupPolicy: string;
  retentionMs: number;
  offline: number;
  underMinInSync: number;
  underReplicated: number;
  messages: number | null;
  sizeBytes: number | null;
  oldestMs: number | null;
  /** In the order "busy". */
  lastHourMessages?: number;
  /** In the order "idle"; absent when nothing is kept. */
  lastUsedMs?: number;
}

export interface TopicPage {
  topics: TopicStats[];
  nextPageToken?: string;
  total: number;
  unmeasured: number;
}

export interface DeletedTopic {
  name: string;
  id: string;
  partitions: number;
  deletedMs: number;
  keptUntilMs: number;
}

export interface Topic {
  name: string;
  id: string;
  version: number;
  createdMs: number;
  settings: Record<string, string | number | boolean>;
  /** What a topic gets that is created now. */
  defaults?: Topic['settings'];
  partitions: { partition: number; leader: string | null; replicas: string[]; inSync: string[]; eligibleLeaders: string[]; leaderEpoch: number }[];
}

export type HeaderValue = string | null | { $base64: string };

export interface Message {
  partition: number;
  offset: number;
  timestamp: number;
  key?: string | null;
  keyBase64?: string;
  value?: string | null;
  valueBase64?: string;
  valueSize: number;
  truncated: boolean;
  headers: Record<string, HeaderValue | HeaderValue[]>;
  priority: string;
}

export interface Browsed {
  messages: Message[];
  searched: number;
  left: number;
  cursor: string | null;
  unread: { partition: number; detail: string }[];
}

export interface GroupSummary {
  group: string;
  type: 'exclusive' | 'shared';
  state: 'empty' | 'stable' | 'rebalancing' | 'paused';
  memberCount: number;
}

export interface GroupPartition {
  topic: string;
  partition: number;
  member: string | null;
  committed: number | null;
  end: number;
  lag: number;
  lagSeconds: number;
  inFlight: number;
  error: string | null;
}

export interface Group {
  group: string;
  type: 'exclusive' | 'shared';
  state: GroupSummary['state'];
  order: string;
  coordinator: string | null;
  lastRebalance: string | null;
  lastRebalanceMs: number | null;
  members: { member: string; instanceId: string | null; clientHost: string; client: string | null; topics: string[]; assignment: { topic: string; partition: number }[] }[];
  partitions: GroupPartition[];
}

export interface Lease {
  topic: string;
  partition: number;
  offset: number;
  messages: number;
  consumer: string;
  attempt: number;
  msLeft?: number;
  receipt?: string;
}

export interface PositionChange {
  partition: number;
  from: number | null;
  to: number;
}

export interface LetterReason {
  reason: string;
  group: string;
  source?: string;
  letters: number;
  firstMs: number;
  lastMs: number;
  example: { partition: number; offset: number };
}

export interface LetterReasons {
  topic: string;
  reasons: LetterReason[];
  ends: number[];
  left: number;
}

export interface Redrive {
  id: number;
  topic: string;
  state: 'planned' | 'running' | 'paused' | 'done' | 'cancelled' | 'failed';
  letters: number;
  targets: { topic: string; letters: number }[];
  sent: number;
  left: number;
  tooOften: number;
  unread: number;
  rate: number | null;
  choice: string;
  error: string | null;
  user: string;
  changedMs: number;
  discard: boolean;
}

export interface MessageInGroup {
  group: string;
  state: 'waiting' | 'in-work' | 'retrying' | 'done' | 'unknown';
  paused: boolean;
  consumer?: string;
  attempt?: number;
  leaseMsLeft?: number;
  retryAt?: number;
  skippedAt?: number;
  skippedBy?: string;
  detail?: string;
}

export interface MessageState {
  state: 'readable' | 'scheduled' | 'expired' | 'removed' | 'beyond' | 'undecided' | 'aborted' | 'missing';
  logStartOffset: number;
  highWatermark: number;
  deliverAt?: number;
  expiredAt?: number;
  groups: MessageInGroup[];
}

export interface TraceEvent {
  timeMs: number;
  step: string;
  node: string | null;
  topic: string;
  partition: number;
  offset: number;
  group: string | null;
  consumer: string | null;
  attempt: number | null;
  reason: string | null;
  untilMs: number | null;
}

export interface Trace {
  traceId: string;
  topic: string;
  partition: number;
  offset: number;
  status: string;
  startedMs: number;
  durationMs: number;
  key: string | null;
  events: TraceEvent[];
}

export interface Traces {
  messages: Trace[];
  silentNodes: string[];
}

export interface Tenant {
  name: string;
  topicCount: number;
  partitionCount: number;
  groupCount: number;
  keyCount: number;
}

export interface QuotaUse {
  publishedBytesPerSecond?: number | null;
  readBytesPerSecond?: number | null;
  requestsPerSecond?: number | null;
  connections?: number | null;
  topics?: number | null;
  partitions?: number | null;
  storedBytes?: number | null;
  openTransactions?: number | null;
  delayedMessages?: number | null;
}

/** Whose it is says one of the first three. */
export interface Quota {
  tenant?: string | null;
  user?: string | null;
  client?: string | null;
  publishBytesPerSecond?: number | null;
  readBytesPerSecond?: number | null;
  requestsPerSecond?: number | null;
  maxConnections?: number | null;
  maxTopics?: number | null;
  maxPartitions?: number | null;
  maxStoredBytes?: number | null;
  maxOpenTransactions?: number | null;
  maxDelayedMessages?: number | null;
  used?: QuotaUse | null;
}

export interface Rates {
  node: string;
  diskFreeBytes: number;
  diskBytes: number;
  endMs: number;
  stepMs: number;
  series: Record<string, number[]>;
}
