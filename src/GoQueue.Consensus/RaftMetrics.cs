using System.Diagnostics.Metrics;

namespace GoQueue.Consensus;

/// <summary>The instruments of this module, <c>goqueue.raft.*</c>.</summary>
internal sealed class RaftMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<long> elections;
    private readonly Counter<long> proposals;

    public RaftMetrics(IMeterFactory factory, Feed<StatusFacts> status)
    {
        meter = factory.Create("GoQueue.Raft");
        elections = meter.CreateCounter<long>("goqueue.raft.elections", description: "Elections started by this node.");
        proposals = meter.CreateCounter<long>(
            "goqueue.raft.proposals",
            description: "Metadata changes proposed by this node that were committed."
        );
        meter.CreateObservableGauge("goqueue.raft.term", () => status.Newest.Term, description: "Term of the metadata quorum.");
        meter.CreateObservableGauge(
            "goqueue.raft.commit",
            () => status.Newest.Commit,
            description: "Commit index of the metadata log known to this node."
        );
        meter.CreateObservableGauge(
            "goqueue.raft.applied",
            () => status.Newest.Applied,
            description: "Last entry of the metadata log applied on this node."
        );
        meter.CreateObservableGauge(
            "goqueue.raft.leader",
            () => status.Newest.MayAct ? 1 : 0,
            description: "1 on the node that leads the metadata quorum."
        );
    }

    public void ElectionStarted() => elections.Add(1);

    public void Decided(int count) => proposals.Add(count);

    public void Dispose() => meter.Dispose();
}
