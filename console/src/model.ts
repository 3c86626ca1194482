/**
 * The response types of the REST API. `npm run check` generates their source from tests/contracts/openapi.json.
 * The import is erased at build time, so the build needs neither the generator nor that file.
 */
import type { components } from '../dist-types/openapi';

type Schemas = components['schemas'];

type Populated<T> = T extends object ? { [K in keyof T]-?: Populated<T[K]> } : Exclude<T, 'unspecified'>;

/** A protobuf message as JSON. The server writes every field, with null for an unset optional field, and sets every enum. */
export type Proto<Name extends keyof Schemas> = Populated<Schemas[Name]>;

/** The description allows numbers as strings, and null for optional fields. The server writes numbers, and omits such fields. */
type AsWritten<T> = number extends T
  ? Exclude<T, string>
  : T extends object
    ? { [K in keyof T]: AsWritten<undefined extends T[K] ? Exclude<T[K], null> : T[K]> }
    : T;

/** A response that is not a protobuf message. */
export type Json<Name extends keyof Schemas> = AsWritten<Schemas[Name]>;

/** Replaces the types of fields that the description states imprecisely. The fields must exist in the description. */
export type Refine<T, Fields extends { [K in keyof Fields]: K extends keyof T ? unknown : never }> = Omit<T, keyof Fields> & Fields;

export type Session = Refine<Json<'SessionAnswer'>, { console: 'read' | 'write' | 'off' }>;
export type ClusterInfo = Proto<'GetClusterResponse'>;
export type Health = Proto<'GetClusterHealthResponse'>;
export type Broker = Proto<'Broker'>;
export type PartitionStatus = Proto<'PartitionStatus'>;
export type Partitions = Proto<'ListPartitionsResponse'>;
export type Rates = Json<'RatesAnswer'>;

export type TopicStats = Refine<Json<'TopicStatsAnswer'>['topics'][number], Record<'messages' | 'sizeBytes' | 'oldestMs', number | null>>;
export type TopicPage = Refine<Json<'TopicStatsAnswer'>, { topics: TopicStats[]; unmeasured: number }>;
export type DeletedTopic = Proto<'DeletedTopic'>;

/** The console shows and edits whichever settings the server returns. */
type TopicSettings = Record<string, string | number | boolean>;
export type Topic = Refine<Json<'TopicAnswer'>, { settings: TopicSettings; defaults?: TopicSettings }>;

export type HeaderValue = string | null | { $base64: string };
export type Message = Refine<
  Json<'BrowseAnswer'>['messages'][number],
  { key?: string | null; value?: string | null; headers: Record<string, HeaderValue | HeaderValue[]> }
>;
export type Browsed = Refine<Json<'BrowseAnswer'>, { messages: Message[] }>;
export type MessageInGroup = Refine<
  Json<'MessageStateAnswer'>['groups'][number],
  { state: 'waiting' | 'in-work' | 'retrying' | 'delayed' | 'done' | 'skipped' | 'unknown' }
>;
export type MessageState = Refine<
  Json<'MessageStateAnswer'>,
  { state: 'readable' | 'scheduled' | 'expired' | 'removed' | 'beyond' | 'undecided' | 'aborted' | 'missing'; groups: MessageInGroup[] }
>;

export type GroupSummary = Proto<'GroupSummary'>;
export type GroupPartition = Proto<'GroupPartition'>;
export type Group = Proto<'GroupsDescribeResponse'>;
export type Lease = Json<'LeasesAnswer'>['leases'][number];
export type Job = Proto<'Job'>;
export type JobCounts = Proto<'JobCounts'>;
export type GroupStats = Proto<'GroupStats'>;
export type GroupStatsPage = Proto<'ListGroupStatsResponse'>;
export type HistoryPoint = Proto<'HistoryPoint'>;
export type PositionChange = Proto<'PositionChange'>;

export type LetterReason = Refine<Json<'LetterReasonsAnswer'>['reasons'][number], { letters: number; lastMs: number }>;
export type LetterReasons = Refine<Json<'LetterReasonsAnswer'>, { reasons: LetterReason[] }>;
export type Redrive = Proto<'Redrive'>;

export type TraceEvent = Proto<'TraceEvent'>;
export type Trace = Proto<'MessageTrace'>;
export type Traces = Proto<'TracesGetResponse'>;

export type Tenant = Proto<'Tenant'>;
export type QuotaUse = Schemas['QuotaUse'];
export type Quota = Refine<Schemas['Quota'], { used?: QuotaUse | null }>;
