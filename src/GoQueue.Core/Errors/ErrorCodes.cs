namespace GoQueue.Core;

/// <summary>The description of every <see cref="ErrorCode"/>, and whether a retry of the same request can succeed.</summary>
public static class ErrorCodes
{
    /// <summary>Returns the meaning of a code and the recommended action.</summary>
    public static string Describe(ErrorCode code) => Entry(code).Sentence;

    /// <summary>Whether the same request may succeed if it is retried unchanged.</summary>
    public static bool IsRetriable(ErrorCode code) => Entry(code).Retriable;

    /// <summary>Returns true if the request may have taken effect. A retry may then apply it twice unless it is deduplicated.</summary>
    public static bool IsOutcomeUnknown(ErrorCode code) =>
        code is ErrorCode.Timeout or ErrorCode.OutcomeUnknown or ErrorCode.NotEnoughReplicasAfterAppend;

    /// <summary>The stable name used on the wire: upper case with underscores, for example <c>UNKNOWN_TOPIC</c>.</summary>
    public static string Name(ErrorCode code) => Entry(code).Name;

    private static (string Name, string Sentence, bool Retriable) Entry(ErrorCode code) =>
        code switch
        {
            ErrorCode.None => ("NONE", "The request succeeded.", false),
            ErrorCode.InvalidArgument => ("INVALID_ARGUMENT", "A field of the request has an invalid value.", false),
            ErrorCode.InvalidTopicName => (
                "INVALID_TOPIC_NAME",
                "Topic names are 1 to 249 characters of A-Z a-z 0-9 . _ - and not '.' or '..'.",
                false
            ),
            ErrorCode.UnknownTopic => ("UNKNOWN_TOPIC", "The topic does not exist; create it first or check the spelling.", false),
            ErrorCode.TopicAlreadyExists => (
                "TOPIC_ALREADY_EXISTS",
                "A topic with this name, or with a name that differs only in case, already exists.",
                false
            ),
            ErrorCode.UnknownPartition => ("UNKNOWN_PARTITION", "The topic has no partition with this number.", false),
            ErrorCode.InvalidPartitionCount => ("INVALID_PARTITION_COUNT", "A topic must have 1 to 10000 partitions.", false),
            ErrorCode.InvalidConfiguration => ("INVALID_CONFIGURATION", "A topic setting is out of range.", false),
            ErrorCode.MessageTooLarge => (
                "MESSAGE_TOO_LARGE",
                "The message or batch is larger than the topic or the server allows.",
                false
            ),
            ErrorCode.CorruptBatch => (
                "CORRUPT_BATCH",
                "The record batch is truncated, has a wrong record count or fails its CRC-32C check.",
                false
            ),
            ErrorCode.UnsupportedBatchVersion => ("UNSUPPORTED_BATCH_VERSION", "Only record batches of magic 2 are accepted.", false),
            ErrorCode.UnsupportedCompression => (
                "UNSUPPORTED_COMPRESSION",
                "Batches must be uncompressed or use gzip, snappy, lz4 or zstd.",
                false
            ),
            ErrorCode.DecompressionTooLarge => ("DECOMPRESSION_TOO_LARGE", "The decompressed batch exceeds the size limit.", false),
            ErrorCode.OffsetOutOfRange => (
                "OFFSET_OUT_OF_RANGE",
                "The offset is before the start or beyond the end of the partition.",
                false
            ),
            ErrorCode.MalformedRequest => ("MALFORMED_REQUEST", "The request could not be parsed.", false),
            ErrorCode.PreconditionFailed => (
                "PRECONDITION_FAILED",
                "The resource changed after it was read; read it again and retry the change.",
                false
            ),
            ErrorCode.LogTruncated => (
                "LOG_TRUNCATED",
                "The log was truncated by an unclean election, or the topic was deleted and re-created; resume from the offset in "
                    + "the error.",
                false
            ),
            ErrorCode.InvalidReplicationFactor => (
                "INVALID_REPLICATION_FACTOR",
                "The cluster has fewer usable nodes than the replication factor, or there are fewer replicas than the in-sync "
                    + "minimum.",
                false
            ),
            ErrorCode.UnknownNode => ("UNKNOWN_NODE", "The cluster has no node with this id.", false),
            ErrorCode.InvalidGroupName => (
                "INVALID_GROUP_NAME",
                "Group names are 1 to 249 characters of A-Z a-z 0-9 . _ - and not '.' or '..'.",
                false
            ),
            ErrorCode.UnknownGroup => ("UNKNOWN_GROUP", "The consumer group does not exist; the first join or poll creates it.", false),
            ErrorCode.GroupNotEmpty => ("GROUP_NOT_EMPTY", "The group has active members; stop them first.", false),
            ErrorCode.GroupAlreadyExists => ("GROUP_ALREADY_EXISTS", "A group with this name already exists.", false),
            ErrorCode.GroupTypeMismatch => (
                "GROUP_TYPE_MISMATCH",
                "The group exists with a different type; use that type or another group name.",
                false
            ),
            ErrorCode.OutOfOrderSequence => (
                "OUT_OF_ORDER_SEQUENCE",
                "The producer skipped a sequence number; an earlier batch is missing.",
                false
            ),
            ErrorCode.InvalidProducerEpoch => ("INVALID_PRODUCER_EPOCH", "A newer producer epoch has fenced this one.", false),
            ErrorCode.DuplicateSequence => (
                "DUPLICATE_SEQUENCE",
                "The batch is a duplicate of one that is too old for its offset to be known.",
                false
            ),
            ErrorCode.UnknownProducer => ("UNKNOWN_PRODUCER", "The producer id was never issued; initialize the producer first.", false),
            ErrorCode.TransactionEnded => ("TRANSACTION_ENDED", "The transaction is already committed or aborted; begin a new one.", false),
            ErrorCode.UnknownTransaction => (
                "UNKNOWN_TRANSACTION",
                "The transactional id has no transaction with this producer id and epoch; begin a transaction and use the returned "
                    + "values.",
                false
            ),
            ErrorCode.UnknownMember => ("UNKNOWN_MEMBER", "The member is no longer in the group; join again.", false),
            ErrorCode.FencedMember => (
                "FENCED_MEMBER",
                "Another member has taken over the partition or the membership; stop reading the partition and rejoin if the error "
                    + "says so.",
                false
            ),
            ErrorCode.DuplicateInstance => ("DUPLICATE_INSTANCE", "An active member of the group already uses this instance id.", false),
            ErrorCode.UnknownReceipt => (
                "UNKNOWN_RECEIPT",
                "The receipt was not issued to this group, or its message is already settled.",
                false
            ),
            ErrorCode.LeaseExpired => (
                "LEASE_EXPIRED",
                "The lease has expired; the message was or will be redelivered with a new receipt.",
                false
            ),
            ErrorCode.AlreadyDelivered => (
                "ALREADY_DELIVERED",
                "The delayed message is no longer pending: it was delivered, or cancelled long ago.",
                false
            ),
            ErrorCode.UnknownSchedule => (
                "UNKNOWN_SCHEDULE",
                "The topic has no recurring schedule with this name; list the schedules to check the spelling.",
                false
            ),
            ErrorCode.ScheduleAlreadyExists => (
                "SCHEDULE_ALREADY_EXISTS",
                "The topic has a different recurring schedule with this name; delete it first or choose another name.",
                false
            ),
            ErrorCode.TooManySchedules => (
                "TOO_MANY_SCHEDULES",
                "The topic has reached its limit of recurring schedules; delete unused schedules, or publish individual delayed "
                    + "messages.",
                false
            ),
            ErrorCode.Unauthenticated => (
                "UNAUTHENTICATED",
                "The request has no valid credential; send a valid API key, token or client certificate.",
                false
            ),
            ErrorCode.PermissionDenied => (
                "PERMISSION_DENIED",
                "The caller lacks the permission for this operation; an admin can grant it, even before the resource exists.",
                false
            ),
            ErrorCode.UnknownTenant => ("UNKNOWN_TENANT", "The tenant does not exist; check the spelling, or create it.", false),
            ErrorCode.QuotaExceeded => (
                "QUOTA_EXCEEDED",
                "The request would exceed a quota; delete unused resources, or ask an admin to raise the quota.",
                false
            ),
            ErrorCode.UnknownJob => ("UNKNOWN_JOB", "The job does not exist, or the cluster no longer has a record of it.", false),
            ErrorCode.UnknownSubject => (
                "UNKNOWN_SUBJECT",
                "The subject does not exist in the schema registry; subject names are case-sensitive.",
                false
            ),
            ErrorCode.UnknownSchemaVersion => ("UNKNOWN_SCHEMA_VERSION", "The subject has no such version.", false),
            ErrorCode.UnknownSchema => ("UNKNOWN_SCHEMA", "The schema registry has no such schema; register it first.", false),
            ErrorCode.SchemaDeleted => ("SCHEMA_DELETED", "The subject or version is already deleted.", false),
            ErrorCode.SchemaNotDeleted => (
                "SCHEMA_NOT_DELETED",
                "A subject or version must be soft-deleted before it can be deleted permanently.",
                false
            ),
            ErrorCode.InvalidSubject => ("INVALID_SUBJECT", "Subject names are 1 to 400 characters without control characters.", false),
            ErrorCode.InvalidSchema => ("INVALID_SCHEMA", "The schema is invalid, or references a schema that does not exist.", false),
            ErrorCode.SchemaTooLarge => (
                "SCHEMA_TOO_LARGE",
                "The schema, or the total of all schemas, exceeds a limit of the registry.",
                false
            ),
            ErrorCode.IncompatibleSchema => (
                "INCOMPATIBLE_SCHEMA",
                "The schema is incompatible with earlier versions under the subject's compatibility level.",
                false
            ),
            ErrorCode.SchemaReferenced => (
                "SCHEMA_REFERENCED",
                "Another schema references this schema; delete the referencing schema first.",
                false
            ),
            ErrorCode.SchemaReadOnly => (
                "SCHEMA_READ_ONLY",
                "The mode of the subject or of the registry does not allow this operation.",
                false
            ),
            ErrorCode.SchemaIdMismatch => ("SCHEMA_ID_MISMATCH", "The id or version belongs to another schema.", false),
            ErrorCode.SchemaMismatch => (
                "SCHEMA_MISMATCH",
                "A message does not match its schema, or specifies none although the topic requires one; it was not stored.",
                false
            ),
            ErrorCode.Overloaded => ("OVERLOADED", "A bounded queue is full and the request had no effect; retry with backoff.", true),
            ErrorCode.NotLeader => ("NOT_LEADER", "This node is not the leader of the partition; refresh the metadata and retry.", true),
            ErrorCode.OffsetNotAvailable => ("OFFSET_NOT_AVAILABLE", "The partition leader cannot serve the request yet; retry.", true),
            ErrorCode.ShuttingDown => (
                "SHUTTING_DOWN",
                "The node is starting, stopping or isolated, and the request had no effect; retry later or on another node.",
                true
            ),
            ErrorCode.DiskFull => ("DISK_FULL", "The disk is full and nothing was written; free disk space and retry.", true),
            ErrorCode.MetadataUnavailable => (
                "METADATA_UNAVAILABLE",
                "The metadata quorum cannot commit changes at the moment; retry.",
                true
            ),
            ErrorCode.Timeout => ("TIMEOUT", "The request timed out; it may or may not have taken effect.", true),
            ErrorCode.Unreachable => (
                "UNREACHABLE",
                "The node is unreachable or the connection was lost; check that the node is running and that the address is correct.",
                true
            ),
            ErrorCode.NotEnoughReplicas => (
                "NOT_ENOUGH_REPLICAS",
                "Fewer replicas are in sync than the topic requires and nothing was written; retry when the replicas have recovered.",
                true
            ),
            ErrorCode.FencedLeaderEpoch => (
                "FENCED_LEADER_EPOCH",
                "The request has an outdated leader epoch; refresh the metadata and retry.",
                true
            ),
            ErrorCode.UnknownLeaderEpoch => (
                "UNKNOWN_LEADER_EPOCH",
                "The request has a leader epoch that this node does not know yet; retry.",
                true
            ),
            ErrorCode.StaleBrokerEpoch => (
                "STALE_BROKER_EPOCH",
                "The broker epoch is outdated; the node must register again and retry.",
                true
            ),
            ErrorCode.NotController => (
                "NOT_CONTROLLER",
                "This node is not the leader of the metadata quorum; refresh the metadata and retry.",
                true
            ),
            ErrorCode.ConcurrentTransactions => (
                "CONCURRENT_TRANSACTIONS",
                "The producer's previous transaction is still completing and the request had no effect; retry.",
                true
            ),
            ErrorCode.OutcomeUnknown => (
                "OUTCOME_UNKNOWN",
                "The write may or may not be stored; a retry is safe with an idempotent producer.",
                true
            ),
            ErrorCode.NotEnoughReplicasAfterAppend => (
                "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
                "The batch was written, but the ISR shrank before it was committed. It may still be committed; a retry is safe with "
                    + "an idempotent producer.",
                true
            ),
            ErrorCode.ObjectStoreUnavailable => ("OBJECT_STORE_UNAVAILABLE", "The object store is unavailable; retry with backoff.", true),
            ErrorCode.ObjectNotFound => ("OBJECT_NOT_FOUND", "An object is missing from the object store.", false),
            ErrorCode.StorageFailure => ("STORAGE_FAILURE", "The partition stopped after a disk failure; restart the node.", false),
            ErrorCode.CorruptLog => ("CORRUPT_LOG", "The stored data in this range is corrupt and cannot be served.", false),
            ErrorCode.Internal => ("INTERNAL", "An internal server error occurred; see the server log.", false),
            _ => throw new InvariantViolationException($"error code {(int)code} has no entry in the table"),
        };
}
