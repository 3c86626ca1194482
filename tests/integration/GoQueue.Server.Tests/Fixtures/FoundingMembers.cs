using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Server.Tests.Fixtures;

/// <summary>A quorum that knows its founding members and nothing else.</summary>
internal sealed class FoundingMembers(params QuorumMember[] voters) : IMetadataQuorum
{
    public QuorumMember[] Voters => voters;

    public Func<Result<long>> Read { get; init; } = static () => throw new NotSupportedException();

    public QuorumStatus Status { get; } =
        new()
        {
            Sequence = 1,
            Leader = null,
            IsLeader = false,
            Term = 9,
            CommitIndex = 0,
            AppliedIndex = 0,
            Members = [.. voters.Select(static voter => new QuorumMemberStatus(voter, QuorumRole.Voter, null, null, false))],
        };

    public async ValueTask WaitForStatusChangeAsync(long seen, CancellationToken cancellationToken) =>
        await Task.Delay(Timeout.Infinite, cancellationToken);

    public ValueTask<Result<long>> ReadIndexAsync(CancellationToken cancellationToken) => new(Read());

    public ValueTask<Error?> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<Error?> AddLearnerAsync(QuorumMember member, CancellationToken cancellationToken) => throw new NotSupportedException();

    public ValueTask<Error?> PromoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<Error?> DemoteAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<Error?> RemoveAsync(NodeId node, Guid incarnation, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
