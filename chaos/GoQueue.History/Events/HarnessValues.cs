using System.Text.Json.Serialization;

namespace GoQueue.History.Events;

/// <summary>Begin or end of a fault.</summary>
public enum FaultEdge : byte
{
    [JsonStringEnumMemberName("begin")]
    Begin,

    /// <summary>Injection has started, so the fault may be active from now on. Confirming its effect can take seconds.</summary>
    [JsonStringEnumMemberName("making")]
    Making,

    [JsonStringEnumMemberName("end")]
    End,
}

/// <summary><c>nemesis</c>: a fault begins or ends. Recorded once it has (or has not) taken effect.</summary>
public sealed record NemesisValue : OperationValue
{
    /// <summary>Name of the kind of fault.</summary>
    public required string Fault { get; init; }

    /// <summary>Number of this fault in the run; begin and end have the same.</summary>
    public required int Number { get; init; }

    public required FaultEdge Edge { get; init; }

    /// <summary>Nodes, links or clients it is about.</summary>
    public required IReadOnlyList<string> Targets { get; init; }

    /// <summary>
    /// Whether the effect was verified: for example, the nodes cannot connect (begin) or can again (end). False makes the verdict unknown.
    /// </summary>
    public bool TookEffect { get; init; }

    /// <summary>
    /// Whether the fault had no target or was masked by another fault; <see cref="Proof"/> gives the reason. The verdict is unknown only if
    /// this kind of fault never took effect. With <c>areFaultsDrawn</c>, any effective fault is enough.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSkipped { get; init; }

    /// <summary>How it was found, in words.</summary>
    public string? Proof { get; init; }

    public override string ToString() => $"{Fault} {Edge.ToString().ToLowerInvariant()} of {string.Join(' ', Targets)}";
}

/// <summary>How far the run has come; each is recorded when it begins.</summary>
public enum RunPhase : byte
{
    [JsonStringEnumMemberName("workload")]
    Workload,

    /// <summary>No fault is active any more.</summary>
    [JsonStringEnumMemberName("healed")]
    Healed,

    /// <summary>The cluster reported recovery (type ok), or did not recover in time (type fail).</summary>
    [JsonStringEnumMemberName("recovered")]
    Recovered,

    [JsonStringEnumMemberName("final-reads")]
    FinalReads,

    /// <summary>All final reads have completed. Without this phase the verdict is unknown.</summary>
    [JsonStringEnumMemberName("done")]
    Done,
}

/// <summary><c>phase</c> of the run.</summary>
public sealed record PhaseValue : OperationValue
{
    public required RunPhase Phase { get; init; }

    public override string ToString() => Phase.ToString();
}

/// <summary>
/// <c>probe</c>: tests after healing whether a partition accepts and delivers messages (L15). Only type ok means that it does.
/// </summary>
public sealed record ProbeValue : OperationValue
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    public override string ToString() => $"{Topic}-{Partition}";
}

/// <summary>A batch on a replica, for the comparison of replicas byte for byte.</summary>
public sealed record BatchDigest(long Base, long Last, uint Crc);

/// <summary>
/// <c>final-read</c>: a part of one partition, read from the start at one replica (the event's node) after the healing. Long partitions
/// come in several events; the last one has <see cref="IsLast"/>.
/// </summary>
public sealed record FinalReadValue : OperationValue
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    public required IReadOnlyList<HistoryRecord> Records { get; init; }

    /// <summary>First offset of the log there.</summary>
    public long Start { get; init; }

    /// <summary>The offset after the last one read. In the last part, this is the high watermark.</summary>
    public required long End { get; init; }

    /// <summary>The whole partition has been read with this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLast { get; init; }

    /// <summary>Read from the node's files, where that was done; empty when there was nothing in them.</summary>
    public IReadOnlyList<BatchDigest>? Batches { get; init; }

    public override string ToString() => $"{Topic}-{Partition} {Start}..{End} {Records.Count} records";
}
