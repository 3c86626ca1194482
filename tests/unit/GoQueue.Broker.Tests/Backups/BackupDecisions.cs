using System.Reflection;
using GoQueue.Broker.Backups;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>
/// Says what a backup does with each piece of stored state. <see cref="BackupCoverageTests"/> requires an entry for every field, and
/// <see cref="BackupRoundTripTests"/> compares the fields that are marked as restored.
/// </summary>
internal static class BackupDecisions
{
    public const string Restored = "restored";

    /// <summary>An index, cache or counter that is computed from other state.</summary>
    public const string Derived = "derived";

    /// <summary>Types that a restore copies with all their stored fields. They must not contain the id of a topic, group or node.</summary>
    public static readonly string[] CopiedTypes =
    [
        "TopicSettings",
        "GroupSettings",
        "PartitionOrigin",
        "Creator",
        "SchemaImage",
        "SubjectVersion",
        "AccessRule",
        "AccessKey",
        "TenantImage",
        "Quota",
        "QuotaSubject",
        "ScopedSettingKey",
        "FailedMessages",
        "JobHistoryPart",
        "DelayedPurge",
        "SpentRates",
        "AppliedFilter",
        "HiddenOffsets",
        "ReleasedMessages",
        "SchedulePart",
        "MessageIdPart",
        "LanePart",
        "AbortedTransaction",
    ];

    /// <summary>The decision is <see cref="Restored"/>, <see cref="Derived"/> or one of <see cref="BackupOmissions"/>.</summary>
    private static readonly (string Type, string Decision, string Fields)[] Table =
    [
        (
            "MetadataImage",
            Restored,
            "Registry GroupRegistry Settings Access Tenants Quotas Schemas NextProducerId ReassignmentBytesPerSecond"
        ),
        ("MetadataImage", BackupOmissions.Identity, "Version ClusterId Level Backup Role"),
        ("MetadataImage", BackupOmissions.Nodes, "BrokerRegistry CleanRestarts"),
        ("MetadataImage", BackupOmissions.Producers, "Transactions"),
        ("MetadataImage", BackupOmissions.DeletedTopics, "DeletedTopics"),
        ("MetadataImage", BackupOmissions.Jobs, "Jobs"),
        ("MetadataImage", BackupOmissions.History, "EventHistory LossClearedThrough"),
        ("TopicRegistry", Restored, "ByName"),
        ("TopicRegistry", Derived, "inNameOrder ById Spellings ByChange ByHost PartitionCount Totals"),
        ("TopicRegistry", BackupOmissions.DeletedTopics, "Deleted DeletedInOrder"),
        ("TopicRegistry", BackupOmissions.Nodes, "Reassigning ReassignmentTotal"),
        ("TopicImage", Restored, "Name Settings partitions Created Creator"),
        ("TopicImage", Derived, "ranges hosts"),
        ("TopicImage", BackupOmissions.Identity, "Id Version LastChange FlushedSince"),
        ("PartitionImage", Restored, "Index Keys Origin"),
        ("PartitionImage", BackupOmissions.Nodes, "Replicas InSync EligibleLeaders Unverified Adding Removing"),
        ("PartitionImage", BackupOmissions.Nodes, "Leader LastKnownLeader LeaderEpoch PartitionEpoch"),
        ("GroupRegistry", Restored, "byName"),
        ("GroupRegistry", Derived, "names spellings byChange inOrder ByTopic"),
        ("GroupImage", Restored, "Name Type Settings Assignor Start Order Created IsPaused Epoch NextMember LastRebalance LastRebalanceAt"),
        ("GroupImage", BackupOmissions.Identity, "Id Version"),
        ("GroupImage", BackupOmissions.Members, "Members Topics index"),
        ("GroupImage", BackupOmissions.Ages, "LastUsed"),
        ("GroupImage", Restored, "Protocol"),
        ("GroupProtocol", Restored, "ClassicType"),
        ("GroupProtocol", BackupOmissions.Members, "Generation Phase"),
        ("MetadataImage", Restored, "Offsets"),
        ("OffsetRegistry", Restored, "ByGroup"),
        ("OffsetRegistry", Derived, "ByPartition Bytes"),
        ("OffsetRegistry", BackupOmissions.Identity, "Sequence"),
        ("OffsetRegistry", BackupOmissions.Producers, "Pending"),
        ("StoredOffset", Restored, "Group Partition Offset LeaderEpoch Metadata"),
        ("StoredOffset", BackupOmissions.Identity, "Sequence"),
        ("StoredOffset", BackupOmissions.Producers, "Transaction"),
        ("SettingRegistry", Restored, "values"),
        ("AccessRegistry", Restored, "keys rules NextRule"),
        ("AccessRegistry", Derived, "contents"),
        ("MetadataImage", BackupOmissions.DeadLetterSources, "DeadLetterSources"),
        ("TenantRegistry", Restored, "tenants"),
        ("QuotaRegistry", Restored, "quotas"),
        ("QuotaRegistry", Derived, "hasEntities"),
        ("SchemaRegistry", Restored, "Subjects ById NextId Compatibility Mode"),
        ("SchemaRegistry", Derived, "Ids TextLength ownership"),
        ("SubjectImage", Restored, "Name Versions Compatibility Mode"),
        ("SubjectImage", BackupOmissions.Identity, "Revision"),
        ("CursorPart", Restored, "cursors hidden released"),
        ("CursorPart", Derived, "purging UnsettledBytes SettledBytes OnGroupChange"),
        ("GroupCursor", Restored, "Start Ahead Failed Purge Lost CountedBelow Rates Filter Outcomes"),
        ("GroupCursor", Derived, "MessagesAhead FailureCounts"),
        ("GroupCursor", BackupOmissions.Members, "Epoch Leases"),
        ("GroupCursor", Restored, "Generations"),
        ("JobGeneration", Restored, "Id From Below"),
        ("JobGeneration", Derived, "IsRestored"),
        ("OutcomeHistory", Restored, "ranges knownFrom"),
        ("RangeOutcome", Restored, "First End Kind"),
        ("RangeOutcome", BackupOmissions.Identity, "DeadLetters FirstCopy"),
        ("ProducerPart", BackupOmissions.Producers, "producers marks"),
        ("ProducerPart", Derived, "maxProducers unmarkedSince AnomalyCount"),
        ("TierPart", Derived, "manifest LastRecords"),
        ("TransactionPart", Restored, "aborted"),
        ("TransactionPart", BackupOmissions.Producers, "open"),
        ("TransactionPart", Derived, "gate firsts committed withdrawn stable firstOpen changedAt openIds"),
    ];

    /// <summary>The decisions by <see cref="NameOf"/>.</summary>
    public static IReadOnlyDictionary<string, string> ByField { get; } =
        Table
            .SelectMany(static row => row.Fields.Split(' ').Select(name => KeyValuePair.Create($"{row.Type}.{name}", row.Decision)))
            .ToDictionary(StringComparer.Ordinal);

    /// <summary>Names a compiler-generated field after its property or parameter.</summary>
    public static string NameOf(FieldInfo field) => $"{field.DeclaringType!.Name}.{field.Name.TrimStart('<').Split('>')[0]}";

    public static FieldInfo[] FieldsOf(Type type) => type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
}
