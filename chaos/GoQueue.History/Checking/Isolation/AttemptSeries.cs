using GoQueue.History.Events;

namespace GoQueue.History.Checking.Isolation;

/// <summary>The repetitions of one request through one node during a lasting fault. Times are nanoseconds since the fault began.</summary>
internal sealed class AttemptSeries(AttemptValue request, string? node)
{
    /// <summary>The time that a cluster with default settings has to adapt to a fault.</summary>
    public static readonly long Bound = CheckContext.Nanos(15_000);

    private readonly List<HistoryEvent> lateResponses = [];
    private long? failingSince;

    public AttemptKind Kind => request.Kind;

    /// <summary>The longest time from the start of an attempt until the next success, or until the last failure.</summary>
    public long LongestOutage { get; private set; }

    /// <summary>The first attempt that began after the bound and failed, or that ended an outage longer than the bound.</summary>
    public HistoryEvent? Violation { get; private set; }

    /// <summary>Whether an attempt began after the bound.</summary>
    public bool IsTested { get; private set; }

    /// <summary>The successful attempts after the bound whose names differ from those of the previous one.</summary>
    public IReadOnlyList<HistoryEvent> LateResponses => lateResponses;

    public void Add(HistoryEvent seen, long ended)
    {
        AttemptValue attempt = seen.As<AttemptValue>();
        long began = Math.Max(0, ended - CheckContext.Nanos(attempt.Millis));
        long outage = ended - (failingSince ?? began);
        bool isOk = seen.Type == EventType.Ok;
        bool isLate = began >= Bound;
        LongestOutage = Math.Max(LongestOutage, outage);
        IsTested |= isLate;
        failingSince = isOk ? null : failingSince ?? began;
        if (isOk ? outage > Bound : isLate)
        {
            Violation ??= seen;
        }

        if (isOk && isLate && attempt.Names is { } names && (lateResponses.Count == 0 || !names.SequenceEqual(NamesOf(lateResponses[^1]))))
        {
            lateResponses.Add(seen);
        }
    }

    /// <summary>Returns whether the request must succeed if the cluster serves this core.</summary>
    public bool IsOwedBy(IReadOnlyList<string> core) =>
        (node is null || core.Contains(node)) && (request.Replicas is null || request.Replicas.Count(core.Contains) >= request.MinInSync);

    public static IReadOnlyList<string> NamesOf(HistoryEvent response) => response.As<AttemptValue>().Names ?? [];

    public override string ToString() => node is null ? request.Request : $"{request.Request} through {node}";
}
