/** The error codes of the broker. All its APIs use the same names. */
export type ErrorCode =
  | 'INVALID_ARGUMENT' | 'INVALID_TOPIC_NAME' | 'UNKNOWN_TOPIC' | 'TOPIC_ALREADY_EXISTS' | 'UNKNOWN_PARTITION' | 'INVALID_PARTITION_COUNT' | 'INVALID_CONFIGURATION'
  | 'MESSAGE_TOO_LARGE' | 'OFFSET_OUT_OF_RANGE' | 'MALFORMED_REQUEST' | 'PRECONDITION_FAILED' | 'LOG_TRUNCATED' | 'INVALID_REPLICATION_FACTOR' | 'INVALID_GROUP_NAME' | 'UNKNOWN_GROUP'
  | 'GROUP_NOT_EMPTY' | 'GROUP_TYPE_MISMATCH' | 'INVALID_PRODUCER_EPOCH' | 'TRANSACTION_ENDED' | 'UNKNOWN_TRANSACTION' | 'UNKNOWN_RECEIPT' | 'LEASE_EXPIRED' | 'ALREADY_DELIVERED'
  | 'SCHEMA_MISMATCH' | 'UNAUTHENTICATED' | 'PERMISSION_DENIED' | 'OVERLOADED' | 'NOT_LEADER' | 'SHUTTING_DOWN' | 'DISK_FULL' | 'METADATA_UNAVAILABLE' | 'TIMEOUT' | 'UNREACHABLE'
  | 'NOT_ENOUGH_REPLICAS' | 'CONCURRENT_TRANSACTIONS' | 'OUTCOME_UNKNOWN' | 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' | 'STORAGE_FAILURE' | 'INTERNAL'
  | 'OBJECT_STORE_UNAVAILABLE' | 'UNKNOWN_JOB'
  | (string & {}); // a newer broker may know more

const retriable = new Set<string>([
  'OVERLOADED', 'NOT_LEADER', 'OFFSET_NOT_AVAILABLE', 'SHUTTING_DOWN', 'DISK_FULL', 'METADATA_UNAVAILABLE', 'TIMEOUT', 'UNREACHABLE', 'NOT_ENOUGH_REPLICAS', 'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH', 'STALE_BROKER_EPOCH', 'NOT_CONTROLLER', 'CONCURRENT_TRANSACTIONS', 'OUTCOME_UNKNOWN', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'OBJECT_STORE_UNAVAILABLE',
]);

/** The error type of this client. `message` describes the cause. */
export class GoQueueError extends Error {
  override readonly name = 'GoQueueError';

  constructor(
    readonly code: ErrorCode,
    detail: string,
    /** Whether the request may have taken effect despite the error. */
    readonly isOutcomeUnknown: boolean = code === 'TIMEOUT' || code === 'OUTCOME_UNKNOWN' || code === 'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
    options?: ErrorOptions,
  ) {
    super(`${code}: ${detail}`, options);
  }

  /** Whether the same request may succeed if it is retried. */
  get isRetriable(): boolean {
    return retriable.has(this.code);
  }
}

/** Of an enum in an answer, such as `ERROR_CODE_UNKNOWN_TOPIC`; undefined when there is no error. */
export function errorOf(result: { error: string; detail: string }): GoQueueError | undefined {
  return result.error === 'ERROR_CODE_UNSPECIFIED' ? undefined : new GoQueueError(String(result.error).replace('ERROR_CODE_', ''), result.detail);
}

/** A partition that a list or count omits, because it is offline or cannot commit. */
export interface UnavailablePartition {
  topic: string;
  partition: number;
}

/** For results that cannot state that they are incomplete. */
export function requireComplete([first]: readonly UnavailablePartition[]): void {
  if (first) throw new GoQueueError('NOT_LEADER', `the result is incomplete: partition ${first.partition} of topic '${first.topic}' is unavailable`);
}

/** Resolves to undefined if the call fails with this error code. */
export function ignoring<T>(code: ErrorCode, call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) => {
    if (error instanceof GoQueueError && error.code === code) return undefined;
    throw error;
  });
}
