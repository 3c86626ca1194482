using GoQueue.Contracts.V1;

namespace GoQueue.Client.Groups;

/// <summary>
/// Commits the processed messages of one assigned partition. An offset commit would also settle a redelivery that is prefetched or in
/// flight, and any gap between the processed offsets can be such a message, even one that the previous owner has nacked. After a gap, a
/// commit therefore acknowledges the leases instead. Thread-safe.
/// </summary>
internal sealed class PartitionCommits
{
    private readonly Lock gate = new();
    private readonly SemaphoreSlim committing = new(1, 1);
    private readonly List<LeasePart> processed = []; // until the broker confirms them
    private int sentCount; // These parts no longer grow.
    private long firstGap;
    private long firstReturned = long.MaxValue;
    private GroupMessage? last;

    /// <summary>The message that was processed last, or null if there is nothing to commit.</summary>
    public GroupMessage? Uncommitted
    {
        get
        {
            lock (gate)
            {
                return processed.Count > 0 ? last : null;
            }
        }
    }

    /// <summary>Adds a message to the next commit, unless it is already settled.</summary>
    public void Processed(GroupMessage message)
    {
        lock (gate)
        {
            last = message;
            Add(message.Lease, message.Offset);
        }
    }

    /// <summary>Stops offset commits at a message that may be redelivered or dead-lettered. Call this before closing its lease.</summary>
    public void Returned(long offset)
    {
        lock (gate)
        {
            firstReturned = Math.Min(firstReturned, offset);
        }
    }

    /// <summary>Commits a message and the earlier messages that the application received before it.</summary>
    /// <param name="commitOffset">Sends an offset commit.</param>
    public async Task CommitAsync(
        GroupContext context,
        GroupMessage upTo,
        Func<long, Task> commitOffset,
        CancellationToken cancellationToken
    )
    {
        HeldPartition partition = upTo.Lease.Partition;
        await committing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            (LeasePart[] parts, long next, bool hasGap) = Collect(context.Leases, upTo);
            List<LeasePart> unconfirmed = hasGap ? await AckAsync(context, parts, cancellationToken).ConfigureAwait(false) : [.. parts];

            // Only an offset commit outlasts the leases of a former leader, and reports that the partition was reassigned.
            if (unconfirmed.Count > 0 || partition.IsRevoked)
            {
                long safe = Limit(context.Leases, partition, parts, next);
                await commitOffset(safe).ConfigureAwait(false);
                context.Leases.CloseBefore(partition, safe);
                foreach (LeasePart part in unconfirmed.Where(part => part.First + part.Count > safe))
                {
                    part.Run.Batcher.Add(SettlementOperation.Ack, part.Run, part.First, part.Count); // retries, and reports a failure
                }
            }

            await upTo.Lease.Batcher.FlushAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            lock (gate)
            {
                processed.RemoveRange(0, sentCount);
                sentCount = 0;
            }
        }
        finally
        {
            committing.Release();
        }
    }

    private (LeasePart[] Parts, long Next, bool HasGap) Collect(LeaseBook leases, GroupMessage upTo)
    {
        lock (gate)
        {
            last ??= upTo;
            foreach ((LeaseRun run, long offset) in leases.OpenBefore(upTo.Lease.Partition, upTo.Offset + 1))
            {
                if (run.Sequence <= upTo.Lease.Sequence && run.IsHandedOut(offset))
                {
                    Add(run, offset);
                }
            }

            sentCount = processed.Count;
            long next = processed.Select(static part => part.First + part.Count).Append(upTo.Offset + 1).Max();
            return ([.. processed], next, firstGap < next);
        }
    }

    private void Add(LeaseRun run, long offset)
    {
        if (!run.TryClose(offset))
        {
            return;
        }

        if (offset == firstGap)
        {
            firstGap++;
        }

        if (processed.Count > sentCount && processed[^1] is var part && part.Run == run && part.First + part.Count == offset)
        {
            processed[^1] = part with { Count = part.Count + 1 };
        }
        else
        {
            processed.Add(new LeasePart(run, offset, 1));
        }
    }

    /// <summary>Returns the parts that the broker has not confirmed.</summary>
    private static async Task<List<LeasePart>> AckAsync(GroupContext context, LeasePart[] parts, CancellationToken cancellationToken)
    {
        List<LeasePart> unconfirmed = [];
        foreach (LeasePart[] some in parts.Chunk(SettleBatcher.MaxLeases))
        {
            GroupsAckRequest request = new() { Group = context.Options.Group, Leases = { SettleRequest.Leases(some) } };
            try
            {
                GroupsAckResponse response = await context
                    .Caller.CallAsync("/goqueue.v1.Groups/Ack", request, GroupsAckResponse.Parser, isRepeatable: true, cancellationToken)
                    .ConfigureAwait(false);
                unconfirmed.AddRange(some.Where((_, i) => response.Results[i].Error != 0));
            }
            catch (GoQueueException)
            {
                unconfirmed.AddRange(some); // The offset commit reports an error that persists.
            }
        }

        return unconfirmed;
    }

    /// <summary>Lowers an offset to the first message that may be unprocessed. Duplicates from a new leader do not count.</summary>
    private long Limit(LeaseBook leases, HeldPartition partition, LeasePart[] parts, long next)
    {
        foreach ((_, long offset) in leases.OpenBefore(partition, next))
        {
            if (offset < next && !Array.Exists(parts, part => offset >= part.First && offset < part.First + part.Count))
            {
                next = offset;
            }
        }

        lock (gate)
        {
            return Math.Min(next, firstReturned);
        }
    }
}
