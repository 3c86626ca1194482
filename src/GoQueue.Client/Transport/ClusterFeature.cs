using Google.Protobuf;
using GoQueue.Client.Producing;
using GoQueue.Contracts.V1;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Transport;

/// <summary>A part of a request that an older broker would ignore, although it changes the result.</summary>
/// <param name="Name">The subject of the error message.</param>
/// <param name="Level">The format level of the release that added the feature.</param>
/// <param name="NeedsOnlyNode">Whether a node of that release supports the feature before the upgrade is finalized.</param>
internal sealed record ClusterFeature(string Name, int Level, bool NeedsOnlyNode = false)
{
    private static readonly ClusterFeature Unique = new("a unique job", FeatureLevel.JobHistory);
    private static readonly ClusterFeature Replace = new("a job with replace", FeatureLevel.ReplacedRuns);
    private static readonly ClusterFeature Result = new("a job result", FeatureLevel.JobHistory);
    private static readonly ClusterFeature RunId = new("a run id", FeatureLevel.RunIds);
    private static readonly ClusterFeature Attempts = new("a message with an attempt limit", FeatureLevel.AttemptLimits);
    private static readonly ClusterFeature BackupOption = new("this backup option", FeatureLevel.BackupOptions);

    public ErrorCode Code { get; init; } = ErrorCode.InvalidArgument;

    public string Version =>
        Level switch
        {
            FeatureLevel.ReleasedMessages => "0.5.0",
            FeatureLevel.MergedDeclarations => "0.4.0",
            FeatureLevel.JobHistory => "0.3.0",
            _ => "0.2.0",
        };

    public GoQueueException Unsupported() =>
        new(Code, $"{Name} needs GoQueue {Version} or later; upgrade all brokers and finalize the upgrade");

    /// <summary>Returns the newest feature of a request, or null if every release either supports or rejects the request.</summary>
    public static ClusterFeature? Of(IMessage? request) =>
        request switch
        {
            GroupsAckRequest { HasResult: true } => Result,
            JobsGetRequest { HasRunId: true } or JobsCancelRequest { HasRunId: true } => RunId,
            JobsRetryRequest { HasRunId: true } or JobsDeadLetterRequest { HasRunId: true } => RunId,
            PublishRequest publish => Newest(publish.Messages.Select(Of)),
            DelayedPublishRequest publish => Newest(publish.Messages.Select(static delayed => Of(delayed.Message))),
            SchedulesCreateRequest create => OfSchedule(create.Message),
            SchedulesUpsertRequest upsert => OfSchedule(upsert.Message),
            Message message when UniqueHeaderOf(message) is { } header && IsToken(header.Value.Span) => message.Headers.Any(one =>
                one.Key == UniqueJob.ReplaceHeaderName && one.Value == header.Value
            )
                ? Replace
                : Unique,
            Message { MaxAttempts: > 0 } => Attempts,
            CreateTopicRequest { Settings.ReleaseSettled: > ReleaseSettled.WhenFull }
            or AlterTopicRequest { Settings.ReleaseSettled: > ReleaseSettled.WhenFull } => new(
                "the setting releaseSettled",
                FeatureLevel.ReleasedMessages
            ),
            CreateTopicRequest { Settings.JobHistoryMs: > 0 } or AlterTopicRequest { Settings.JobHistoryMs: > 0 } => new(
                "a job queue or a job history",
                FeatureLevel.JobHistory
            ),
            GroupsCreateRequest create => Of(create.Definition),
            GroupsDeclareRequest declare => Of(declare.Definition),
            GroupsAlterRequest alter => Of(alter.Settings),
            GroupDefinition { Merge: true } => new("a merged declaration", FeatureLevel.MergedDeclarations),
            GroupDefinition group => Of(group.Settings),
            GroupSettings { Observer: true } => new("an observer group", FeatureLevel.MergedDeclarations),
            GroupSettings { JobQueue: true } => new("the setting jobQueue", FeatureLevel.MergedDeclarations),
            GroupSettings { Burst: > 0 } or GroupSettings { KeyBurst: > 0 } => new("a burst", FeatureLevel.DurableRates),
            GroupsCommitRequest { KafkaSemantics: true } => new(
                "an imported Kafka offset",
                FeatureLevel.ImportedOffsets,
                NeedsOnlyNode: true
            ),
            CreateKeyRequest { Aws: true } or RotateKeyRequest { Aws: true } => new(
                "an AWS secret",
                FeatureLevel.SqsQueues,
                NeedsOnlyNode: true
            ),
            BackupsDeleteRequest { DryRun: true } or BackupsRestoreRequest { Follow: true } => BackupOption with
            {
                Level = FeatureLevel.Standby,
                Code = ErrorCode.PreconditionFailed,
            },
            BackupsRestoreRequest and ({ AtMs: not 0 } or { Topic.Length: > 0 } or { AllowPartial: true } or { Quick: true }) =>
                BackupOption,
            BackupsCreateRequest and ({ Pin: true } or { TakeOver: true } or { AllowPartial: true }) => BackupOption,
            _ => null,
        };

    /// <inheritdoc cref="Of(IMessage)"/>
    public static ClusterFeature? OfMessage(in ProducerMessage message)
    {
        ReadOnlySpan<byte> unique = default;
        ReadOnlySpan<byte> replace = default;
        foreach (ref readonly RecordHeader header in message.Headers.Span)
        {
            if (header.Key == UniqueJob.HeaderName)
            {
                unique = header.Value.Span;
            }
            else if (header.Key == UniqueJob.ReplaceHeaderName)
            {
                replace = header.Value.Span;
            }
        }

        return message.Replace || (IsToken(unique) && unique.SequenceEqual(replace)) ? Replace
            : message.IsUnique || IsToken(unique) ? Unique
            : message.MaxAttempts is null ? null
            : Attempts;
    }

    /// <summary>Returns the feature of a call that a broker does not know.</summary>
    public static ClusterFeature OfUnknownMethod(IMessage request) =>
        new(
            "this call",
            request is BackupsPinRequest or BackupsFreezeRequest or BackupsPromoteRequest ? FeatureLevel.Standby : FeatureLevel.JobControl
        );

    /// <summary>The copy of a stored job ends with a header without a token, and is an ordinary message.</summary>
    private static bool IsToken(ReadOnlySpan<byte> header) => header.Contains((byte)':');

    private static Header? UniqueHeaderOf(Message? message) =>
        message?.Headers.LastOrDefault(static one => one.Key == UniqueJob.HeaderName);

    private static ClusterFeature? OfSchedule(Message? message) => UniqueHeaderOf(message) is null ? Of(message) : Unique;

    private static ClusterFeature? Newest(IEnumerable<ClusterFeature?> features) => features.MaxBy(static feature => feature?.Level ?? 0);
}
