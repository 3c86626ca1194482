using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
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
    TimeProvider time
)
{
    /// <summary>Maximum messages per transaction.</summary>
    private const int MaxBatchSize = 500;

    private const int MaxBytes = 4 << 20;

    /// <summary>Skipped messages held per consumer name, to stay below the per-consumer in-flight limit.</summary>
    private const int HeldPerConsumer = 400;

    /// <summary>The lease time of messages being moved, and thus their redelivery delay if this node fails.</summary>
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(30);

    /// <summary>The lease time of skipped messages. In a longer run they are redelivered and evaluated again.</summary>
    private static readonly TimeSpan HeldFor = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly DeadLetterSorter sorter = new(topics, deadLetters, redrive.Choice, name =>
        redrive.Targets.Any(target => target.Topic == name)
    );
    private readonly Dictionary<(PartitionIndex, Offset), Receipt> held = [];
    private readonly long started = time.GetTimestamp();
    private long progressSavedAt;
    private long sent;
    private long sentHere;
    private bool isCounted; // whether the remaining messages have been counted
    private bool isSingly; // move one message at a time to isolate a rejected one
    private string? waitsFor;

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (!stopping.IsCancellationRequested && await ShouldContinueAsync(stopping))
            {
                if (!isCounted)
                {
                    Result<long> left = await requests.CountAsync(redrive, stopping);
                    isCounted = left.IsOk;
                    sent = left.IsOk ? Math.Min(redrive.Letters, redrive.Found - left.Value) : sent;
                    await WaitForAsync(left.Error, stopping);
                }
                else if (sent >= redrive.Letters)
                {
                    await EndAsync(RedriveState.Done, null);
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

    /// <summary>Returns whether this node should continue the redrive. Periodically saves the progress.</summary>
    private async ValueTask<bool> ShouldContinueAsync(CancellationToken stopping)
    {
        if (!(await requests.GetAsync(redrive.Id, stopping)).TryGet(out Redrive? now, out _))
        {
            return false;
        }

        bool goesOn = now.State == RedriveState.Running && partitions.LeadsHere(new TopicPartition(deadLetters.Id, new PartitionIndex(0)));
        bool isNews = now.Sent != sent || (goesOn && now.Error != waitsFor);
        if (isCounted && isNews && (!goesOn || time.GetElapsedTime(progressSavedAt) >= Pause))
        {
            progressSavedAt = time.GetTimestamp();
            await requests.ChangeAsync(
                redrive.Id,
                seen => seen with { Sent = sent, Error = seen.State == RedriveState.Running ? waitsFor : seen.Error },
                stopping
            );
        }

        return goesOn;
    }

    private TimeSpan RateLimitDelay() =>
        redrive.Choice.Rate is { } rate ? TimeSpan.FromSeconds(sentHere / rate) - time.GetElapsedTime(started) : TimeSpan.Zero;

    /// <summary>Moves one batch of messages. Returns false if the remaining messages must be recounted.</summary>
    private async ValueTask<bool> StepAsync(CancellationToken stopping)
    {
        int together =
            isSingly ? 1
            : redrive.Choice.Rate is { } rate ? (int)Math.Clamp(rate / 2, 1, MaxBatchSize)
            : MaxBatchSize;
        PollRequest poll = new(
            deadLetters.Name,
            [deadLetters.Name],
            (int)Math.Min(together, redrive.Letters - sent),
            MaxBytes,
            PollWait,
            Visibility
        )
        {
            Consumer = $"redrive {redrive.Id}/{held.Count / HeldPerConsumer}",
        };
        Result<PollResult> polled = await groups.PollAsync(poll, stopping);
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

            error = await mover.MoveAsync(deadLetters.Name, chosen);
            if (error.Code == ErrorCode.None)
            {
                sent += chosen.Count;
                sentHere += chosen.Count;
                waitsFor = null;
                return true;
            }

            // release those not settled in the transaction
            await ExtendLeasesAsync([.. chosen.Select(static deadLetter => deadLetter.Letter)], TimeSpan.Zero);
            if (!IsFinal(error))
            {
                await WaitForAsync(error, stopping);
                return false;
            }

            if (chosen.Count == 1)
            {
                DeadLetterToSend letter = chosen[0];
                await EndAsync(
                    RedriveState.Failed,
                    $"the message at offset {letter.Letter.First} of partition {letter.Letter.Partition.Partition} cannot be written "
                        + $"to {letter.Topic.Name} and remains in the dead-letter topic: {error.Detail}"
                );
            }

            isSingly = true;
            return false;
        }
    }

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
                    if (sorter.Sort(deadLetter, polled.Partition.Partition, out TopicImage? to) == DeadLetterDisposition.Sent)
                    {
                        chosen.Add(
                            DeadLetterToSend.Of(deadLetter, header.Lane, receipt, deadLetters, to!, isBack: redrive.Choice.To is null)
                        );
                    }
                    else
                    {
                        held[(receipt.Partition.Partition, receipt.First)] = receipt;
                        stay.Add(receipt);
                    }
                }
            }
        }
    }

    /// <summary>Handles an empty poll: finishes the redrive, or waits if other consumers hold the remaining messages.</summary>
    private async ValueTask HandleEmptyPollAsync(CancellationToken stopping)
    {
        Result<long> left = await requests.CountAsync(redrive, stopping);
        if (left is { IsOk: true, Value: 0 })
        {
            await EndAsync(RedriveState.Done, null);
        }
        else
        {
            await WaitForAsync(
                left.IsOk
                    ? new Error(
                        ErrorCode.Overloaded,
                        $"the remaining {left.Value} messages are leased to other consumers of group {deadLetters.Name}, or the group is "
                            + "paused"
                    )
                    : left.Error,
                stopping
            );
        }
    }

    private async ValueTask WaitForAsync(Error error, CancellationToken stopping)
    {
        waitsFor = error.Code == ErrorCode.None ? null : error.Detail;
        if (waitsFor is not null)
        {
            await Task.Delay(Pause, time, stopping);
        }
    }

    private ValueTask<Result<Redrive>> EndAsync(RedriveState state, string? error) =>
        requests.ChangeAsync(
            redrive.Id,
            seen => seen with { Sent = sent, State = seen.State == RedriveState.Running ? state : seen.State, Error = error },
            CancellationToken.None
        );

    private async ValueTask ExtendLeasesAsync(IReadOnlyList<Receipt> some, TimeSpan time)
    {
        foreach (Receipt[] receipts in some.Chunk(10_000))
        {
            await groups.SettleAsync(
                new SettleRequest(
                    deadLetters.Name,
                    Settlement.Extend,
                    [.. receipts.Select(static deadLetter => (Receipt?)deadLetter)],
                    time
                ),
                CancellationToken.None
            );
        }
    }

    /// <summary>Returns whether the error is permanent for this message and target. Transaction and lease errors clear on retry.</summary>
    private static bool IsFinal(Error error) =>
        !ErrorCodes.IsRetriable(error.Code)
        && !ErrorCodes.IsOutcomeUnknown(error.Code)
        && error.Code
            is not (
                ErrorCode.InvalidProducerEpoch
                or ErrorCode.TransactionEnded
                or ErrorCode.UnknownTransaction
                or ErrorCode.UnknownReceipt
                or ErrorCode.LeaseExpired
            );
}
