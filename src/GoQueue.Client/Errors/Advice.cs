using GoQueue.Core;

namespace GoQueue.Client.Errors;

/// <summary>The recommended action for each error code.</summary>
internal static class Advice
{
    public static string For(ErrorCode code) =>
        code switch
        {
            ErrorCode.None => "No error occurred.",
            ErrorCode.InvalidArgument => "Correct the specified field and retry.",
            ErrorCode.InvalidTopicName => "Choose a name of 1 to 249 characters from A-Z a-z 0-9 . _ - that is not '.' or '..'.",
            ErrorCode.UnknownTopic => "Create the topic first, or check the spelling against the list of topics.",
            ErrorCode.TopicAlreadyExists => "Use the existing topic or choose another name; names may not differ only in case.",
            ErrorCode.UnknownPartition => "Describe the topic to list its partitions; they are numbered from 0.",
            ErrorCode.InvalidPartitionCount => "Specify 1 to 10000 partitions.",
            ErrorCode.InvalidConfiguration => "Correct the specified setting and retry.",
            ErrorCode.MessageTooLarge => "Send a smaller message, or raise the topic's maximum message size and the server's limit.",
            ErrorCode.CorruptBatch => "The batch was corrupted in transit or by a client bug; retry, and report the error if it persists.",
            ErrorCode.UnsupportedBatchVersion => "Use a client that writes record batch format v2 (magic 2).",
            ErrorCode.UnsupportedCompression => "Use no compression, gzip, snappy, lz4 or zstd.",
            ErrorCode.DecompressionTooLarge => "Raise the limit on decompressed bytes if the data is trusted, or send smaller batches.",
            ErrorCode.OffsetOutOfRange => "Seek to an offset between the log start offset and the high watermark, or set OnOutOfRange.",
            ErrorCode.MalformedRequest => "Use the same version of the client and the server.",
            ErrorCode.PreconditionFailed => "Read the current state of the object and retry the change.",
            ErrorCode.OutOfOrderSequence =>
                "Check the broker for data loss before resending the failed messages; the producer continues with a new epoch.",
            ErrorCode.InvalidProducerEpoch => "Resend the failed messages; the producer continues with a new producer id.",
            ErrorCode.DuplicateSequence => "No action is needed: the messages were already stored.",
            ErrorCode.UnknownProducer => "Resend the failed messages; the producer continues with a new producer id.",
            ErrorCode.Unauthenticated =>
                "Configure an API key, token or certificate that the cluster accepts, and check that it has not expired.",
            ErrorCode.PermissionDenied => "Ask an admin for permission; goqueue acl test shows which ACL applies.",
            ErrorCode.UnknownTenant => "Check the spelling against goqueue tenant list, or create the tenant.",
            ErrorCode.QuotaExceeded => "Free space or resources, or ask an admin for a larger quota.",
            ErrorCode.UnknownJob => "Check the id against the list of jobs.",
            ErrorCode.Overloaded => "Reduce the load or retry with backoff; the request had no effect.",
            ErrorCode.NotLeader => "Retry; the client discovers the new leader automatically.",
            ErrorCode.OffsetNotAvailable => "Retry with backoff.",
            ErrorCode.ShuttingDown => "Retry on another node, or after this node has restarted.",
            ErrorCode.DiskFull => "Free disk space on the broker; it resumes without a restart.",
            ErrorCode.MetadataUnavailable =>
                "Retry with backoff; if the error persists, check that a majority of nodes is up and that the cluster is active.",
            ErrorCode.Timeout => "Check the broker's load and health; unless stated otherwise, the request may have taken effect.",
            ErrorCode.Unreachable => "Check that the node is running and that the address is its gRPC port (default 9000).",
            ErrorCode.NotEnoughReplicas =>
                "Retry with backoff; if the error persists, check that enough of the partition's replicas are up and in sync.",
            ErrorCode.FencedLeaderEpoch => "Retry; the client discovers the new leader automatically.",
            ErrorCode.UnknownLeaderEpoch => "Retry with backoff; the node has not learned of the latest leader yet.",
            ErrorCode.StaleBrokerEpoch => "Retry with backoff; the node is re-registering.",
            ErrorCode.NotController => "Retry with backoff, or on another node.",
            ErrorCode.NotEnoughReplicasAfterAppend =>
                "Retry with an idempotent producer; the batch is stored on fewer replicas than the topic requires.",
            ErrorCode.LogTruncated =>
                "Undo the effects of the lost messages if necessary and seek to that offset, or set OnTruncated to continue automatically.",
            ErrorCode.InvalidReplicationFactor => "Specify a replication factor between 1 and the number of nodes.",
            ErrorCode.UnknownNode => "Check the node's id against the list of brokers.",
            ErrorCode.InvalidGroupName => "Choose a group name of 1 to 249 characters from A-Z a-z 0-9 . _ - that is not '.' or '..'.",
            ErrorCode.UnknownGroup => "Check the spelling against the list of groups; the first join or poll creates a group.",
            ErrorCode.GroupAlreadyExists => "Choose another name, or call DeclareAsync to create or update the group.",
            ErrorCode.GroupNotEmpty => "Stop the group's consumers first, or wait until their sessions expire.",
            ErrorCode.GroupTypeMismatch => "Use the existing group's type, or a different group name.",
            ErrorCode.TransactionEnded => "Unless this transaction was committed, retry the work in a new transaction.",
            ErrorCode.UnknownTransaction => "Begin a transaction, and pass the returned transaction in each call.",
            ErrorCode.ConcurrentTransactions => "Retry with backoff; the previous transaction is still completing.",
            ErrorCode.UnknownMember => "Rejoin the group; the client does this automatically.",
            ErrorCode.FencedMember => "Stop processing the partition: it is now assigned to another member.",
            ErrorCode.DuplicateInstance => "Give each running consumer a unique instance id.",
            ErrorCode.UnknownReceipt => "Settle each message once, with the receipt of its latest delivery.",
            ErrorCode.AlreadyDelivered => "The message can no longer be changed; it is already available to consumers.",
            ErrorCode.UnknownSchedule => "Check the spelling against the topic's list of schedules.",
            ErrorCode.ScheduleAlreadyExists => "Upsert the schedule to change it, or choose another name.",
            ErrorCode.TooManySchedules => "Delete unused schedules, or publish individual delayed messages.",
            ErrorCode.UnknownSubject or ErrorCode.UnknownSchemaVersion or ErrorCode.UnknownSchema =>
                "Check the spelling, which is case-sensitive, or register the schema first.",
            ErrorCode.SchemaDeleted => "Register the schema again to use it, or delete it permanently.",
            ErrorCode.SchemaNotDeleted => "Soft-delete the schema before deleting it permanently.",
            ErrorCode.InvalidSubject => "Name the subject after its topic, such as orders-value.",
            ErrorCode.InvalidSchema => "Fix the reported problem in the schema.",
            ErrorCode.SchemaTooLarge => "Split the schema, or permanently delete unused schemas.",
            ErrorCode.IncompatibleSchema => "Fix the reported incompatibility, or use another subject.",
            ErrorCode.SchemaReferenced => "First delete the schema that references it.",
            ErrorCode.SchemaReadOnly => "Set the mode of the subject or of the registry to READWRITE.",
            ErrorCode.SchemaIdMismatch => "Import into an empty registry, where no id is in use.",
            ErrorCode.SchemaMismatch => "Fix the reported problem in the message, or register the schema that it was written with.",
            ErrorCode.LeaseExpired => "The message will be redelivered; use a lease longer than the processing time, or renew the lease.",
            ErrorCode.OutcomeUnknown => "Before resending without idempotence, read the partition to check whether the message was stored.",
            ErrorCode.StorageFailure => "Check the broker's log and disk, then restart the node.",
            ErrorCode.ObjectStoreUnavailable => "Retry with backoff. If the error persists, run 'goqueue tiering check'.",
            ErrorCode.ObjectNotFound => "Check the store's URL and lifecycle rules, and run 'goqueue tiering verify'.",
            ErrorCode.CorruptLog => "Restore the partition from a replica or a backup; to continue reading, seek past the corrupt range.",
            ErrorCode.Internal => "Check the broker's log and report the bug.",
            _ => "Look up the code in the documentation for the server's version.",
        };
}
