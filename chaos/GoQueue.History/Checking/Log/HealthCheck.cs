using GoQueue.History.Events;

namespace GoQueue.History.Checking.Log;

/// <summary>L16: no node reports a healthy cluster while clients cannot write to a partition.</summary>
internal sealed class HealthCheck(CheckContext context) : Check(context)
{
    private static readonly long OutageBound = CheckContext.Nanos(15_000);

    /// <summary>Clients need some time to notice a recovery, so only a report that lasts this long counts.</summary>
    private static readonly long Grace = CheckContext.Nanos(10_000);

    /// <summary>A longer pause between two attempts, or between two reports of a node, starts a new period.</summary>
    private static readonly long MaxPause = CheckContext.Nanos(5_000);

    private readonly SortedDictionary<int, Outage> partitions = [];
    private readonly Dictionary<string, (long Since, long Last)> healthy = [];
    private readonly HashSet<int> clientFaults = [];
    private bool isOver;

    public override void Invoked(HistoryEvent invocation)
    {
        if (OutageOf(invocation) is { } outage)
        {
            if (!outage.IsTried(invocation.Time))
            {
                outage.Restart(invocation);
            }

            outage.Open++;
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (OutageOf(invocation) is { } tried)
        {
            tried.Open--;
            tried.LastAttempt = outcome.Time;
        }

        if (outcome.Type == EventType.Ok)
        {
            OutageOf(outcome)?.Restart(outcome);
        }
    }

    public override void Observed(HistoryEvent seen)
    {
        switch (seen.Value)
        {
            case PhaseValue { Phase: RunPhase.Healed }:
                isOver = true;
                break;
            case NemesisValue fault when fault.Fault.Contains("client", StringComparison.Ordinal):
                // The cluster cannot know that its clients are paused or cut off.
                _ = fault.Edge == FaultEdge.End ? clientFaults.Remove(fault.Number) : clientFaults.Add(fault.Number);
                healthy.Clear();
                break;
            case MetadataValue { IsHealthy: false }:
                healthy.Remove(seen.Node ?? "");
                break;
            case MetadataValue { IsHealthy: true } when !isOver && clientFaults.Count == 0:
                SaysHealthy(seen.Node ?? "", seen);
                break;
            default:
                break;
        }
    }

    private void SaysHealthy(string node, HistoryEvent seen)
    {
        bool continues = healthy.TryGetValue(node, out (long Since, long Last) period) && seen.Time - period.Last <= MaxPause;
        long since = continues ? period.Since : seen.Time;
        healthy[node] = (since, seen.Time);
        foreach ((int partition, Outage outage) in partitions)
        {
            long length = seen.Time - outage.Since;
            if (seen.Time - since >= Grace && length >= OutageBound && outage.IsTried(seen.Time))
            {
                Report(
                    "L16",
                    $"node {node} reports a healthy cluster, but no send has succeeded for {length / 1_000_000} ms",
                    [outage.Event, seen.Index],
                    partition
                );
                outage.Restart(seen);
            }
        }
    }

    private Outage? OutageOf(HistoryEvent operation)
    {
        if (operation.Value is not SendValue { Partition: { } index } send)
        {
            return null;
        }

        int partition = Context.Partitions.Number(send.Topic, index);
        return partitions.TryGetValue(partition, out Outage? outage) ? outage : partitions[partition] = new Outage();
    }

    /// <summary>The current period in which clients have tried a partition without success.</summary>
    private sealed class Outage
    {
        public long Since { get; private set; }

        public long Event { get; private set; }

        public int Open { get; set; }

        public long? LastAttempt { get; set; }

        public bool IsTried(long now) => Open > 0 || now - LastAttempt <= MaxPause;

        public void Restart(HistoryEvent at) => (Since, Event) = (at.Time, at.Index);
    }
}
