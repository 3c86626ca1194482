using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Groups;

/// <summary>Makes the consumers of a run's two groups.</summary>
internal sealed class GroupClients(AnyNode nodes, WorkloadPlan plan, IHistoryRecorder recorder)
{
    /// <summary>The exclusive group's session timeout. It is short, so that a killed or silent member is evicted during the run.</summary>
    public static readonly TimeSpan Session = TimeSpan.FromSeconds(3);

    /// <param name="name">The consumer name sent to the broker.</param>
    public Worker Worker(string name, Random random) => new(new RecordingQueueClient(nodes, plan, recorder, name), random);

    public Latecomer Latecomer(string name, Random random) => new(new RecordingQueueClient(nodes, plan, recorder, name), random);

    public Member Member(Random random) => new(new RecordingMemberClient(nodes, plan, recorder, Session), Session, random);
}
