using System.Buffers;
using System.Text;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// Finds the pending messages that fill a size limit or a storage quota, on all nodes (docs/internals/protocols/peer-protocol.md). A node
/// or a partition that does not respond is omitted. Thread-safe.
/// </summary>
internal sealed class PendingMessageSearch
{
    /// <summary>A node examines this many of the largest partitions of each quota. Health lists this many warnings of each kind.</summary>
    private const int MaxPartitions = 10;

    /// <summary>A message that keeps less than this fraction of the stored bytes does not explain a quota.</summary>
    private const int NegligibleDivisor = 1000;

    private const int MaxReported = 1000;
    private const int MaxClauseBytes = 4096;

    /// <summary>Short, because the usage report waits for the search.</summary>
    private static readonly TimeSpan InspectTimeout = TimeSpan.FromMilliseconds(500);

    private readonly IMetadataLog metadata;
    private readonly IPeerTransport? peers;
    private readonly TimeProvider time;
    private readonly PartitionTable partitions;
    private readonly Func<QuotaSubject, QuotaResource, long> usedBy;

    public PendingMessageSearch(
        IMetadataLog metadata,
        IPeerTransport? peers,
        TimeProvider time,
        PartitionTable partitions,
        Func<QuotaSubject, QuotaResource, long> usedBy
    )
    {
        this.metadata = metadata;
        this.peers = peers;
        this.time = time;
        this.partitions = partitions;
        this.usedBy = usedBy;
        peers?.OnCall(PeerMessageKind.PendingMessages, HandleAsync);
    }

