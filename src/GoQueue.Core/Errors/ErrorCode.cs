namespace GoQueue.Core;

/// <summary>
/// All error codes. The numbers are part of the protocol (<c>goqueue.v1.ErrorCode</c>) and never change meaning. <see cref="ErrorCodes"/>
/// holds each code's description and whether it is retriable. The server defines the HTTP and gRPC mappings.
/// </summary>
public enum ErrorCode
{
    None = 0,

    // Requests that will fail again unless changed: 1-99.
    InvalidArgument = 1,
    InvalidTopicName = 2,
    UnknownTopic = 3,
    TopicAlreadyExists = 4,
    UnknownPartition = 5,
    InvalidPartitionCount = 6,
    InvalidConfiguration = 7,
    MessageTooLarge = 8,
    CorruptBatch = 9,
    UnsupportedBatchVersion = 10,
    UnsupportedCompression = 11,
    DecompressionTooLarge = 12,
    OffsetOutOfRange = 13,
    MalformedRequest = 14,
    PreconditionFailed = 15,
    LogTruncated = 16,
    InvalidReplicationFactor = 17,
    UnknownNode = 18,
    InvalidGroupName = 19,
    UnknownGroup = 20,
    GroupNotEmpty = 21,
    GroupTypeMismatch = 22,
    GroupAlreadyExists = 23,

    // Idempotent producers: 100-109.
    OutOfOrderSequence = 100,
    InvalidProducerEpoch = 101,
    DuplicateSequence = 102,
    UnknownProducer = 103,

    // Transactions: 110-119.
    TransactionEnded = 110,
    UnknownTransaction = 111,

    // Consumer groups: 120-139.
    UnknownMember = 120,
    FencedMember = 121,
    DuplicateInstance = 122,
    UnknownReceipt = 123,
    LeaseExpired = 124,

    // Delayed messages: 140-149.
    AlreadyDelivered = 140,
    UnknownSchedule = 141,
    ScheduleAlreadyExists = 142,
    TooManySchedules = 143,

    // Schemas: 150-169.
    UnknownSubject = 150,
    UnknownSchemaVersion = 151,
    UnknownSchema = 152,
    SchemaDeleted = 153,
    SchemaNotDeleted = 154,
    InvalidSubject = 155,
    InvalidSchema = 156,
    SchemaTooLarge = 157,
    IncompatibleSchema = 158,
    SchemaReferenced = 159,
    SchemaReadOnly = 160,
    SchemaIdMismatch = 161,
    SchemaMismatch = 162,

    // Authentication, authorization and quotas: 180-189.
    Unauthenticated = 180,
    PermissionDenied = 181,
    UnknownTenant = 182,
    QuotaExceeded = 183,
    UnknownJob = 190,

    // Requests that can be retried unchanged: 200-299.
    Overloaded = 200,
    NotLeader = 201,
    OffsetNotAvailable = 202,
    ShuttingDown = 203,
    DiskFull = 204,
    MetadataUnavailable = 205,
    Timeout = 206,
    Unreachable = 207, // A server returns this only about another node.
    NotEnoughReplicas = 208,
    FencedLeaderEpoch = 209,
    UnknownLeaderEpoch = 210,
    StaleBrokerEpoch = 211,
    NotController = 212,
    ConcurrentTransactions = 213,
    ObjectStoreUnavailable = 214,

    // The outcome of a write is unknown; safe to retry with an idempotent producer: 300-319.
    OutcomeUnknown = 300,
    NotEnoughReplicasAfterAppend = 301,

    // Server-side failures: 400-499.
    StorageFailure = 400,
    CorruptLog = 401,
    ObjectNotFound = 402,
    Internal = 499,
}
