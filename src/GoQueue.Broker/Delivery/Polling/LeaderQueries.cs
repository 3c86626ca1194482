using System.Collections.Concurrent;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>
/// Asks the leaders for the readiness of partitions, with one call per node. The calls do not count as forwarded requests. Thread-safe.
/// </summary>
internal sealed class LeaderQueries(IPartitionRoutes routes, ReadinessService local, IPeerTransport? peers, DeliveryServices services)
{
    /// <summary>A small part of what a link allows, so that many polls that start together leave room for other calls.</summary>
    private const int MaxCallsPerNode = 64;

    private static readonly Readiness Assumed = new(LeaderEpoch.None, 0, Readiness.Unknown, IsThrottled: false);

    private readonly ConcurrentDictionary<NodeId, SemaphoreSlim> slots = new();

    private TimeSpan Now => services.Time.GetElapsedTime(0);

    public LeaderEpoch EpochOf(TopicPartition partition) =>
        services.Image.TryGetPartition(partition, out PartitionImage? image) ? image.LeaderEpoch : LeaderEpoch.None;

    /// <summary>Returns null if the partition has no leader.</summary>
    public NodeId? LeaderOf(TopicPartition partition) =>
        routes.LeadsHere(partition) || !services.Image.TryGetPartition(partition, out PartitionImage? image)
            ? services.Notices.Self
            : image.Leader;

    /// <summary>Sorts partitions by their leaders, and reports those without a leader as failed.</summary>
    public SortedDictionary<NodeId, List<PartitionEntry>> ByLeader(GroupDispatcher dispatcher, IEnumerable<PartitionEntry> entries)
    {
        SortedDictionary<NodeId, List<PartitionEntry>> byLeader = [];
        foreach (PartitionEntry entry in entries)
        {
            if (LeaderOf(entry.Partition) is not { } leader)
            {
                dispatcher.EndQuery(
                    [entry],
                    new Error(ErrorCode.NotLeader, $"partition {entry.Partition.Partition} has no leader"),
                    0,
                    Now
                );
            }
            else if (byLeader.TryGetValue(leader, out List<PartitionEntry>? led))
            {
                led.Add(entry);
            }
            else
            {
                byLeader.Add(leader, [entry]);
            }
        }

        return byLeader;
    }

    /// <summary>Asks the leaders whose reports are due, in the background.</summary>
    public void Refresh(GroupDispatcher dispatcher)
    {
        if (dispatcher.BeginDueQueries(EpochOf, Now) is not { Count: > 0 } due)
        {
            return;
        }

        foreach ((NodeId leader, List<PartitionEntry> entries) in ByLeader(dispatcher, due))
        {
            if (SendsHints(leader))
            {
                services.Tasks.Observe(QueryAsync(dispatcher, leader, string.Empty, entries), "querying a partition leader");
            }
            else
            {
                entries.ForEach(entry => services.Tasks.Observe(AwaitAsync(dispatcher, entry), "waiting at a partition leader"));
            }
        }
    }

    /// <summary>Updates the dispatcher. Returns the consumer's leases at that node, or null if the node has not reported them.</summary>
    public async Task<int?> QueryAsync(GroupDispatcher dispatcher, NodeId leader, string consumer, List<PartitionEntry> entries)
    {
        long sentAt = dispatcher.Events;
        ReadinessQuery query = new(dispatcher.Group, consumer, entries.ConvertAll(static entry => entry.Partition));
        Result<ReadinessReply> reply =
            leader == services.Notices.Self ? local.Query(query, leader)
            : SendsHints(leader) ? await CallAsync(leader, query)
            : new ReadinessReply(0, entries.ConvertAll(static _ => Assumed));
        dispatcher.EndQuery(entries, reply.IsOk ? Reports(reply.Value.Partitions) : reply.Error, sentAt, Now);
        return reply.IsOk ? reply.Value.Leased : null;
    }

    private static Result<IReadOnlyList<Readiness>> Reports(IEnumerable<Readiness> reports) => reports.ToArray();

    private bool SendsHints(NodeId leader) => leader == services.Notices.Self || services.Image.Level >= FeatureLevel.Dispatch;

    private async ValueTask<Result<ReadinessReply>> CallAsync(NodeId leader, ReadinessQuery query)
    {
        Error unreachable = new(ErrorCode.Unreachable, $"the partition leader {leader} does not respond");
        TimeSpan deadline = Now + PollBudget.Request;
        SemaphoreSlim slot = slots.GetOrAdd(leader, static _ => new SemaphoreSlim(MaxCallsPerNode));
        await slot.WaitAsync();
        try
        {
            if (Now >= deadline)
            {
                return unreachable;
            }

            Result<SharedBuffer> response = await peers!.CallAsync(
                leader,
                PeerMessageKind.ReadinessQuery,
                PeerChannel.Request,
                query.Encode(),
                PollBudget.Request,
                CancellationToken.None
            );
            using SharedBuffer? body = response.IsOk ? response.Value : null;
            return body is not null && ReadinessReply.Read(body.Span) is { } reply && reply.Partitions.Count == query.Partitions.Count
                ? reply
                : unreachable;
        }
        finally
        {
            slot.Release();
        }
    }

    /// <summary>Below format level 3, one wait per partition serves all waiting polls.</summary>
    private async Task AwaitAsync(GroupDispatcher dispatcher, PartitionEntry entry)
    {
        Error error = default;
        if (entry.Unserved is { } request)
        {
            using OperationReply reply = await routes.OperateAsync(
                entry.Partition,
                request.ToWait(PollBudget.Request),
                CancellationToken.None
            );
            error = reply.Error.Code == ErrorCode.UnknownGroup ? default : reply.Error;
        }

        dispatcher.EndQuery([entry], error.Code == ErrorCode.None ? Reports([Assumed]) : error, long.MaxValue, Now);
    }
}
