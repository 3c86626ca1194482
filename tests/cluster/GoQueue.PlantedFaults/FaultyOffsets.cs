using GoQueue.Broker.Positions;
using GoQueue.Core;

namespace GoQueue.PlantedFaults;

/// <summary>Acknowledges some commits of Kafka clients without storing them.</summary>
internal sealed class FaultyOffsets(IOffsetRequests offsets, FaultSource source) : IOffsetRequests
{
    public ValueTask<Error> CommitAsync(OffsetCommit commit, CancellationToken cancellationToken) =>
        source.Shows() ? default : offsets.CommitAsync(commit, cancellationToken);

    public ValueTask<Error?> CatchUpAsync(CancellationToken cancellationToken) => offsets.CatchUpAsync(cancellationToken);

    public ValueTask<Result<IReadOnlyList<FetchedOffset>>> FetchAsync(
        string group,
        IReadOnlyList<TopicPartition>? partitions,
        CancellationToken cancellationToken
    ) => offsets.FetchAsync(group, partitions, cancellationToken);

    public ValueTask<Result<IReadOnlySet<TopicId>>> DeleteAsync(
        string group,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) => offsets.DeleteAsync(group, partitions, cancellationToken);
}
