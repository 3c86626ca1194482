using GoQueue.Client.Wire;
using GoQueue.Core;

namespace GoQueue.Client.Producing;

internal sealed partial class PublishLoop
{
    private readonly Dictionary<Uri, PublishLink> links = [];
    private readonly List<PartitionQueue> unidentified = [];
    private GoQueueException? lastFailure;
    private ProducerIdentity identity = ProducerIdentity.None;
    private bool isAskingIdentity;
    private long identityAt;
    private int identityFailures;

    private bool HasWork => Volatile.Read(ref unsettled) > 0;

    /// <summary>Whether a producer ID must be requested. A transaction supplies its own.</summary>
    private bool LacksIdentity => context.Options.IsIdempotent && context.Transaction is null && identity.IsNone && !isAskingIdentity;

    /// <summary>Handles a change of the partition's leader or of its address. Thread-safe.</summary>
    public void LeaderChanged(PartitionQueue partition) =>
        Post(() =>
        {
            if (partition.Link is not null)
            {
                LinkOf(partition);
                partition.RetryAt = 0; // the backoff does not apply to the new leader
                partition.Window.LeaderChanged();
                Schedule(partition);
            }
        });

    /// <summary>
    /// Returns the link to the partition's leader; without a known leader, the previous link or any node. Batches outstanding at a former
    /// leader have an unknown outcome and are resent under the same identity.
    /// </summary>
    private PublishLink LinkOf(PartitionQueue partition)
    {
        Uri target = partition.Route.AddressOf(partition.Index) ?? partition.Link?.Address ?? context.Nodes.Any;
        if (partition.Link is { } present)
        {
            if (present.Address == target)
            {
                return present;
            }

            AbandonOutstanding(
                partition,
                present,
                new GoQueueException(ErrorCode.NotLeader, $"{present.Address.Authority} is no longer the partition leader")
            );
            if (present.Unblock(partition))
            {
                ready.Enqueue(partition); // else it would wait until the old leader can be reached
            }
        }

        if (!links.TryGetValue(target, out PublishLink? link))
        {
            links[target] = link = PublishLink.Open(target, context);
        }

        partition.Link = link;
        return link;
    }

    private void AbandonOutstanding(PartitionQueue partition, PublishLink link, GoQueueException because)
    {
        if (partition.Window.Outstanding == 0)
        {
            return;
        }

        foreach ((ulong correlation, ProducerBatch? batch) in link.Outstanding)
        {
            if (batch?.Partition == partition)
            {
                link.Outstanding[correlation] = null;
            }
        }

        Disconnected(partition, because);
    }

    /// <summary>Opens the needed calls whose reconnect backoff has expired.</summary>
    private void Connect(long now)
    {
        foreach (PublishLink link in links.Values)
        {
            if (link is { Call: null, IsWanted: true } && now >= link.ConnectAt)
            {
                link.IsWanted = false;
                link.Call = new PublishCall(link.Channel, signal);
            }
        }

        if (LacksIdentity && now >= identityAt && HasWork)
        {
            isAskingIdentity = true;
            _ = RequestIdentityAsync();
        }
    }

    private async Task LeaveBrokenAsync(long now)
    {
        foreach (PublishLink link in links.Values)
        {
            if (link.Call?.Failure is not null)
            {
                await LeaveAsync(link, now).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Cleans up an ended call. Outstanding batches have an unknown outcome and are retried on the next call, to this or a new leader.
    /// </summary>
    private async Task LeaveAsync(PublishLink link, long now)
    {
        PublishCall ended = link.Call!;
        TakeResponses(link, now); // responses received before the call ended
        FailTooLarge(link, ended.Failure!, now);
        link.Call = null;
        lastFailure = ended.Failure;
        await ended.DisposeAsync().ConfigureAwait(false); // afterwards nothing writes from our buffers any more
        link.Reset(now, context.Client);
        context.Catalog.Avoid(link.Address);
        context.Nodes.Log.Retrying("Publishing to broker", link.Address.Authority, ended.Failure!);
        foreach (PartitionQueue partition in partitions)
        {
            if (partition.Link == link)
            {
                Disconnected(partition, ended.Failure!);
                RefreshLeader(partition);
            }
        }

        while (link.Blocked.TryDequeue(out PartitionQueue? blocked))
        {
            ready.Enqueue(blocked); // perhaps it has another leader by now
        }
    }

    /// <summary>
    /// Fails the batch that exceeded the server's request size limit, because a retry would end the next call too. The server responds to
    /// all earlier batches first, so it is the oldest outstanding one.
    /// </summary>
    private void FailTooLarge(PublishLink link, GoQueueException because, long now)
    {
        if (because.Code != ErrorCode.MessageTooLarge || link.Outstanding.Count == 0)
        {
            return;
        }

        ulong first = link.Outstanding.Keys.Min();
        if (link.Outstanding.Remove(first, out ProducerBatch? batch) && batch is not null)
        {
            HandleResponse(batch, PublishResponseFrame.Refused(new Error(because.Code, because.Detail)), now);
        }
    }

    private void Disconnected(PartitionQueue partition, GoQueueException because)
    {
        InFlightWindow window = partition.Window;
        window.Disconnected();
        if (context.Options.Acks == ProducerAcks.None)
        {
            // With acks=none, a batch is never sent twice.
            while (window.Batches.Count > 0)
            {
                ProducerBatch batch = window.Batches[0];
                window.Abandon(batch);
                Fail(
                    batch,
                    new GoQueueException(
                        ErrorCode.OutcomeUnknown,
                        $"the connection failed while {batch.Count} messages to topic '{partition.Topic}' were in flight: {because.Detail}"
                    )
                );
            }
        }

        if (window.IsRecovering)
        {
            StartRecovery(partition);
        }
    }

    /// <summary>Requests a producer ID and posts the result to the loop. Never throws.</summary>
    private async Task RequestIdentityAsync()
    {
        try
        {
            (long id, short epoch) = await context.Admin.InitProducerAsync(CancellationToken.None).ConfigureAwait(false);
            Post(() =>
            {
                isAskingIdentity = false;
                identityFailures = 0;
                identity = new ProducerIdentity(id, epoch);
                unidentified.ForEach(Schedule);
                unidentified.Clear();
            });
        }
        catch (Exception problem)
        {
            GoQueueException failure =
                problem as GoQueueException
                ?? new GoQueueException(ErrorCode.Internal, $"requesting a producer id failed: {problem.Message}", problem);
            Post(() =>
            {
                isAskingIdentity = false;
                lastFailure = failure;
                identityFailures++;
                context.Nodes.Log.Retrying("Requesting a producer id from", context.Client.Address, failure);
                identityAt = clock.Ticks + Backoff.After(identityFailures, context.Client).Ticks;
            });
        }
    }

    /// <summary>
    /// Returns the loop's identity. If the partition's broker has rejected it, returns none and triggers a request for a new one.
    /// </summary>
    private ProducerIdentity IdentityFor(PartitionQueue partition)
    {
        if (partition.Window.HasRejected(identity))
        {
            identity = ProducerIdentity.None;
            signal.Set();
        }

        return identity;
    }
}
