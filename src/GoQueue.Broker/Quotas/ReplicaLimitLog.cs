using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// Rejects partitions and groups that a node's memory cannot hold, or that exceed the tenant's share of that memory (docs/adr/0081). It
/// assumes that all nodes have as much memory as this one. Reassignments pass, so that an operator can always drain a node.
/// </summary>
internal sealed class ReplicaLimitLog(IMetadataLog log, SharedResource limit) : IMetadataLog
{
    /// <summary>After this many conflicts, the command is proposed unconditionally, so that a busy cluster does not starve it.</summary>
    private const int MaxConflicts = 8;

    /// <summary>Groups may exceed the limit by this factor, so that the last admitted topics can be consumed.</summary>
    private const double GroupAllowance = 1.05;

    private readonly SemaphoreSlim nearLimit = new(1, 1);
    private long partitionsInFlight;

    public MetadataImage Image => log.Image;

    public ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken) =>
        GrowthOf(log.Image, command) is { } growth ? ProposeAsync(command, growth.Partitions.Count, cancellationToken)
        : CheckGroup(log.Image, command) is { } exceeded ? new(new MetadataOutcome.Refused(exceeded))
        : log.ProposeAsync(command, cancellationToken);

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        log.WaitForChangeAsync(seenVersion, cancellationToken);

    /// <summary>The log belongs to the node.</summary>
    public ValueTask DisposeAsync() => default;

    private static Growth? GrowthOf(MetadataImage image, MetadataCommand command) =>
        command switch
        {
            CreateTopicCommand create when !image.TryGetTopic(create.Name, out _) => new(
                create.Name,
                create.Partitions,
                create.Settings.ReplicationFactor
            ),
            AddPartitionsCommand add when image.TryGetTopic(add.Topic, out TopicImage? topic) => new(
                topic.Name,
                add.Added,
                topic.Settings.ReplicationFactor
            ),
            RestoreTopicCommand restore when image.DeletedTopics.TryGet(restore.Id, out DeletedTopic? deleted) => new(
                restore.Name,
                deleted.Topic.Partitions,
                deleted.Topic.Settings.ReplicationFactor
            ),
            AlterTopicCommand alter
                when image.TryGetTopic(alter.Id, out TopicImage? topic)
                    && alter.Settings.ReplicationFactor > topic.Settings.ReplicationFactor => new(
                topic.Name,
                topic.Partitions,
                alter.Settings.ReplicationFactor,
                topic.Settings.ReplicationFactor
            ),
            _ => null,
        };

    /// <summary>The group of a dead-letter topic passes, so that an operator can always redrive or discard.</summary>
    private Error? CheckGroup(MetadataImage image, MetadataCommand command)
    {
        if (
            (command as CreateGroupCommand ?? (command as DeclareGroupCommand)?.Group) is not { Name: var name }
            || image.TryGetGroup(name, out _)
            || (DeadLetterTopic.IsDeadLetterTopic(name) && image.TryGetTopic(name, out _))
        )
        {
            return null;
        }

        ReplicaLoad load = new(image);
        if (2 * load.UpperBound() <= limit.Capacity)
        {
            return null;
        }

        string tenant = image.Tenants.OwnerOf(name);
        Dictionary<string, double[]> tenants = load.ByTenant();
        bool fits = Enumerable
            .Range(0, load.NodeCount)
            .Select(node => UsageOf(image, tenants, tenant, node))
            .All(static one => one.Own <= (one.Share * GroupAllowance) + ReplicaLoad.PerQueue);
        return fits ? null : Exceeded(image, name, $"group {name}, which counts as up to {ReplicaLoad.PerQueue} replicas,");
    }

    private async ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, int count, CancellationToken cancellationToken)
    {
        ReplicaLoad load = new(log.Image);
        long inFlight = Interlocked.Add(ref partitionsInFlight, count);
        try
        {
            // Half of the capacity is within every share, even if all nodes admit as many partitions concurrently.
            if (2 * (load.UpperBound() + (load.NodeCount * inFlight)) <= limit.Capacity)
            {
                return await log.ProposeAsync(command, cancellationToken);
            }

            await nearLimit.EnterAsync(cancellationToken);
            try
            {
                return await ProposeNearLimitAsync(command);
            }
            finally
            {
                nearLimit.Release();
            }
        }
        finally
        {
            Interlocked.Add(ref partitionsInFlight, -count);
        }
    }

    /// <summary>
    /// If the same request on every node would exceed the limit, the command applies only to the metadata that was checked. Not
    /// cancellable: a client that disconnects must not admit the next request while its proposal is in flight.
    /// </summary>
    private async ValueTask<Result<MetadataOutcome>> ProposeNearLimitAsync(MetadataCommand command)
    {
        for (int conflicts = 0; ; conflicts++)
        {
            MetadataImage image = log.Image;
            ReplicaLoad load = new(image);
            Growth? growth = GrowthOf(image, command);
            double timesItFits = growth is null ? double.MaxValue : TimesItFits(image, load, growth);
            if (timesItFits < 1)
            {
                return new MetadataOutcome.Refused(Exceeded(image, growth!.Topic, $"the {growth.Partitions.Count} partitions"));
            }

            if (
                timesItFits >= load.NodeCount
                || conflicts == MaxConflicts
                || command.BasedOn is not null
                || image.Level < FeatureLevel.ClusterQuotas
            )
            {
                return await log.ProposeAsync(command, CancellationToken.None);
            }

            Result<MetadataOutcome> result = await log.ProposeAsync(command with { BasedOn = image.Version }, CancellationToken.None);
            if (!result.IsOk || result.Value.Error?.Code != ErrorCode.PreconditionFailed)
            {
                return result;
            }
        }
    }

    private double TimesItFits(MetadataImage image, ReplicaLoad load, Growth growth)
    {
        string tenant = image.Tenants.OwnerOf(growth.Topic);
        Dictionary<string, double[]> tenants = load.ByTenant();
        double[] after = load.Of(growth.Partitions, growth.ReplicationFactor);
        double[]? before = growth.FormerFactor is { } former ? load.Of(growth.Partitions, former) : null;
        double times = double.MaxValue;
        for (int node = 0; node < after.Length; node++)
        {
            (double own, double share) = UsageOf(image, tenants, tenant, node);
            double more = after[node] - (before?[node] ?? 0);

            // A few partitions on other nodes pass, so that one full node does not block the cluster.
            times = more > 0.99 ? Math.Min(times, (share - own) / more) : times;
        }

        return times;
    }

    private (double Own, double Share) UsageOf(MetadataImage image, Dictionary<string, double[]> tenants, string tenant, int node)
    {
        double own = tenants.GetValueOrDefault(tenant)?[node] ?? 0;
        double others = tenants.Values.Sum(one => one[node]) - own;
        return (own, image.Tenants.Count == 0 ? limit.Capacity : limit.ShareOf(tenant, (long)others));
    }

    private Error Exceeded(MetadataImage image, string name, string what) =>
        new(
            ErrorCode.QuotaExceeded,
            $"{what} would exceed "
                + (image.Tenants.Count == 0 ? string.Empty : $"the share of tenant {image.Tenants.OwnerOf(name)} in ")
                + $"the {limit.Capacity} replicas that the memory of a node can hold; {limit.Remedy}"
        );

    /// <param name="FormerFactor">The replication factor before the command, if the partitions already exist.</param>
    private sealed record Growth(string Topic, IReadOnlyList<PartitionImage> Partitions, int ReplicationFactor, int? FormerFactor = null);
}
