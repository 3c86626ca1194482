namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>A published message, or a redriven copy of one.</summary>
internal sealed class Message(int serial, string key, Call publish)
{
    public int Serial => serial;

    public string Key => key;

    /// <summary>Without a key in its record, a message has a key of its own in the ledger.</summary>
    public bool HasKey => !key.StartsWith("none-", StringComparison.Ordinal);

    public Call Publish => publish;

    /// <summary>For a copy, the position of its dead letter.</summary>
    public string Origin { get; init; } = "";

    /// <summary>For a copy, the only group that receives it.</summary>
    public string? Target { get; set; }

    public double? Due { get; init; }

    public int? Ttl { get; set; }

    public bool IsFiltered { get; init; }

    public bool IsTombstone { get; init; }

    /// <summary>Whether it was sent through SQS or SNS, which set other headers.</summary>
    public bool IsOfSqs { get; init; }

    /// <summary>Whether it was published to the SNS topic.</summary>
    public bool IsNotification { get; set; }

    /// <summary>The sequence number that a FIFO topic has returned, and the call that has received it.</summary>
    public (ulong Number, Call Call)? Sequence { get; set; }

    /// <summary>Whether the key is also a unique id.</summary>
    public bool IsUnique { get; init; }

    public bool Replaces { get; set; }

    /// <summary>Whether a delivery can have failed without reaching a client.</summary>
    public bool MayHaveLostLease { get; init; }

    /// <summary>Whether the broker has dropped it as the duplicate of a unique job.</summary>
    public bool IsDuplicate { get; set; }

    /// <summary>Whether it was confirmed after the backup that a forced promotion has taken.</summary>
    public bool IsCut { get; set; }

    public (int Partition, long Offset)? Position { get; set; }

    /// <summary>When a client learned the position.</summary>
    public double LocatedAt { get; set; } = Call.Never;

    /// <summary>When an operator saw that the log starts after the message.</summary>
    public double DeletedAt { get; set; } = Call.Never;

    /// <summary>When an operator first saw that compaction has removed the message.</summary>
    public double CompactedAt { get; set; } = Call.Never;

    public List<Entry> Entries { get; } = [];

    /// <summary>The features that took effect on the message.</summary>
    public List<(Feature Feature, double Time)> Effects { get; } = [];

    /// <summary>The earliest time at which it can have entered the log.</summary>
    public double Earliest => Math.Max(publish.Start, (Due ?? 0) - Ledger.Skew);

    /// <summary>Returns whether it certainly entered the log before another message.</summary>
    public bool Precedes(Message other) =>
        !IsCut && (LocatedAt < other.Earliest || (publish == other.Publish && Position?.Offset < other.Position?.Offset));

    /// <summary>Returns whether it can have been stored after another run of its id. A redriven run must have been delivered first.</summary>
    public bool MayReplace(Message run) =>
        Replaces
        && run != this
        && run.IsUnique
        && (run.Origin.Length == 0 || run.Entries.Exists(static one => one.Step == Step.Delivered) || run.MayHaveLostLease)
        && run.Key == key
        && !publish.IsRejected
        && !publish.Precedes(run.Publish);

    /// <summary>A delayed message stays in its partition when its key moves. As in Pulsar, it then has no order.</summary>
    public bool SharesOrderWith(Message other) =>
        !Allowance.MovedDelay.If(
            (Due is not null && Position?.Partition < other.Position?.Partition)
                || (other.Due is not null && other.Position?.Partition < Position?.Partition)
        );

    public override string ToString() =>
        $"{(Replaces ? "replacing " : "")}message {serial} {Origin} of key {key} at {Position}, published {publish}, due {Due:0}, TTL {Ttl}, deleted {DeletedAt:0}, compacted {CompactedAt:0}"
        + string.Concat(Entries.OrderBy(static one => one.Call.Start).Select(static one => $"\n    {one}"));
}

/// <summary>A record as a client has read it.</summary>
internal sealed record SeenRecord(
    int Serial,
    string? Key,
    int Partition,
    long Offset,
    double Time,
    IReadOnlyDictionary<string, string> Headers
);