    /// <summary>Returns the clause of the message that keeps the most bytes of each subject whose storage quota is reached.</summary>
    public async Task<Dictionary<QuotaSubject, string>> ExplainQuotasAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        bool isReached = FindFilled(image).Values.Any(static share => share >= 1);
        return isReached ? ClausesBySubject(image, await FindAsync(image, includesSizeLimits: false, cancellationToken)) : [];
    }

    /// <inheritdoc cref="IQuotas.ListWarningsAsync"/>
    public async Task<IReadOnlyList<string>> ListWarningsAsync(CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        List<PendingMessage> found = await FindAsync(image, includesSizeLimits: true, cancellationToken);
        Dictionary<QuotaSubject, string> clauses = ClausesBySubject(image, found);
        return
        [
            .. found
                .Where(static one => one.NearsSizeLimit)
                .Take(MaxPartitions)
                .Select(static one => $"a partition is near or at retentionBytes, where it rejects publishes{one.Clause}"),
            .. FindFilled(image)
                .OrderByDescending(static quota => quota.Value)
                .Take(MaxPartitions)
                .Select(quota =>
                    $"a storage quota is {(long)(quota.Value * 100)}% full, and rejects publishes from 100%: see `goqueue tenant usage`"
                    + clauses.GetValueOrDefault(quota.Key)
                ),
        ];
    }

    private static IEnumerable<QuotaSubject> SubjectsOf(MetadataImage image, TopicPartition partition) =>
        image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Creator.HoldersIn(image.Tenants.OwnerOf(topic.Name)) : [];

    private Dictionary<QuotaSubject, string> ClausesBySubject(MetadataImage image, List<PendingMessage> largestFirst)
    {
        Dictionary<QuotaSubject, string> clauses = [];
        foreach (PendingMessage message in largestFirst)
        {
            foreach (QuotaSubject subject in SubjectsOf(image, message.Partition))
            {
                if (message.KeptBytes >= usedBy(subject, QuotaResource.StoredBytes) / NegligibleDivisor)
                {
                    clauses.TryAdd(subject, message.Clause);
                }
            }
        }

        return clauses;
    }

    private static SharedBuffer Encode(List<PendingMessage> messages)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(messages.Count);
        foreach (PendingMessage message in messages)
        {
            to.WriteGuid(message.Partition.Topic.Value);
            to.WriteInt32(message.Partition.Partition.Value);
            to.WriteInt64(message.KeptBytes);
            to.WriteBoolean(message.NearsSizeLimit);
            to.WriteBlob(Encoding.UTF8.GetBytes(message.Clause));
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    private static PendingMessage[] Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        PendingMessage[] messages = new PendingMessage[from.ReadCount(itemSize: 33, MaxReported)];
        for (int i = 0; i < messages.Length; i++)
        {
            messages[i] = new PendingMessage(
                new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32())),
                from.ReadInt64(),
                from.ReadBoolean(),
                Encoding.UTF8.GetString(from.ReadBlob(MaxClauseBytes))
            );
        }

        return from.IsBroken ? [] : messages;
    }

    /// <summary>Returns the used share of each storage quota that deserves a warning.</summary>
    private Dictionary<QuotaSubject, double> FindFilled(MetadataImage image) =>
        image
            .Quotas.All.Where(static quota => quota.Value.LimitOf(QuotaResource.StoredBytes) > 0)
            .Select(quota =>
                (quota.Key, Share: (double)usedBy(quota.Key, QuotaResource.StoredBytes) / quota.Value.LimitOf(QuotaResource.StoredBytes))
            )
            .Where(static quota => quota.Share >= PendingMessage.WarningShare)
            .ToDictionary();

    private async Task<List<PendingMessage>> FindAsync(MetadataImage image, bool includesSizeLimits, CancellationToken cancellationToken)
    {
        Task<PendingMessage[]>[] remote =
        [
            .. image
                .Brokers.Where(broker =>
                    peers is not null && broker.Node != peers.Self && !broker.IsFenced && image.Level >= FeatureLevel.PendingMessages
                )
                .Select(broker => AskAsync(broker.Node, includesSizeLimits, cancellationToken)),
        ];
        List<PendingMessage> found = await FindLocalAsync(image, includesSizeLimits);
        await TaskWaiting.AllAsync(remote);
        foreach (Task<PendingMessage[]> response in remote)
        {
            found.AddRange(await response);
        }

        return [.. found.OrderByDescending(static one => one.KeptBytes)];
    }

    private async Task<PendingMessage[]> AskAsync(NodeId node, bool includesSizeLimits, CancellationToken cancellationToken)
    {
        Result<SharedBuffer> reply = await peers!.CallAsync(
            node,
            PeerMessageKind.PendingMessages,
            PeerChannel.Request,
            SharedBuffer.CopyOf([includesSizeLimits ? (byte)1 : (byte)0]),
            2 * InspectTimeout,
            cancellationToken
        );
        using SharedBuffer? response = reply.IsOk ? reply.Value : null;
        return response is null ? [] : Decode(response.Span);
    }

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage call, CancellationToken cancellationToken) =>
        new PeerReply(Encode(await FindLocalAsync(metadata.Image, includesSizeLimits: call.Payload.Span is [1, ..])));

    private async Task<List<PendingMessage>> FindLocalAsync(MetadataImage image, bool includesSizeLimits)
    {
        Dictionary<QuotaSubject, int> examined = FindFilled(image).ToDictionary(static quota => quota.Key, static _ => 0);
        List<Task<Result<PendingMessage?>>> inspections = [];
        foreach (
            PartitionLoop loop in partitions
                .InOrder()
                .Where(static loop => loop.LeadingEpoch != LeaderEpoch.None)
                .OrderByDescending(static loop => loop.SizeBytes)
        )
        {
            QuotaSubject[] subjects =
            [
                .. SubjectsOf(image, loop.Partition).Where(one => examined.GetValueOrDefault(one, MaxPartitions) < MaxPartitions),
            ];
            Array.ForEach(subjects, subject => examined[subject]++);
            bool isLarge =
                loop.Topic is { KeepUnsettled: true, RetentionBytes: >= 0 and long limit }
                && loop.SizeBytes >= limit * PendingMessage.WarningShare;
            if (subjects.Length > 0 || (includesSizeLimits && isLarge))
            {
                inspections.Add(loop.InspectAsync(_ => loop.Retention.Capacity.FindOldestPending(loop.Options, loop.Status)));
            }
        }

        try
        {
            await TaskWaiting.AllAsync(inspections).WithinAsync(InspectTimeout, time, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            // A slow partition must not delay the health report or the usage reports.
        }

        List<PendingMessage> found = [];
        foreach (Task<Result<PendingMessage?>> inspection in inspections.Where(static one => one.IsCompleted))
        {
            if (await inspection is { IsOk: true, Value: { } message })
            {
                found.Add(message);
            }
        }

        return [.. found.OrderByDescending(static one => one.NearsSizeLimit).Take(MaxReported)];
    }
}
