using GoQueue.Client.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <content>
/// Preserves key order when partitions are added (Z2, Z4). A key may move to a new partition while its older messages are in flight to the
/// old one. New sends to both partitions wait until those are settled (<see cref="SplitHold"/>). If the broker rejects the older messages,
/// because consumers were already promised that no more would arrive, they are rerouted ahead of the new ones.
/// </content>
internal sealed partial class TopicRoute
{
    private readonly Dictionary<PartitionQueue, List<ProducerBatch>> misplaced = []; // guarded by gate
    private volatile SplitHold[] holds = []; // writes are guarded by gate
    private TaskCompletionSource? placed; // guarded by gate; null while no batch awaits rerouting
    private Task placing = Task.CompletedTask;

    /// <summary>
    /// After partitions were added, holds sends to those that share a key range with a partition that has pending messages. The caller
    /// holds <c>gate</c>.
    /// </summary>
    private void HoldSplit(TopicLayout layout, TopicLayout before, Dictionary<int, PartitionQueue> queues)
    {
        // If partitions are added again while sends are held, their targets are undetermined, so all partitions share one hold.
        WaitingSend[] held = [.. holds.SelectMany(static hold => hold.Sends)];
        bool isHeld = Array.Exists(holds, static hold => hold.IsClosed);
        List<SplitHold> added = [];
        foreach (IGrouping<int, int> family in layout.Partitions.GroupBy(partition => isHeld ? 0 : layout.OriginOf(partition, before)))
        {
            PartitionQueue[] members = [.. family.Select(partition => queues[partition])];
            PartitionQueue[] older = Array.FindAll(members, static queue => queue.HasMessages);
            SplitHold? hold = members.Length > 1 && older.Length + held.Length > 0 ? new SplitHold(older) : null;
            Array.ForEach(held, send => hold!.Add(send));
            Array.ForEach(members, queue => queue.Hold = hold);
            if (hold is not null)
            {
                added.Add(hold);
            }
        }

        holds = [.. added];
    }

    /// <summary>Releases held sends whose older messages are settled, as buffer space allows. The caller holds <c>gate</c>.</summary>
    private void EndHolds()
    {
        foreach (SplitHold hold in holds)
        {
            while (hold.First() is { } send && (send.IsOver || (hold.IsOver && TryAdmit(send, hold))))
            {
                hold.RemoveFirst();
                Leave(send);
            }
        }

        if (Array.TrueForAll(holds, static hold => !hold.IsClosed))
        {
            holds = [];
        }
    }

    /// <summary>Reroutes a batch whose keys have moved.</summary>
    public void Reroute(ProducerBatch batch)
    {
        lock (gate)
        {
            if (closed is not null)
            {
                batch.Settle(closed, -1, 0, 0, flushed: false);
                return;
            }

            if (!misplaced.TryGetValue(batch.Partition, out List<ProducerBatch>? rejected))
            {
                misplaced[batch.Partition] = rejected = [];
            }

            rejected.Add(batch);
            RerouteAll();
            if (misplaced.Count > 0 && placed is null)
            {
                placed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                placing = placed.Task;
                _ = LearnAsync();
            }
        }
    }

    /// <summary>
    /// Reroutes the rejected batches of each partition that has no other pending batch, once their new partitions are known. They move
    /// together, because after a second split, later batches would take a shorter path and overtake earlier ones. The caller holds
    /// <c>gate</c>.
    /// </summary>
    private void RerouteAll()
    {
        foreach ((PartitionQueue partition, List<ProducerBatch> batches) in misplaced.ToArray())
        {
            if (
                destination is { } target
                && partition.PendingBatches == batches.Count
                && batches.TrueForAll(batch => batch.KnownPartitions < target.Layout.Partitions.Length)
            )
            {
                misplaced.Remove(partition);
                foreach (ProducerBatch batch in batches.OrderBy(static batch => batch.Ordinal))
                {
                    Move(batch, target);
                }
            }
        }

        if (misplaced.Count == 0 && placed is { } done)
        {
            placed = null;
            done.SetResult();
        }
    }

    private static void Move(ProducerBatch batch, Destination target)
    {
        HashSet<PartitionQueue> takers = [];
        batch.Leave(
            message =>
            {
                PartitionQueue taker = target.Queues[
                    message.IsPinned ? batch.Partition.Index : PartitionOf(target, message, batch.Partition.Index)
                ];
                taker.TakeOver(message, batch.Lane);
                takers.Add(taker);
            },
            () =>
            {
                foreach (PartitionQueue taker in takers)
                {
                    taker.SendFor(batch.Flush);
                }
            }
        );
    }

    private static int PartitionOf(Destination target, in MisplacedMessage message, int usual) =>
        !message.Record.KeyIsNull ? target.Layout.PartitionOf(message.Record.Key)
        : message.HasDeduplicationId && RecordId.TryGet(message.Record, out ReadOnlySpan<byte> id) ? target.Layout.PartitionOf(id)
        : usual;

    /// <summary>Refreshes the metadata until the rejected batches are rerouted or the topic is gone. Never throws.</summary>
    private async Task LearnAsync()
    {
        await Task.Yield(); // the caller holds the gate
        for (int failures = 1; ; failures++)
        {
            try
            {
                await RefreshAsync().ConfigureAwait(false);
            }
            catch (GoQueueException rejection) when (rejection.Code is ErrorCode.UnknownTopic or ErrorCode.PermissionDenied)
            {
                FailMisplaced(rejection);
            }
            catch (Exception)
            {
                // Retry: the messages cannot be sent without the metadata.
            }

            lock (gate)
            {
                if (placed is null)
                {
                    return;
                }
            }

            await Task.Delay(Backoff.After(failures, context.Client), context.Client.Time).ConfigureAwait(false);
        }
    }

    /// <summary>Fails the batches that await rerouting.</summary>
    public void FailMisplaced(GoQueueException because)
    {
        lock (gate)
        {
            ProducerBatch[] rejected = [.. misplaced.Values.SelectMany(static batches => batches)];
            misplaced.Clear();
            foreach (ProducerBatch batch in rejected)
            {
                batch.Settle(because, -1, 0, 0, flushed: false);
            }

            RerouteAll();
        }
    }
}
