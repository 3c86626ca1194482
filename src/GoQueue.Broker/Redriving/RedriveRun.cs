using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Executes a redrive until it finishes, is paused or moves to another node. Skipped messages stay leased meanwhile so that they are not
/// redelivered. Progress is derived from the remaining messages, so another node can resume without local state.
/// </summary>
internal sealed class RedriveRun(
    Redrive redrive,
    TopicImage deadLetters,
    RedriveRequests requests,
    ITopicRequests topics,
    IPartitionRoutes partitions,
    IGroupRequests groups,
    DeadLetterMover mover,
    Func<Redrive, Error?> authorize,
    TimeProvider time
)
{
    /// <summary>Maximum messages per transaction.</summary>
    private const int MaxBatchSize = 500;

    private const int MaxBytes = 4 << 20;
    private const string LeasedToOthers = "leased to other consumers";

    /// <summary>Skipped messages held per consumer name, to stay below the per-consumer in-flight limit.</summary>
    private const int HeldPerConsumer = 400;

    /// <summary>The lease time of messages being moved, and thus their redelivery delay if this node fails.</summary>
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(30);

    /// <summary>The lease time of skipped messages. In a longer run they are redelivered and evaluated again.</summary>
    private static readonly TimeSpan LongHold = TimeSpan.FromMinutes(10);

    /// <summary>The time after which the job reports that it waits for its targets.</summary>
    private static readonly TimeSpan SlowMove = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly DeadLetterSorter sorter = new(topics, deadLetters, redrive.Choice, name =>
        redrive.Targets.Any(target => target.Topic == name)
    );
    private readonly Dictionary<(PartitionIndex, Offset), Receipt> held = [];
    private readonly HashSet<(PartitionIndex, Offset)> skipped = []; // selected, but undeliverable or superseded
    private readonly List<RedriveFailure> failures = [];
    private readonly SentCount sent = new(redrive.Sent);
    private readonly long started = time.GetTimestamp();
    private long progressSavedAt;
    private long renewedAt;
    private long sentHere;
    private bool isCounted; // whether the remaining messages have been counted
    private bool isClaimed; // whether the job records that its saved count may be outdated
    private bool isInherited = !redrive.IsSentExact; // whether another run may have moved messages since the last count
    private long epoch = EpochOf(deadLetters);
    private long failed;
    private string? waitsFor;

    private string Group => redrive.Choice.GroupIn(deadLetters.Name);

    /// <summary>The leases of an SQS queue are durable and outlast a failed node, so they are short, and the run renews them.</summary>
    private TimeSpan HeldFor => redrive.Choice.QueueGroupId is null ? LongHold : Visibility;

    private long Sent => Math.Min(sent.Value, redrive.Letters);

    /// <summary>Returns the partition whose leader runs the redrives of a dead-letter topic.</summary>
    public static TopicPartition AnchorOf(TopicImage deadLetters) =>
        new(deadLetters.Id, deadLetters.Partitions.FirstOrDefault(static partition => !partition.IsOffline)?.Index ?? default);

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (!stopping.IsCancellationRequested && await ShouldContinueAsync(stopping))
            {
                if (HeldFor == Visibility && time.GetElapsedTime(renewedAt) >= Visibility / 3)
                {
                    renewedAt = time.GetTimestamp();
                    await ExtendLeasesAsync([.. held.Values], HeldFor);
                }

                if (!isClaimed)
                {
                    await ClaimAsync(stopping);
                }
                else if (!isCounted)
                {
                    Result<long> left = await CountAsync(mover.LatestValues, stopping);
                    isCounted = left.IsOk;
                    if (!isCounted)
                    {
                        await WaitForAsync(left.Error, stopping);
                    }
                }
                else if (Sent >= redrive.Letters || Sent + skipped.Count >= redrive.Found)
                {
                    await EndAsync(SummarizeFailures(), stopping);
                }
                else if (authorize(redrive) is { } denied)
                {
                    await EndAsync(denied.Detail, stopping);
                }
                else if (FindBlockedPredecessor() is { } earlier)
                {
                    await ExtendLeasesAsync([.. held.Values], TimeSpan.Zero);
                    held.Clear();
                    await WaitForAsync(new Error(ErrorCode.Overloaded, $"redrive {earlier.Id} of the same topic goes first"), stopping);
                }
                else if (RateLimitDelay() is { Ticks: > 0 } early)
                {
                    await Task.Delay(early < Pause ? early : Pause, time, stopping);
                }
                else
                {
                    isCounted = await StepAsync(stopping);
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Another node resumes the job, or this one after a restart.
        }
        finally
        {
            await ExtendLeasesAsync([.. held.Values], TimeSpan.Zero); // release without counting a failure
        }
    }

    /// <summary>Changes whenever the job may have moved to another node.</summary>
    private static long EpochOf(TopicImage deadLetters) =>
        deadLetters.Partitions.Take(AnchorOf(deadLetters).Partition.Value + 1).Sum(static partition => (long)partition.LeaderEpoch.Value);

    private async ValueTask ClaimAsync(CancellationToken stopping)
    {
        Result<Redrive> claimed = await requests.ChangeAsync(
            redrive.Id,
            static seen => seen.IsSentExact ? seen with { IsSentExact = false } : null,
            stopping
        );
        isClaimed = claimed.IsOk;
        await WaitForAsync(claimed.Error, stopping);
    }

    /// <summary>Counts the pending messages, and corrects the number of sent messages.</summary>
    private async ValueTask<Result<long>> CountAsync(LatestValues? values, CancellationToken stopping)
    {
        Result<long> left = await requests.CountAsync(redrive, values, stopping);
        if (!left.IsOk)
        {
            return left;
        }

        // The job moves with the leadership, so another node may have worked on it in another epoch.
        long current = topics.Describe(deadLetters.Name).TryGet(out TopicImage? now, out _) ? EpochOf(now) : epoch;
        isInherited |= current != epoch;
        sent.AddInDoubt(isInherited ? SentCount.Any : 0);
        sent.Reconcile(redrive.Found - left.Value);
        sent.LimitDoubt(isInherited ? MaxBatchSize : SentCount.Any); // the last transaction of the other run can still commit
        (isInherited, epoch) = (false, current);
        return left;
    }

    /// <summary>Returns whether this node should continue the redrive. Periodically saves the progress.</summary>
    private async ValueTask<bool> ShouldContinueAsync(CancellationToken stopping)
    {
        if (!(await requests.GetAsync(redrive.Id, stopping)).TryGet(out Redrive? now, out _))
        {
            return false;
        }

        bool isCurrent = topics.Describe(deadLetters.Name).TryGet(out TopicImage? latest, out _) && latest.Id == deadLetters.Id;
        bool goesOn = now.State == RedriveState.Running && partitions.LeadsHere(AnchorOf(isCurrent ? latest! : deadLetters));
        bool isNews =
            now.Sent != Sent
            || now.State == RedriveState.Paused
            || now.Failed + now.Superseded != skipped.Count
            || (goesOn && now.Error != waitsFor);
        if (isCounted && isNews && (!goesOn || time.GetElapsedTime(progressSavedAt) >= Pause))
        {
            progressSavedAt = time.GetTimestamp();
            await requests.ChangeAsync(
                redrive.Id,
                seen => WithProgress(seen) with { Error = seen.State == RedriveState.Running ? waitsFor : seen.Error },
                stopping
            );
        }

        return goesOn;
    }

    /// <summary>Two redrives can each hold messages that the other one needs. The later one then releases its messages.</summary>
    private Redrive? FindBlockedPredecessor() =>
        waitsFor is null
            ? null
            : requests
                .List()
                .FirstOrDefault(one =>
                    one.Id < redrive.Id
                    && one.TopicId == redrive.TopicId
                    && one.State == RedriveState.Running
                    && one.Error?.Contains(LeasedToOthers, StringComparison.Ordinal) is true
                );

    private TimeSpan RateLimitDelay() =>
        redrive.Choice.Rate is { } rate ? TimeSpan.FromSeconds(sentHere / rate) - time.GetElapsedTime(started) : TimeSpan.Zero;

    /// <summary>Moves one batch of messages. Returns false if the remaining messages must be recounted.</summary>
    private async ValueTask<bool> StepAsync(CancellationToken stopping)
    {
        int together = redrive.Choice.Rate is { } rate ? (int)Math.Clamp(rate / 2, 1, MaxBatchSize) : MaxBatchSize;
        PollRequest poll = new(Group, [deadLetters.Name], (int)Math.Min(together, redrive.Letters - Sent), MaxBytes, PollWait, Visibility)
        {
            Consumer = $"redrive {redrive.Id}/{held.Count / HeldPerConsumer}",
            MayRedrive = true,
            ExistingGroup = redrive.Choice.QueueGroupId is { } id ? new GroupId(id) : null,
        };
        Result<PollResult> polled = await groups.PollAsync(poll, stopping);
        if (poll.ExistingGroup is not null && polled.Error.Code is ErrorCode.UnknownGroup or ErrorCode.UnknownTopic)
        {
            await EndAsync(polled.Error.WithoutPaths().Detail, stopping);
            return false;
        }

        if (!polled.TryGet(out PollResult? found, out Error error))
        {
            await WaitForAsync(error, stopping);
            return false;
        }

        using (found)
        {
            List<DeadLetterToSend> chosen = [];
            List<Receipt> stay = [];
            foreach (PolledPartition partition in found.Partitions)
            {
                Sort(partition, chosen, stay);
            }

            await ExtendLeasesAsync(stay, HeldFor);
            if (chosen.Count == 0)
            {
                bool isMore = found.MessageCount > 0;
                if (!isMore)
                {
                    await HandleEmptyPollAsync(stopping);
                }

                return isMore;
            }

            return await MoveAsync(chosen, stopping);
        }
    }

    private async ValueTask<bool> MoveAsync(List<DeadLetterToSend> chosen, CancellationToken stopping)
    {
        Task<Result<List<SkippedDeadLetter>>> moving = mover.MoveAsync(chosen).AsTask();
        try
        {
            await moving.WithinAsync(SlowMove, time, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            await ReportAsync(DescribeWait(chosen));
        }

        if ((await moving).TryGet(out List<SkippedDeadLetter>? notMoved, out Error error))
        {
            notMoved.ForEach(Skip);
            await ExtendLeasesAsync(notMoved.ConvertAll(static message => message.Receipt), HeldFor);
            sent.AddMoved(chosen.Count - notMoved.Count);
            sentHere += chosen.Count - notMoved.Count;
            waitsFor = null;
            return true;
        }

        // Release the messages that the transaction did not settle.
        sent.AddInDoubt(chosen.Count);
        await ExtendLeasesAsync(chosen.ConvertAll(static message => message.Letter), TimeSpan.Zero);
        if (DeadLetterMover.IsPermanent(error))
        {
            await EndAsync(error.WithoutPaths().Detail, stopping);
        }
        else
        {
            await WaitForAsync(error, stopping);
        }

        return false;
    }

    private string DescribeWait(List<DeadLetterToSend> chosen)
    {
        DeadLetterToSend? blocked = chosen.Find(message =>
            topics.Describe(message.Topic.Name).TryGet(out TopicImage? target, out _)
            && target.Partitions.ElementAtOrDefault(message.Partition.Value) is { } partition
            && (partition.Leader is null || partition.InSync.Count < target.Settings.MinInSyncReplicas)
        );
        return blocked is null
            ? "the transaction that moves the messages has not completed yet"
            : $"partition {blocked.Partition} of topic {TenantName.Unqualified(blocked.Topic.Name)} is offline or has too few in-sync replicas";
    }

    private void Skip(SkippedDeadLetter message)
    {
        (PartitionIndex partition, Offset offset) = (message.Receipt.Partition.Partition, message.Receipt.First);
        held[(partition, offset)] = message.Receipt;
        skipped.Add((partition, offset));
        if (message.Error is { } error && ++failed <= Redrive.MaxListedFailures)
        {
            failures.Add(
                new RedriveFailure(partition.Value, offset.Value, error.Code, DeadLetterScan.Shorten(error.WithoutPaths().Detail))
            );
        }
    }

    /// <summary>Returns why the redrive has not moved all of its messages, or null if it has.</summary>
    private string? SummarizeFailures()
    {
        long missing = Math.Min(redrive.Letters, redrive.Found - skipped.Count) - Sent;
        string? removed =
            missing > 0 && redrive.Choice is { IsDiscard: false, QueueGroupId: null }
                ? $"{missing} of the planned messages left the dead-letter topic before this job could redrive them; retention, a purge or "
                    + "another job removed them"
                : null;
        string? undeliverable = SummarizeUndeliverable();
        return undeliverable is null || removed is null ? undeliverable ?? removed : $"{undeliverable}; {removed}";
    }

    private string? SummarizeUndeliverable() =>
        failures is [var first, ..]
            ? $"{failed} undeliverable {(failed == 1 ? "message remains" : "messages remain")} in the dead-letter topic; the message at "
                + $"offset {first.Offset} of partition {first.Partition} {first.Error}"
            : null;

    private Redrive WithProgress(Redrive stored) =>
        stored with
        {
            Sent = Sent,
            IsSentExact = redrive.IsSentExact && sent.IsExact && stored.State != RedriveState.Running,
            Failed = failed,
            Superseded = skipped.Count - failed,
            Failures = failed == 0 ? null : [.. failures],
        };

    private void Sort(PolledPartition polled, List<DeadLetterToSend> chosen, List<Receipt> stay)
    {
        LeaseCursor leases = new(polled.Leases);
        foreach (BufferSlice slice in polled.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                using RecordBatchReader reader = RecordBatchReader.Open(header.IsControl ? [] : batch, RecordReadLimits.Default, out _);
                foreach (Record deadLetter in reader)
                {
                    if (!leases.Covers(deadLetter.Offset))
                    {
                        continue;
                    }

                    Receipt receipt = new(polled.Partition, deadLetter.Offset, 1, leases.Current.Delivery);
                    if (
                        skipped.Contains((receipt.Partition.Partition, receipt.First))
                        || sorter.Sort(deadLetter, polled.Partition.Partition, out string? to) != DeadLetterDisposition.Sent
                    )
                    {
                        held[(receipt.Partition.Partition, receipt.First)] = receipt;
                        stay.Add(receipt);
                    }
                    else if (topics.Describe(to!).TryGet(out TopicImage? target, out _)) // a topic can change during a long redrive
                    {
                        chosen.Add(DeadLetterToSend.Of(deadLetter, header.Lane, receipt, redrive, target, requests.Image));
                    }
                    else
                    {
                        string detail = $"cannot be written to {TenantName.Unqualified(to!)}: the topic is deleted";
                        Skip(new SkippedDeadLetter(receipt, new Error(ErrorCode.UnknownTopic, detail)));
                        stay.Add(receipt);
                    }
                }
            }
        }
    }

    /// <summary>Handles an empty poll: finishes the redrive, or waits if other consumers hold the remaining messages.</summary>
    private async ValueTask HandleEmptyPollAsync(CancellationToken stopping)
    {
        Result<long> left = await CountAsync(null, stopping);
        if (left.IsOk && left.Value <= skipped.Count)
        {
            await EndAsync(SummarizeFailures(), stopping);
        }
        else
        {
            await WaitForAsync(
                left.IsOk
                    ? new Error(
                        ErrorCode.Overloaded,
                        $"the remaining {left.Value} messages are {LeasedToOthers} of group {Group}, or the group is paused"
                    )
                    : left.Error,
                stopping
            );
        }
    }

    private async ValueTask WaitForAsync(Error error, CancellationToken stopping)
    {
        if (error.Code == ErrorCode.None)
        {
            waitsFor = null;
            return;
        }

        await ReportAsync(error.WithoutPaths().Detail);
        await Task.Delay(Pause, time, stopping);
    }

    /// <summary>Stores why the running job makes no progress.</summary>
    private async ValueTask ReportAsync(string cause)
    {
        waitsFor = cause;
        await requests.ChangeAsync(
            redrive.Id,
            seen => seen.State == RedriveState.Running && seen.Error != cause ? seen with { Error = cause } : null,
            CancellationToken.None
        );
    }

    private async ValueTask EndAsync(string? error, CancellationToken stopping)
    {
        RedriveState state = error is null ? RedriveState.Done : RedriveState.Failed;
        Result<Redrive> ended = await requests.ChangeAsync(
            redrive.Id,
            seen => WithProgress(seen with { State = seen.State == RedriveState.Running ? state : seen.State, Error = error }),
            CancellationToken.None
        );
        if (!ended.IsOk)
        {
            await Task.Delay(Pause, time, stopping); // the next attempt can also fail without waiting
        }
    }

    private async ValueTask ExtendLeasesAsync(IReadOnlyList<Receipt> some, TimeSpan time)
    {
        foreach (Receipt[] receipts in some.Chunk(10_000))
        {
            await groups.SettleAsync(
                new SettleRequest(Group, Settlement.Extend, [.. receipts.Select(static deadLetter => (Receipt?)deadLetter)], time),
                CancellationToken.None
            );
        }
    }
}
