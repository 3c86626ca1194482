using System.Collections.Frozen;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Threading;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// Enforces cluster-wide quotas. Each subject has a home node that counts its usage. For rate quotas, nodes query the home node on every
/// batch or request of a subject that has a quota. For held resources, each node reports its usage once a second and receives the total.
/// While the home node is unreachable, a node allows its own share of a rate and uses the last known totals. Thread-safe.
/// </summary>
public sealed class ClusterQuotas : IQuotas
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly NodeId self;
    private readonly IMetadataLog metadata;
    private readonly IPeerTransport? peers;
    private readonly TimeProvider time;
    private readonly PartitionTable partitions;
    private readonly OverQuotaTopics full;
    private readonly QuotaMetrics metrics;
    private readonly RateBuckets buckets;
    private readonly QueueSpace queues;
    private readonly PendingMessageSearch pending;
    private readonly ReportedUsage reportedUsage;
    private readonly ReportedUsage reportedDeadLetters;
    private volatile FrozenDictionary<(QuotaSubject, QuotaResource), long> used = FrozenDictionary<
        (QuotaSubject, QuotaResource),
        long
    >.Empty;
    private Func<IReadOnlyDictionary<QuotaSubject, int>> connections = static () => FrozenDictionary<QuotaSubject, int>.Empty;

    internal ClusterQuotas(
        NodeId self,
        IMetadataLog metadata,
        IPeerTransport? peers,
        TimeProvider time,
        PartitionTable partitions,
        OverQuotaTopics full,
        QuotaMetrics metrics,
        TaskObserver tasks
    )
    {
        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.time = time;
        this.partitions = partitions;
        this.full = full;
        this.metrics = metrics;
        buckets = new RateBuckets(time);
        queues = new QueueSpace(partitions, time, tasks);
        pending = new PendingMessageSearch(metadata, peers, time, partitions, UsedBy);
        reportedUsage = new ReportedUsage(time);
        reportedDeadLetters = new ReportedUsage(time);
        full.ChargeAsync = ChargeTenantAsync;
        peers?.OnCall(PeerMessageKind.QuotaUse, HandleAsync);
    }

    public async ValueTask<Result<TimeSpan>> TakeAsync(
        IReadOnlyList<QuotaSubject> subjects,
        QuotaResource rate,
        long amount,
        CancellationToken cancellationToken
    )
    {
        MetadataImage image = metadata.Image;
        TimeSpan longest = default;
        QuotaSubject slowest = default;
        foreach (QuotaSubject subject in image.Quotas.WithEntity(subjects, rate))
        {
            if (image.Quotas.Of(subject).LimitOf(rate) is not (> 0 and long limit))
            {
                continue;
            }

            TimeSpan wait = await CountAsync(QuotaCallKind.Take, image, new QuotaUse(subject, rate, amount), limit, cancellationToken);
            if (wait > IQuotas.MaxWait)
            {
                metrics.Rejected(rate);
                return new Error(
                    ErrorCode.Overloaded,
                    $"{subject} has exceeded its quota of {limit} {rate.Name()}: retry in {Math.Ceiling(wait.TotalSeconds)} s, or ask "
                        + "an admin to raise the quota (goqueue tenant set-quota)"
                );
            }

            if (wait > longest)
            {
                longest = wait;
                slowest = subject;
            }
        }

        metrics.Waits(slowest, rate, longest);
        return longest;
    }

    public async ValueTask<TimeSpan> SpendAsync(
        IReadOnlyList<QuotaSubject> subjects,
        QuotaResource rate,
        long amount,
        bool imposesDelay,
        CancellationToken cancellationToken
    )
    {
        MetadataImage image = metadata.Image;
        TimeSpan longest = default;
        QuotaSubject slowest = default;
        foreach (QuotaSubject subject in image.Quotas.WithEntity(subjects, rate))
        {
            if (image.Quotas.Of(subject).LimitOf(rate) is > 0 and long limit)
            {
                TimeSpan wait = await CountAsync(QuotaCallKind.Spend, image, new QuotaUse(subject, rate, amount), limit, cancellationToken);
                if (wait > longest)
                {
                    longest = wait;
                    slowest = subject;
                }
            }
        }

        metrics.Waits(slowest, rate, imposesDelay ? longest : TimeSpan.Zero);
        return longest;
    }

    public async ValueTask<Error?> ConnectAsync(IReadOnlyList<QuotaSubject> subjects, CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        foreach (QuotaSubject subject in subjects)
        {
            if (image.Quotas.Of(subject).LimitOf(QuotaResource.Connections) is > 0 and long limit)
            {
                QuotaUse use = new(subject, QuotaResource.Connections, connections().GetValueOrDefault(subject));
                long all = await CallHomeAsync(QuotaCallKind.Report, HomeOf(image, subject), [use], cancellationToken) is [long total]
                    ? total
                    : use.Amount;
                if (all > limit)
                {
                    metrics.Rejected(QuotaResource.Connections);
                    return Quota.Exceeded(subject, QuotaResource.Connections, limit, all - 1);
                }
            }
        }

        return null;
    }

    public long UsedBy(QuotaSubject subject, QuotaResource resource) => used.GetValueOrDefault((subject, resource));

    public Task<IReadOnlyList<string>> ListWarningsAsync(CancellationToken cancellationToken) =>
        pending.ListWarningsAsync(cancellationToken);

    /// <summary>Exchanges usage reports once a second while any quota exists. Runs until cancelled.</summary>
    /// <param name="connections">How many connections each subject has to this node.</param>
    public async Task RunAsync(Func<IReadOnlyDictionary<QuotaSubject, int>> connections, CancellationToken stopping)
    {
        this.connections = connections;
        using PeriodicTimer timer = new(ReportInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping))
            {
                if (metadata.Image.Quotas.Count > 0 || used.Count > 0)
                {
                    await ReportAsync(metadata.Image, stopping);
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private ValueTask<TimeSpan> ChargeTenantAsync(TopicId id, long bytes)
    {
        MetadataImage image = metadata.Image;
        return image.Quotas.Count > 0 && image.TryGetTopic(id, out TopicImage? topic)
            ? SpendAsync(
                [new QuotaSubject(QuotaKind.Tenant, image.Tenants.OwnerOf(topic.Name))],
                QuotaResource.PublishRate,
                bytes,
                imposesDelay: bytes > 0,
                CancellationToken.None
            )
            : default;
    }

    private async Task ReportAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        Dictionary<(QuotaSubject, QuotaResource), long> heard = [];
        Dictionary<QuotaSubject, long> deadLetterBytes = [];
        await queues.FreeAsync(
            image,
            ListUses(image, []).Select(use => use with { Amount = Math.Max(use.Amount, UsedBy(use.Subject, use.Resource)) })
        );
        foreach (IGrouping<NodeId, QuotaUse> counted in ListUses(image, deadLetterBytes).GroupBy(use => HomeOf(image, use.Subject)))
        {
            QuotaUse[] uses = [.. counted];
            long[]? all = await CallHomeAsync(QuotaCallKind.Report, counted.Key, uses, cancellationToken);
            for (int i = 0; i < uses.Length; i++)
            {
                heard[(uses[i].Subject, uses[i].Resource)] = all?[i] ?? Math.Max(uses[i].Amount, UsedBy(uses[i].Subject, uses[i].Resource));
            }
        }

        used = heard.ToFrozenDictionary();
        full.Update(
            image,
            UsedBy,
            await ReportDeadLettersAsync(image, deadLetterBytes, cancellationToken),
            await pending.ExplainQuotasAsync(image, cancellationToken)
        );
        full.SetFullLogs(SnsLogSpace.FindFull(image, partitions));
        reportedUsage.Keep(image.Quotas);
        reportedDeadLetters.Keep(image.Quotas);
    }

    /// <summary>
    /// Returns the cluster-wide dead-letter bytes of the subjects above their storage quota. Without the home node, the local bytes count.
    /// </summary>
    private async Task<Dictionary<QuotaSubject, long>> ReportDeadLettersAsync(
        MetadataImage image,
        Dictionary<QuotaSubject, long> local,
        CancellationToken cancellationToken
    )
    {
        const QuotaResource Stored = QuotaResource.StoredBytes;
        IEnumerable<QuotaUse> exceeded = image
            .Quotas.All.Where(pair => pair.Value.LimitOf(Stored) is > 0 and long limit && UsedBy(pair.Key, Stored) >= limit)
            .Select(pair => new QuotaUse(pair.Key, Stored, local.GetValueOrDefault(pair.Key)));
        Dictionary<QuotaSubject, long> totals = [];
        foreach (
            IGrouping<NodeId, QuotaUse> counted in exceeded.GroupBy(use =>
                image.Level >= FeatureLevel.ClusterQuotas ? HomeOf(image, use.Subject) : self
            )
        )
        {
            QuotaUse[] uses = [.. counted];
            long[]? all = await CallHomeAsync(QuotaCallKind.ReportDeadLetters, counted.Key, uses, cancellationToken);
            for (int i = 0; i < uses.Length; i++)
            {
                totals[uses[i].Subject] = all?[i] ?? uses[i].Amount;
            }
        }

        return totals;
    }

    /// <summary>Lists the local usage of quota-limited resources that the metadata does not count.</summary>
    /// <param name="deadLetterBytes">Receives the part of the stored bytes that is in dead-letter topics.</param>
    private IEnumerable<QuotaUse> ListUses(MetadataImage image, Dictionary<QuotaSubject, long> deadLetterBytes)
    {
        IReadOnlyDictionary<QuotaSubject, int> connected = connections();
        Dictionary<QuotaSubject, (long Bytes, long Delayed)> holders = [];
        foreach (PartitionLoop partition in partitions.Loops.Where(static partition => partition.LeadingEpoch != LeaderEpoch.None))
        {
            if (!image.TryGetTopic(partition.Partition.Topic, out TopicImage? topic) || SnsLogs.IsLog(topic.Settings))
            {
                continue; // just deleted, or limited by SnsLogSpace
            }

            foreach (QuotaSubject holder in topic.Creator.HoldersIn(image.Tenants.OwnerOf(topic.Name)))
            {
                (long bytes, long delayed) = holders.GetValueOrDefault(holder);
                holders[holder] = (bytes + partition.SizeBytes, delayed + partition.ScheduledCount);
                if (DeadLetterTopic.IsDeadLetterTopic(topic.Name))
                {
                    deadLetterBytes[holder] = deadLetterBytes.GetValueOrDefault(holder) + partition.SizeBytes;
                }
            }
        }

        Dictionary<QuotaSubject, long> deleted = DeletedBytes(image);
        foreach ((QuotaSubject subject, Quota quota) in image.Quotas.All)
        {
            foreach ((QuotaResource resource, _) in quota.Limits)
            {
                switch (resource)
                {
                    case QuotaResource.Connections:
                        yield return new QuotaUse(subject, resource, connected.GetValueOrDefault(subject));
                        break;
                    case QuotaResource.StoredBytes:
                        // Deleting a topic frees its quota, unless deleted topics already hold a second quota's worth on this node.
                        long excess = Math.Max(0, deleted.GetValueOrDefault(subject) - quota.LimitOf(resource));
                        yield return new QuotaUse(subject, resource, holders.GetValueOrDefault(subject).Bytes + excess);
                        break;
                    case QuotaResource.DelayedMessages:
                        yield return new QuotaUse(subject, resource, holders.GetValueOrDefault(subject).Delayed);
                        break;
                    case var rate when rate.IsRate():
                        yield return new QuotaUse(subject, resource, 0);
                        break;
                }
            }
        }
    }

    /// <summary>Sums the files of restorable topics. A deleted partition has no leader, so its first in-sync replica reports it.</summary>
    private Dictionary<QuotaSubject, long> DeletedBytes(MetadataImage image)
    {
        Dictionary<QuotaSubject, long> sums = [];
        foreach ((TopicPartition id, long bytes) in partitions.KeptSizes)
        {
            if (
                image.DeletedTopics.TryGet(id.Topic, out DeletedTopic? deleted)
                && deleted.Topic.Partitions[id.Partition.Value].InSync is { Count: > 0 } inSync
                && inSync[0] == self
            )
            {
                foreach (QuotaSubject holder in deleted.Topic.Creator.HoldersIn(image.Tenants.OwnerOf(deleted.Name)))
                {
                    sums[holder] = sums.GetValueOrDefault(holder) + bytes;
                }
            }
        }

        return sums;
    }

    private async ValueTask<TimeSpan> CountAsync(
        QuotaCallKind kind,
        MetadataImage image,
        QuotaUse use,
        long limit,
        CancellationToken cancellationToken
    )
    {
        NodeId home = HomeOf(image, use.Subject);
        return home != self && await CallHomeAsync(kind, home, [use], cancellationToken) is [long ticks]
            ? new TimeSpan(ticks)
            : Count(kind, use, home == self ? limit : Math.Max(1, limit / Math.Max(1, image.Brokers.Count)));
    }

    private TimeSpan Count(QuotaCallKind kind, in QuotaUse use, long limit) =>
        kind == QuotaCallKind.Take
            ? buckets.Take(use.Subject, use.Resource, limit, use.Amount)
            : buckets.Spend(use.Subject, use.Resource, limit, use.Amount);

    /// <summary>Calls the home node. Returns one value per usage entry, or null if the node does not respond.</summary>
    private async ValueTask<long[]?> CallHomeAsync(
        QuotaCallKind kind,
        NodeId home,
        IReadOnlyList<QuotaUse> uses,
        CancellationToken cancellationToken
    )
    {
        QuotaCall call = new(kind, uses);
        if (home == self || peers is null)
        {
            return [.. Handle(self, call)];
        }

        Result<SharedBuffer> reply = await peers.CallAsync(
            home,
            PeerMessageKind.QuotaUse,
            PeerChannel.Request,
            call.Write(),
            CallTimeout,
            cancellationToken
        );
        if (!reply.TryGet(out SharedBuffer? response, out _))
        {
            return null;
        }

        using (response)
        {
            return call.ReadResponse(response.Span);
        }
    }

    /// <summary>
    /// Selects a subject's home node by rendezvous hashing. All nodes with the same image agree, and the choice moves if that node leaves.
    /// </summary>
    internal NodeId HomeOf(MetadataImage image, QuotaSubject subject)
    {
        NodeId home = self;
        uint highest = 0;
        foreach (BrokerImage broker in image.Brokers.Where(static broker => broker.MayLead))
        {
            uint rank = Crc32C.Compute(System.Text.Encoding.UTF8.GetBytes($"{subject}@{broker.Node}"));
            (home, highest) = rank >= highest ? (broker.Node, rank) : (home, highest);
        }

        return home;
    }

    private ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken) =>
        new(
            QuotaCall.Read(message.Payload.Span) is { } call
                ? new PeerReply(QuotaCall.WriteResponse(Handle(message.From, call)))
                : new Error(ErrorCode.MalformedRequest, "the quota usage report is malformed")
        );

    private IEnumerable<long> Handle(NodeId from, QuotaCall call)
    {
        QuotaRegistry quotas = metadata.Image.Quotas;
        foreach (QuotaUse use in call.Uses)
        {
            if (call.Kind == QuotaCallKind.ReportDeadLetters)
            {
                yield return reportedDeadLetters.Report(from, use.Subject, use.Resource, use.Amount);
                continue;
            }

            long limit = quotas.Of(use.Subject).LimitOf(use.Resource); // 0 if the quota was removed or is not known here yet
            yield return limit == 0
                ? call.Kind == QuotaCallKind.Report
                    ? use.Amount
                    : 0
                : call.Kind != QuotaCallKind.Report
                    ? Count(call.Kind, use, limit).Ticks
                    : use.Resource.IsRate()
                        ? buckets.UsedBy(use.Subject, use.Resource)
                        : reportedUsage.Report(from, use.Subject, use.Resource, use.Amount);
        }
    }
}
