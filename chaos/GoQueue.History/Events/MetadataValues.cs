using System.Text.Json.Serialization;

namespace GoQueue.History.Events;

/// <summary><c>create</c>, <c>delete</c>, <c>exists</c>: a topic as a register that is there or not.</summary>
public sealed record TopicValue : OperationValue
{
    public required string Topic { get; init; }

    /// <summary>The topic ID from the create response.</summary>
    public string? Id { get; init; }

    /// <summary>The result of <c>exists</c>.</summary>
    public bool? IsThere { get; init; }

    /// <summary>Settings that <c>create</c> asked for, of those that <c>cas-config</c> changes.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    public override string ToString() => $"{Topic} {Id}{IsThere}";
}

/// <summary><c>cas-config</c>, <c>read-config</c>: one setting of a topic as a register.</summary>
public sealed record ConfigValue : OperationValue
{
    public required string Topic { get; init; }

    public required string Key { get; init; }

    /// <summary>cas-config: changes only this value; null when any will do (a plain write).</summary>
    public string? Expected { get; init; }

    /// <summary>cas-config: the new value. read-config: the value that was read.</summary>
    public string? Value { get; init; }

    public override string ToString() => $"{Topic}.{Key} {Expected}->{Value}";
}

/// <summary>A topic and its id.</summary>
public sealed record TopicEntry(string Name, string Id);

/// <summary><c>topics</c>: the topics that one node lists. The list may lag, but must eventually drop deleted topics (M6).</summary>
public sealed record TopicsValue : OperationValue
{
    public required IReadOnlyList<TopicEntry> Topics { get; init; }

    /// <summary>Whether the list is at least as recent as the request. The final list must be.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsCurrent { get; init; }
}

/// <summary><c>leader</c>: a partition's state according to one node's metadata (M1-M3).</summary>
public sealed record LeaderValue : OperationValue
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    /// <summary>The leader, or null if there is none.</summary>
    public string? Leader { get; init; }

    public required long LeaderEpoch { get; init; }

    /// <summary>Raised by every change of the partition.</summary>
    public long? PartitionEpoch { get; init; }

    public IReadOnlyList<string> InSync { get; init; } = [];

    /// <summary>Outside the ISR, but hold everything committed.</summary>
    public IReadOnlyList<string> Eligible { get; init; } = [];

    /// <summary>The topic allows a leader that may lack committed messages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUncleanAllowed { get; init; }

    /// <summary>Identifies the node's process. A node's metadata may be older after a restart.</summary>
    public string? Boot { get; init; }

    public override string ToString() =>
        $"{Topic}-{Partition} {Leader} e{LeaderEpoch} p{PartitionEpoch} isr [{string.Join(' ', InSync)}] elr [{string.Join(' ', Eligible)}]";
}

/// <summary><c>metadata</c>: a node's applied metadata version and resulting state (M2, M4).</summary>
public sealed record MetadataValue : OperationValue
{
    public required long Version { get; init; }

    /// <summary>Digest of the applied state.</summary>
    public string? Hash { get; init; }

    /// <summary>Whether the node reports a healthy cluster (L16); null if it was not asked.</summary>
    public bool? IsHealthy { get; init; }

    /// <summary>Identifies the node's process.</summary>
    public string? Boot { get; init; }
}

/// <summary>What was seen of Raft.</summary>
public enum RaftFact : byte
{
    /// <summary>A node leads a term.</summary>
    [JsonStringEnumMemberName("leads")]
    Leads,

    /// <summary>A node gave its vote.</summary>
    [JsonStringEnumMemberName("vote")]
    Vote,

    /// <summary>A node has this entry.</summary>
    [JsonStringEnumMemberName("entry")]
    Entry,

    /// <summary>A committed voter configuration.</summary>
    [JsonStringEnumMemberName("config")]
    Config,

    /// <summary>A leader counted these nodes toward committing an entry.</summary>
    [JsonStringEnumMemberName("counted")]
    Counted,
}

/// <summary><c>raft</c>: one fact of the metadata's Raft log (M1, M4, M7).</summary>
public sealed record RaftValue : OperationValue
{
    public required RaftFact Fact { get; init; }

    public long Term { get; init; }

    public long Index { get; init; }

    /// <summary>entry: digest of its content.</summary>
    public string? Hash { get; init; }

    /// <summary>vote: whom it is for.</summary>
    public string? Candidate { get; init; }

    /// <summary>config: the voters. counted: who was counted.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];
}

/// <summary><c>audit</c>: an entry of the product's audit trail.</summary>
public sealed record AuditValue : OperationValue
{
    /// <summary>Today only <c>unclean-election</c>.</summary>
    public required string Kind { get; init; }

    public required string Topic { get; init; }

    public required int Partition { get; init; }

    public required long LeaderEpoch { get; init; }
}
