using GoQueue.Client.Telemetry;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Groups;

/// <content>Sends a poll and processes its response.</content>
internal sealed partial class MessageSource
{
    private async Task PollAsync(int messages, int bytes)
    {
        // Only a small poll waits. A large one would take a whole burst of slow jobs away from the other workers.
        int small = membership is null ? 2 * context.Options.Concurrency : messages;
        bool waits = messages <= small || !hasBacklog;
        long number = await queue.BeginPollAsync(cutting.Token).ConfigureAwait(false);
        GroupsPollRequest request = new()
        {
            Group = context.Options.Group,
            MaxMessages = waits ? Math.Min(messages, small) : messages,
            MaxBytes = bytes,
            WaitMs = waits ? (int)(missing.HasAny ? MissingTopics.CheckInterval : Wait).TotalMilliseconds : 0,
            Start = GroupMapping.ToWire(context.Options.Start),
            Order = GroupMapping.OrderOf(context.Options),
            Format = SubscribeFormat.Batches,
            Consumer = context.Name,
        };
        if (context.RequestedVisibility is { } visibility)
        {
            request.VisibilityMs = (long)visibility.TotalMilliseconds;
        }

        if (membership is null)
        {
            request.Topics.Add(missing.Polled);
        }
        else
        {
            (request.Member, request.Epoch) = await membership.JoinedAsync(cutting.Token).ConfigureAwait(false);
            request.Received = received;
        }

        using CancellationTokenSource poll = CancellationTokenSource.CreateLinkedTokenSource(cutting.Token);
        Uri address = polled ??= Choose();
        Volatile.Write(ref moving, poll);
        DateTimeOffset began = context.Client.Time.GetUtcNow();
        CarriedAcks? acks = context.PollAcks.Take(context.BatcherAt(address));
        carried = acks;
        request.AckLeases.Add(acks?.Leases ?? []);
        try
        {
            using SharedBuffer response = await context
                .ChannelTo(address)
                .CallAsync(
                    "/goqueue.v1.Groups/Poll",
                    request,
                    static reply => reply.Retain(),
                    Wait + context.Client.RequestTimeout,
                    acks is null ? null : acks.ReadHeaders,
                    poll.Token
                )
                .ConfigureAwait(false);
            context.Caller.Nodes.Responded(address);
            acks?.ReadResponse(response.Span);
            string next = PolledBatches.ReceivedOf(response.Span);
            context.GroupVisibility = PolledBatches.GroupVisibilityOf(response.Span);
            context.Warn(PolledBatches.WarningOf(response.Span));
            if (await TakeAsync(response, request, number, began).ConfigureAwait(false))
            {
                received = next;
            }
        }
        catch (OperationCanceledException) when (!cutting.IsCancellationRequested)
        {
            // The node no longer leads any subscribed partition; poll another.
        }
        catch (GoQueueException failure) when (acks is { Ended.IsCompleted: false })
        {
            acks.Resend(failure);

            // A permanent error may concern only the acknowledgements. Otherwise the next poll, which has none, reports it.
            if (failure.IsRetriable)
            {
                throw;
            }
        }
        finally
        {
            acks?.Resend(null);
            Volatile.Write(ref moving, null);
        }
    }

    /// <summary>Picks a random leader to spread the load. Any leader can serve all partitions.</summary>
    private Uri Choose()
    {
        Uri[] leaders = [.. context.Leaders()];
        Random.Shared.Shuffle(leaders);
        return Array.Find(leaders, context.Caller.Nodes.MayTry) ?? context.Caller.Nodes.Any;
    }

