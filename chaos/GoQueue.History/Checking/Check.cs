using GoQueue.History.Events;

namespace GoQueue.History.Checking;

/// <summary>One family of anomalies: folds over the events, each given once, in their order.</summary>
internal abstract class Check(CheckContext context)
{
    protected CheckContext Context { get; } = context;

    /// <summary>Called when an operation is invoked.</summary>
    public virtual void Invoked(HistoryEvent invocation) { }

    /// <summary>Called when an operation completes. Operations that never complete count as info (unknown outcome).</summary>
    public virtual void Completed(HistoryEvent invocation, HistoryEvent outcome) { }

    /// <summary>Called for an observation.</summary>
    public virtual void Observed(HistoryEvent seen) { }

    /// <summary>Called after the last event, for checks that need the whole history.</summary>
    public virtual void Finish() { }

    protected void Report(
        string id,
        string text,
        HistoryEvent at,
        int? partition = null,
        long? offset = null,
        AnomalyLevel? level = null
    ) => Context.Findings.Report(id, text, at, partition is { } index ? Context.Partitions.Name(index) : null, offset, level);

    protected void Report(
        string id,
        string text,
        ReadOnlySpan<long> events,
        int? partition = null,
        long? offset = null,
        AnomalyLevel? level = null
    ) => Context.Findings.Report(id, text, events, partition is { } index ? Context.Partitions.Name(index) : null, offset, level);
}
