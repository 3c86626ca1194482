namespace GoQueue.Broker.Operations;

/// <summary>When the broker acknowledges a publish.</summary>
public enum Acks
{
    /// <summary>Immediately, with no guarantee.</summary>
    None = 0,

    /// <summary>When the leader has stored the batch according to the topic's flush mode.</summary>
    Leader = 1,

    /// <summary>When the high watermark has passed it: every in-sync replica has it (docs/internals/rules.md R1).</summary>
    All = 2,
}
