using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups;

/// <summary>
/// Restores a backup. Import the metadata first. Then, for each topic: plan it, open and write each partition, and commit it. A topic is
/// invisible until the commit, so clients never see a part of it. Every step is idempotent. Thread-safe.
/// </summary>
public sealed class RestoreRequests
{
    /// <summary>The position of a complete upload.</summary>
    public const long Complete = RestoreStaging.Complete;

    public const int MaxWriteBytes = 4 << 20;

    private const int MaxConcurrentInstalls = 64;

    private readonly BrokerOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly PartitionTable partitions;
    private readonly StagingNodes nodes;

    internal RestoreRequests(
        BrokerOptions options,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        PartitionTable partitions,
        RestoreStaging staging
    )
    {
        this.options = options;
        this.environment = environment;
        this.metadata = metadata;
        this.partitions = partitions;
        nodes = new StagingNodes(options.Node, staging, environment);
    }

    internal StagingNodes Nodes => nodes;

    /// <summary>
    /// Imports entries other than topics, and returns warnings. Errors: InvalidArgument, SchemaIdMismatch, PreconditionFailed.
    /// </summary>
    /// <param name="topic">For offsets, the id of the planned topic.</param>
    public ValueTask<Result<string[]>> ImportMetadataAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> entries,
        string prefix,
        TopicId? topic,
        bool validateOnly,
        CancellationToken cancellationToken
    ) => new MetadataRestore(environment, metadata, prefix, topic).ImportAsync(entries, validateOnly, cancellationToken);

    /// <summary>Changes nothing. Errors: TopicAlreadyExists, UnknownTenant, InvalidArgument, MetadataUnavailable.</summary>
    /// <param name="validateOnly">Returns only the id, because the topic's tenant may not have been imported yet.</param>
    public async ValueTask<Result<RestorePlan>> PlanAsync(
        string backupId,
        ReadOnlyMemory<byte> entry,
        string prefix,
        bool validateOnly,
        CancellationToken cancellationToken
    )
    {
        if (!SavedTopic.Read(entry.Span, prefix).TryGet(out SavedTopic? saved, out Error error))
        {
            return error;
        }

        if (
            (await BackupRequests.CheckClusterAsync(environment, metadata, cancellationToken) ?? metadata.Image.Role.Rejection) is
            { } unusable
        )
        {
            return unusable;
        }

        MetadataImage image = metadata.Image;
        TopicId id = saved.IdIn(image, backupId);
        bool isRestored = image.TryGetTopic(id, out _);
        return !isRestored && CheckName(image, saved) is { } exposed ? exposed
            : isRestored || validateOnly ? new RestorePlan(id, isRestored)
            : image.TryGetTopic(saved.Name, out _) ? new Error(ErrorCode.TopicAlreadyExists, $"topic {saved.Name} already exists")
            : CheckTenant(image, saved.Name) is { } unknown ? unknown
            : Place(saved, id, image);
    }

    /// <summary>Starts or resumes an upload, and returns the number of bytes that all replicas have.</summary>
    /// <param name="groups">The groups whose cursors are restored, by their names in the backup.</param>
    public async ValueTask<Result<long>> OpenAsync(
        TopicPartition partition,
        NodeList inSync,
        int segmentBytes,
        IEnumerable<string> groups,
        string prefix,
        CancellationToken cancellationToken
    )
    {
        if (await BackupRequests.CheckClusterAsync(environment, metadata, cancellationToken) is { } unusable)
        {
            return unusable;
        }

        Dictionary<string, GroupId> ids = new(StringComparer.Ordinal);
        foreach (string name in groups)
        {
            if (!metadata.Image.TryGetGroup(prefix + name, out GroupImage? group))
            {
                return new Error(ErrorCode.UnknownGroup, $"group {prefix + name} has not been imported, or was deleted during the restore");
            }

            ids[name] = group.Id;
        }

        ImportOptions import = new(segmentBytes, KeepsSchedules: prefix.Length == 0, ids);
        return await nodes.CallAsync(inSync, new StagingCall(StagingStep.Open, partition, Data: import.Encode()), cancellationToken);
    }

    /// <summary>
    /// Returns the number of bytes that all replicas have. Errors: PreconditionFailed (open again), InvalidArgument, DiskFull.
    /// </summary>
    public async ValueTask<Result<long>> WriteAsync(
        TopicPartition partition,
        NodeList inSync,
        long position,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken
    ) =>
        position < 0 || data.Length > MaxWriteBytes
            ? new Error(ErrorCode.InvalidArgument, $"an upload needs a position of 0 or more and at most {MaxWriteBytes} bytes per request")
            : await nodes.CallAsync(inSync, new StagingCall(StagingStep.Write, partition, position, data), cancellationToken);

    /// <summary>Creates the topic. Errors: PreconditionFailed (an upload is incomplete), TopicAlreadyExists, InvalidArgument.</summary>
    /// <param name="acls">The ACL entries of the backup.</param>
    public async ValueTask<Error?> CommitAsync(
        TopicId id,
        ReadOnlyMemory<byte> entry,
        string prefix,
        IReadOnlyList<RestoreReplicas> placement,
        IEnumerable<ReadOnlyMemory<byte>> acls,
        CancellationToken cancellationToken
    )
    {
        List<AccessRule> rules = [];
        foreach (ReadOnlyMemory<byte> acl in acls)
        {
            if (!BackupEntries.Decode(acl.Span).TryGet(out MetadataImage? decoded, out Error unreadable))
            {
                return unreadable;
            }

            rules.AddRange(decoded.Access.Rules);
        }

        return SavedTopic.Read(entry.Span, prefix).TryGet(out SavedTopic? saved, out Error error)
            ? CheckName(metadata.Image, saved) ?? await CommitAsync(id, saved, placement, rules, cancellationToken)
            : error;
    }

    internal static Error? CheckTenant(MetadataImage image, string topic) =>
        TenantName.Of(topic) is { } tenant && !image.Tenants.Contains(tenant)
            ? new Error(ErrorCode.UnknownTenant, $"tenant {tenant} does not exist; create it with `goqueue tenant create {tenant}`")
            : null;

    /// <summary>Adds the ACLs that deny access to the source topic, and then creates the topic.</summary>
    internal async ValueTask<Error?> CommitAsync(
        TopicId id,
        SavedTopic saved,
        IReadOnlyList<RestoreReplicas> placement,
        IEnumerable<AccessRule> savedAcls,
        CancellationToken cancellationToken
    )
    {
        if (placement.Count != saved.Topic.Partitions.Count)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"topic {saved.Name} has {saved.Topic.Partitions.Count} partitions, not {placement.Count}"
            );
        }

        foreach (AccessRule denial in RestoredAccess.MissingDenials(metadata.Image, savedAcls, saved.Sources, saved.Topic.Name, saved.Name))
        {
            if (await ProposeAsync(BackupEntries.Of(denial), cancellationToken) is { Code: not ErrorCode.None } rejection)
            {
                return rejection;
            }
        }

        if ((await InstallAsync(id, placement, cancellationToken)).TryGet(out long highest, out Error error))
        {
            // Kafka clients ignore a leader whose epoch is below one that they have seen. See also TopicRequests.Place.
            highest = Math.Max(highest, saved.Topic.Partitions.Max(static partition => partition.LeaderEpoch.Value));
            LeaderEpoch epoch = new((int)Math.Max(highest + 1, Math.Min(metadata.Image.Version, int.MaxValue / 2)));
            error = await ProposeAsync(saved.ToEntry(id, placement, epoch, UnixMillis.From(environment.Time)), cancellationToken);
        }

        // An earlier attempt may have committed the topic.
        if (
            error.Code != ErrorCode.None
            && (await environment.CatchUpAsync(cancellationToken) is not null || !metadata.Image.TryGetTopic(id, out _))
        )
        {
            return error;
        }

        await FinishAsync(id, cancellationToken);
        return null;
    }

    /// <summary>Deletes the uploads of an uncommitted topic, and returns warnings. Errors: PreconditionFailed (it is committed).</summary>
    public async ValueTask<Result<string[]>> CancelAsync(TopicId id, CancellationToken cancellationToken)
    {
        if (await ProposeAsync(BackupEntries.OfCancelled(id), cancellationToken) is { Code: not ErrorCode.None } error)
        {
            return error;
        }

        Result<long> discarded = await DiscardAsync(id, cancellationToken);
        return metadata
            .Image.Brokers.Where(static broker => broker.IsFenced)
            .Select(static broker => $"node {broker.Node}: it is offline")
            .Concat(discarded.IsOk ? [] : [discarded.Error.Detail])
            .Select(static node => $"uploaded data may remain until the next restore on {node}")
            .ToArray();
    }

    /// <summary>Waits until the local replicas of committed topics are open, and deletes the uploads that are left.</summary>
    internal async Task FinishAsync(TopicId id, CancellationToken cancellationToken)
    {
        await partitions.ReachedAsync(metadata.Image.Version).UnlessCancelledAsync(cancellationToken);
        await DiscardAsync(id, cancellationToken); // an earlier attempt may have chosen other replicas
    }

    /// <summary>Deletes each running node's uncommitted replicas, except the given ones. An unreachable node keeps its replicas.</summary>
    internal Task PruneAsync(Func<NodeId, IEnumerable<TopicPartition>> kept, CancellationToken cancellationToken) =>
        TaskWaiting.AllAsync(
            from node in RunningNodes()
            let names = Encoding.UTF8.GetBytes(string.Join(' ', kept(node)))
            select nodes.CallAsync(NodeList.Of(node), new StagingCall(StagingStep.Prune, default, Data: names), cancellationToken)
        );

    internal Result<RestorePlan> Place(SavedTopic saved, TopicId id, MetadataImage image)
    {
        TopicSettings original = saved.Topic.Settings;
        if (image.Brokers.Count < Math.Min(original.ReplicationFactor, environment.Quorum?.Status.Members.Count ?? 0))
        {
            return new Error(ErrorCode.MetadataUnavailable, $"only {image.Brokers.Count} of the cluster's nodes are registered; retry");
        }

        if (!saved.Place(image, id, options.Node).TryGet(out RestoreReplicas[]? placement, out Error error))
        {
            return error;
        }

        TopicSettings settings = saved.SettingsFor(placement[0].Replicas.Count);
        return new RestorePlan(id, IsRestored: false)
        {
            Partitions = placement,
            SegmentBytes = PartitionLoopOptions.SegmentBytesOf(settings, options.MaxSegmentBytes),
            Warnings =
                settings.ReplicationFactor == original.ReplicationFactor
                    ? []
                    :
                    [
                        $"topic {saved.Name} gets replicationFactor {settings.ReplicationFactor} and minInSyncReplicas "
                            + $"{settings.MinInSyncReplicas}, because the cluster has fewer than {original.ReplicationFactor} nodes",
                    ],
        };
    }

    /// <summary>Returns the highest leader epoch in the uploaded logs.</summary>
    internal async Task<Result<long>> InstallAsync(
        TopicId id,
        IReadOnlyList<RestoreReplicas> placement,
        CancellationToken cancellationToken
    )
    {
        Result<long>[] epochs = new Result<long>[placement.Count];
        foreach (int[] some in Enumerable.Range(0, placement.Count).Chunk(MaxConcurrentInstalls))
        {
            await TaskWaiting.AllAsync(
                some.Select(async i =>
                    epochs[i] = await nodes.CallAsync(
                        placement[i].InSync,
                        new StagingCall(StagingStep.Install, new TopicPartition(id, new PartitionIndex(i))),
                        cancellationToken
                    )
                )
            );
        }

        return epochs.MaxBy(static epoch => epoch.IsOk ? epoch.Value : long.MaxValue);
    }

    /// <summary>
    /// The ACLs and tenants of this cluster say nothing about a topic that it never had, so such a topic can get any name.
    /// </summary>
    private static Error? CheckName(MetadataImage image, SavedTopic saved) =>
        image.TryGetTopic(saved.Topic.Name, out _) || image.TryGetTopic(saved.Topic.Id, out _) || image.IsDeleted(saved.Topic.Id)
            ? RestoredAccess.CheckName(image, image.DeadLetterSources, saved.Topic.Name, saved.Name)
                ?? PatternReaders.Check(image, saved.Topic.Name, saved.Name)
            : null;

    private async Task<Error> ProposeAsync(MetadataImage entry, CancellationToken cancellationToken) =>
        (await metadata.DecideAsync(new ImportCommand([BackupEntries.Encode(entry, metadata.Image.Level)]), cancellationToken)).Error;

    private Task<Result<long>> DiscardAsync(TopicId id, CancellationToken cancellationToken) =>
        nodes.CallAsync(
            RunningNodes(),
            new StagingCall(StagingStep.Discard, new TopicPartition(id, new PartitionIndex(0))),
            cancellationToken
        );

    private NodeList RunningNodes() =>
        NodeList.From(
            metadata.Image.Brokers.Where(static broker => !broker.IsFenced).Select(static broker => broker.Node).Union([options.Node])
        );
}
