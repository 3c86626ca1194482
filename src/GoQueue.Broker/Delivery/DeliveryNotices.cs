using GoQueue.Broker.Delivery.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Threading;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Carries readiness hints and delivery confirmations between the partition leaders and the nodes that serve polls. Notices that are queued
/// together for a peer share one message. A notice can be lost. Thread-safe.
/// </summary>
internal sealed class DeliveryNotices
{
    private const int MaxPerMessage = 4096;

    private readonly IPeerTransport? peers;
    private readonly TaskObserver tasks;
    private readonly Lock gate = new();
    private SortedDictionary<NodeId, List<DeliveryNotice>>? queued; // not null while a flush is scheduled

    public DeliveryNotices(NodeId self, IPeerTransport? peers, TaskObserver tasks)
    {
        Self = self;
        this.peers = peers;
        this.tasks = tasks;
        peers?.OnMessage(PeerMessageKind.DeliveryNotices, message =>
            Array.ForEach(DeliveryNotice.Read(message.Payload.Span) ?? [], Receive)
        );
    }

    public NodeId Self { get; }

    /// <summary>Called under a delivery's lock for a local leader, so it must not call a delivery.</summary>
    public Action<GroupId, TopicPartition, Readiness>? OnHint { get; set; }

    public Action<GroupId, TopicPartition, long>? OnConfirmation { get; set; }

    public void Send(NodeId to, DeliveryNotice notice)
    {
        if (to == Self)
        {
            Receive(notice);
            return;
        }

        bool isFirst;
        lock (gate)
        {
            isFirst = queued is null;
            queued ??= [];
            if (!queued.TryGetValue(to, out List<DeliveryNotice>? notices))
            {
                notices = [];
                queued.Add(to, notices);
            }

            notices.Add(notice);
        }

        if (isFirst)
        {
            tasks.Observe(FlushAsync(), "sending delivery notices");
        }
    }

    private void Receive(DeliveryNotice notice)
    {
        if (notice.Hint is { } hint)
        {
            OnHint?.Invoke(notice.Group, notice.Partition, hint);
        }
        else
        {
            OnConfirmation?.Invoke(notice.Group, notice.Partition, notice.Confirmed);
        }
    }

    private async Task FlushAsync()
    {
        await Task.Yield(); // leaves the caller's lock
        SortedDictionary<NodeId, List<DeliveryNotice>> taken;
        lock (gate)
        {
            taken = queued!;
            queued = null;
        }

        foreach ((NodeId to, List<DeliveryNotice> notices) in taken)
        {
            foreach (DeliveryNotice[] some in notices.Chunk(MaxPerMessage))
            {
                peers?.TrySend(to, PeerMessageKind.DeliveryNotices, PeerChannel.Request, DeliveryNotice.Encode(some));
            }
        }
    }
}