    /// <summary>
    /// Processes a poll response. Returns false if it includes a partition not known to be assigned, whose messages must be redelivered if
    /// it is.
    /// </summary>
    private async Task<bool> TakeAsync(SharedBuffer response, GroupsPollRequest request, long poll, DateTimeOffset began)
    {
        bool areOurs = true;
        long now = context.Clock.Ticks;
        List<PolledBatches> partitions = PolledBatches.Parse(response.Span);
        int count = partitions.Sum(partition => partition.Leases.Leases.Sum(lease => lease.Count));
        hasBacklog = count >= Math.Min(request.MaxMessages, 2 * context.Options.Concurrency);
        queue.Window.Received(count, request.MaxMessages);

        // After a large response, the next poll overlaps with the handlers, and the acknowledgements go directly to their leaders.
        if (
            hasHandlers
            && membership is null
            && count > 0
            && count <= 2 * context.Options.Concurrency
            && PolledBatches.AcceptsAcks(response.Span)
        )
        {
            context.PollAcks.Open(count);
        }

        foreach (PolledBatches one in partitions)
        {
            await DiscoverTopicAsync(one.Topic).ConfigureAwait(false);
            HeldPartition partition = await FindAsync(new PartitionName(one.Topic, one.Leases.Partition), one.Leases.TopicId)
                .ConfigureAwait(false);
            areOurs &= !partition.IsForeign;
            SettleBatcher batcher = context.BatcherOf(partition.Name);
            TimeSpan visibility = request.HasVisibilityMs ? TimeSpan.FromMilliseconds(request.VisibilityMs) : context.Visibility;
            long expiresAt = membership is null ? now + visibility.Ticks : LeaseRun.Never;
            ReturnedKeys? returned = context.KeepsKeyOrder ? new ReturnedKeys() : null;
            LeaseRun[] runs =
            [
                .. one
                    .Leases.Leases.OrderBy(lease => lease.FirstOffset)
                    .Select(lease => new LeaseRun(context.Leases, partition, batcher, one.Leases.TopicId, lease, now, expiresAt)
                    {
                        Returned = returned,
                        Poll = poll,
                    }),
            ];
            List<GroupMessage>? decoded = MessageSpans.AreWanted || returned is not null ? [] : null;
            try
            {
                foreach (Range batches in one.Batches)
                {
                    Decode(response.Span[batches], runs, partition.Name, decoded);
                }

                RecordReceive(one.Topic, runs, MessageSpans.AreWanted ? decoded : null, began);
            }
            finally
            {
                if (returned is not null)
                {
                    decoded!.ForEach(returned.Received);
                    decoded.ForEach(queue.Add);
                }

                foreach (LeaseRun run in runs)
                {
                    run.Filled();
                }
            }
        }

        queue.Filled(poll);
        return areOurs;
    }

    /// <summary>Records metrics and the receive span. The duration includes the long-poll wait.</summary>
    private void RecordReceive(string topic, LeaseRun[] runs, List<GroupMessage>? linked, DateTimeOffset began)
    {
        MessageMetrics.Received(
            topic,
            context.Options.Group,
            runs.Sum(static run => (int)(run.End - run.First)),
            context.Client.Time.GetUtcNow() - began
        );
        if (linked is { Count: > 0 })
        {
            MessageSpans.Received(topic, context.Options.Group, linked, began);
        }
    }

    private async ValueTask<HeldPartition> FindAsync(PartitionName name, string topicId)
    {
        if (membership is not null)
        {
            return await membership.FindAsync(name, topicId, cutting.Token).ConfigureAwait(false);
        }

        if (!shared.TryGetValue(name, out HeldPartition? partition))
        {
            shared[name] = partition = new HeldPartition(name);
        }

        return partition;
    }

    /// <summary>Puts the leased messages into the queue; the batches may hold others.</summary>
    /// <param name="runs">In offset order.</param>
    /// <param name="decoded">Collects the messages for the poll's span, and those of an ordered group, which the caller queues.</param>
    private void Decode(ReadOnlySpan<byte> batches, LeaseRun[] runs, PartitionName partition, List<GroupMessage>? decoded)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            if (header.IsControl)
            {
                continue;
            }

            Error? damage = RecordBatchValidator.ValidateStored(batch);
            using RecordBatchReader reader = damage is null
                ? RecordBatchReader.Open(batch, new RecordReadLimits(context.Options.MaxDecompressedBytes), out damage)
                : default;
            if (damage is { } problem)
            {
                throw new GoQueueException(
                    problem.Code,
                    $"the batch at offset {header.BaseOffset} of partition {partition} cannot be read: {problem.Detail}"
                );
            }

            foreach (Record record in reader)
            {
                at = Find(runs, at, record.Offset.Value);
                if (at < runs.Length && record.Offset.Value >= runs[at].First && runs[at].TryOpen(record.Offset.Value))
                {
                    GroupMessage message = new(runs[at], new MessageView(record, header.Lane, header.LeaderEpoch.Value));
                    decoded?.Add(message);
                    if (message.Lease.Returned is null)
                    {
                        queue.Add(message);
                    }
                }
            }
        }
    }

    /// <summary>Finds the first run that ends after the offset. Batches arrive in order, but one may arrive twice.</summary>
    private static int Find(LeaseRun[] runs, int at, long offset)
    {
        at = at > 0 && offset < runs[at - 1].End ? 0 : at;
        while (at < runs.Length && offset >= runs[at].End)
        {
            at++;
        }

        return at;
    }
}
