using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Groups;

/// <content>Partition assignment, revocation and offset commits.</content>
internal sealed partial class GroupMembership
{
    /// <summary>Commits up to a message, retrying retriable errors within the request timeout.</summary>
    /// <exception cref="GoQueueException">
    /// The commit was rejected, for example with FencedMember if the partition was reassigned.
    /// </exception>
    public Task CommitAsync(GroupMessage upTo, CancellationToken cancellationToken) =>
        upTo.Lease.Partition.Commits.CommitAsync(
            context,
            upTo,
            next => CommitOffsetAsync(upTo.Lease.Partition, next, cancellationToken),
            cancellationToken
        );

    private async Task CommitOffsetAsync(HeldPartition partition, long next, CancellationToken cancellationToken)
    {
        long until = context.Clock.Ticks + context.Client.RequestTimeout.Ticks;
        for (int failures = 1; ; failures++)
        {
            GroupsCommitRequest request = new() { Group = context.Options.Group };
            (request.Member, request.Epoch) = await JoinedAsync(cancellationToken).ConfigureAwait(false);
            request.Offsets.Add(
                new CommittedOffset
                {
                    Topic = partition.Name.Topic,
                    TopicId = partition.TopicId ?? "",
                    Partition = partition.Name.Partition,
                    Offset = next,
                }
            );
            try
            {
                await context
                    .Caller.CallAsync(Service + "Commit", request, GroupsCommitResponse.Parser, isRepeatable: true, cancellationToken)
                    .ConfigureAwait(false);
                break;
            }
            catch (GoQueueException failure) when (failure.IsRetriable && context.Clock.Ticks < until)
            {
                await Task.Delay(Backoff.After(failures, context.Client), context.Client.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Applies an assignment. Returns true if any partition was assigned or revoked.</summary>
    private async Task<bool> AdoptAsync(IEnumerable<AssignedPartition> assignment, IEnumerable<AssignedPartition> revoked)
    {
        HashSet<PartitionName> ours = [.. assignment.Select(NameOf)];
        ours.ExceptWith(revoked.Select(NameOf));
        HeldPartition[] held = Held();
        HeldPartition[] leaving = [.. held.Where(partition => !partition.IsRevoked && !ours.Contains(partition.Name))];
        HeldPartition[] coming = [.. ours.Except(held.Select(partition => partition.Name)).Select(name => new HeldPartition(name))];
        if (leaving.Length > 0)
        {
            foreach (HeldPartition partition in leaving)
            {
                partition.Revoke();
            }

            revocations.RemoveAll(task => task.IsCompleted);
            revocations.Add(RevokeAsync(leaving));
        }

        if (coming.Length > 0)
        {
            await NotifyRebalanceAsync(RebalanceKind.Assigned, coming).ConfigureAwait(false);
            lock (gate)
            {
                foreach (HeldPartition partition in coming)
                {
                    owned[partition.Name] = partition;
                    givenBack.Remove(partition.Name);
                }
            }
        }

        TaskCompletionSource told = nextHeartbeat;
        lock (gate)
        {
            nextHeartbeat = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        told.TrySetResult();
        return leaving.Length + coming.Length > 0;
    }

    /// <summary>
    /// Releases revoked partitions once their delivered messages are settled, or after the session timeout. The next heartbeat reports the
    /// release. Never throws.
    /// </summary>
    private async Task RevokeAsync(HeldPartition[] leaving)
    {
        long until = context.Clock.Ticks + context.Options.SessionTimeout.Ticks;
        try
        {
            foreach (HeldPartition partition in leaving)
            {
                context.Leases.GiveBack(alsoInHands: false, partition);
                while (context.Leases.HasUnsettledDeliveries(partition))
                {
                    await partition
                        .Settled.WaitAsync()
                        .AsTask()
                        .WaitAsync(LeftUntil(until), context.Client.Time, stopping.Token)
                        .ConfigureAwait(false);
                }
            }

            await context.FlushAsync().WaitAsync(LeftUntil(until), context.Client.Time, stopping.Token).ConfigureAwait(false);
            await CommitDoneAsync(leaving).ConfigureAwait(false);
        }
        catch (Exception late) when (late is TimeoutException or GoQueueException or OperationCanceledException)
        {
            // What is not settled goes to the next owner.
        }

        await NotifyRebalanceAsync(RebalanceKind.Revoked, leaving).ConfigureAwait(false);
        LetGo(leaving);
        HeartbeatNow();
    }

    /// <summary>Drops all partitions after the membership was lost.</summary>
    private async Task LoseAsync()
    {
        HeldPartition[] lost = Held();
        lock (gate)
        {
            member = null;
            joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        foreach (HeldPartition partition in lost)
        {
            partition.Revoke();
            context.Leases.Lose(partition);
        }

        LetGo(lost);
        lock (gate)
        {
            givenBack.Clear(); // After rejoining, messages may arrive before the assignment.
        }

        await NotifyRebalanceAsync(RebalanceKind.Lost, lost).ConfigureAwait(false);
    }

    private void LetGo(HeldPartition[] partitions)
    {
        lock (gate)
        {
            foreach (HeldPartition partition in partitions.Where(partition => owned.GetValueOrDefault(partition.Name) == partition))
            {
                owned.Remove(partition.Name);
                givenBack.Add(partition.Name);
            }
        }
    }

    private async Task NotifyRebalanceAsync(RebalanceKind kind, HeldPartition[] partitions)
    {
        if (partitions.Length > 0)
        {
            context.Log.Rebalanced(context.Options.Group, kind, partitions.Select(static partition => partition.Name));
        }

        if (partitions.Length == 0 || context.Options.OnRebalance is not { } told)
        {
            return;
        }

        try
        {
            await told(new Rebalance(kind, [.. partitions.Select(partition => partition.Name)])).ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            context.Fault(problem);
        }
    }

    /// <summary>Never throws.</summary>
    private async Task CommitRegularlyAsync()
    {
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(context.Options.AutoCommitInterval, context.Client.Time, stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                await CommitDoneAsync(Held()).ConfigureAwait(false);
            }
            catch (GoQueueException)
            {
                HeartbeatNow(); // The heartbeat checks the membership. Uncommitted messages are redelivered.
            }
        }
    }

    /// <summary>Commits the processed messages of these partitions.</summary>
    private Task CommitDoneAsync(HeldPartition[] partitions) =>
        Task.WhenAll(
            partitions
                .Select(static partition => partition.Commits.Uncommitted)
                .OfType<GroupMessage>()
                .Select(last => CommitAsync(last, CancellationToken.None))
        );

    private TimeSpan LeftUntil(long until) => TimeSpan.FromTicks(Math.Max(0, until - context.Clock.Ticks));

    private static PartitionName NameOf(AssignedPartition partition) => new(partition.Topic, partition.Partition);
}
