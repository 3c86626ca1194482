using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Planning;

/// <summary>A quorum for dry runs, which reads the real status but only records requested changes.</summary>
internal sealed class DryRunQuorum(IMetadataQuorum quorum) : IMetadataQuorum
{
    public List<PlannedChange> Changes { get; } = [];

    public QuorumStatus Status => quorum.Status;

    public ValueTask WaitForStatusChangeAsync(long seen, CancellationToken cancellationToken) =>
        quorum.WaitForStatusChangeAsync(seen, cancellationToken);

    public ValueTask<Result<long>> ReadIndexAsync(CancellationToken cancellationToken) => quorum.ReadIndexAsync(cancellationToken);

    public ValueTask<Error?> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken) =>
        RecordChange("controller", Status.Leader?.ToString(), target.ToString());

    public ValueTask<Error?> AddLearnerAsync(QuorumMember member, CancellationToken cancellationToken) =>
        RecordChange(RoleLabelOf(member.Node), null, "learner");

    public ValueTask<Error?> PromoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        RecordChange(RoleLabelOf(node), RoleOf(node), "voter");

    public ValueTask<Error?> DemoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        RecordChange(RoleLabelOf(node), RoleOf(node), "learner");

    public ValueTask<Error?> RemoveAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        RecordChange(RoleLabelOf(node), RoleOf(node), null);

    private static string RoleLabelOf(NodeId node) => $"quorum role of {node}";

    private string? RoleOf(NodeId node) =>
        Status.Members.FirstOrDefault(member => member.Member.Node == node)?.Role.ToString().ToLowerInvariant();

    private ValueTask<Error?> RecordChange(string what, string? from, string? to)
    {
        if (from != to)
        {
            Changes.Add(new PlannedChange(what, from, to));
        }

        return default;
    }
}
