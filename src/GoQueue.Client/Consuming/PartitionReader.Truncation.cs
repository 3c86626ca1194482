using System.Threading.Channels;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;
using GoQueue.Client.Wire;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using GoQueue.Core.Records;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Consuming;

/// <content>Handles log truncation (E7) and out-of-range offsets.</content>
internal sealed partial class PartitionReader
{
    /// <summary>
    /// After a truncation (E7), rewinds to the candidate divergence offset for the next request (E4). Every round lowers the epoch or the
    /// offset. Returns false if the response allows no progress.
    /// </summary>
    private bool GoBack(Divergence? theirs)
    {
        if (theirs is not { } divergence)
        {
            return false;
        }

        (long to, ConsumedEpochs left) = epochs.Back(divergence, position);
        if (to >= position && left.LastEpoch >= epochs.LastEpoch)
        {
            return false; // the node contradicts itself
        }

        lostTopicId = truncation is null ? epochs.TopicId : lostTopicId;
        truncation = new LogTruncation(Topic, Partition, truncation?.ReadTo ?? position, to, left.LastEpoch);
        position = to;
        epochs = left;
        return true;
    }

    /// <summary>Where the partition ends for this reader.</summary>
    private long EndOf(PartitionOffsets offsets) =>
        context.Options.Isolation == Isolation.Uncommitted ? offsets.HighWatermark : offsets.LastStable;

    /// <summary>Reports a truncation once the broker has accepted the rewound position, which fixes the exact lost range.</summary>
    private async Task PassAsync(LogTruncation found)
    {
        if (context.Options.OnTruncated == TruncationPolicy.Fail)
        {
            throw Truncated(found);
        }

        if (context.Options.StopAtEnd)
        {
            PartitionOffsets offsets = await context.Admin.GetOffsetsAsync(Topic, Partition, null, stopping.Token).ConfigureAwait(false);
            end = Math.Min(end, Math.Max(EndOf(offsets), position));
            context.Progress(Partition).EndsAt(end);
        }

        truncation = null;
        output.TryWrite(new ReaderEvent(this, null, null, new PassedTruncation(found, epochs)));
    }

    private static GoQueueException Truncated(LogTruncation found) =>
        new(
            ErrorCode.LogTruncated,
            found.IsOtherTopic
                ? $"topic '{found.Topic}' was deleted and re-created; partition {found.Partition} was previously read up to offset {found.ReadTo}, and its new messages start at offset {found.DivergesAt}"
                : $"partition {found.Partition} of topic '{found.Topic}' was read up to offset {found.ReadTo}, and an unclean election truncated the log at offset {found.DivergesAt}; later offsets may now hold different messages"
        )
        {
            Truncation = found,
        };

    private async Task<bool> TryResetAsync(GoQueueException because)
    {
        bool wantsBound = start.Kind == StartKind.Earliest && !context.Progress(Partition).HasHandedOut;
        if (context.Options.OnOutOfRange == OffsetResetPolicy.Fail && !wantsBound)
        {
            return false;
        }

        try
        {
            (PartitionOffsets offsets, Contracts.V1.GetOffsetsResponse ends) = await context
                .Admin.GetOffsetsAndEpochAsync(Topic, Partition, null, stopping.Token)
                .ConfigureAwait(false);
            long to = context.Options.OnOutOfRange == OffsetResetPolicy.Latest && !wantsBound ? EndOf(offsets) : offsets.LogStart;
            if (to == position)
            {
                return false; // the server contradicts itself
            }

            context.Options.OnReset?.Invoke(new OffsetReset(Topic, Partition, position, to));
            position = to;
            epochs = ConsumedEpochs.At(to, ends);
            context.Progress(Partition).Jumped(to, epochs);
            return true;
        }
        catch (GoQueueException failure) when (failure.IsRetriable)
        {
            await PauseAsync(1).ConfigureAwait(false);
            return true; // the next subscription fails again and retries the reset
        }
        catch (Exception failure)
        {
            output.TryWrite(
                new ReaderEvent(
                    this,
                    null,
                    new GoQueueException(because.Code, $"{because.Detail}; the offset reset also failed: {failure.Message}", failure)
                )
            );
            await stopping.CancelAsync().ConfigureAwait(false);
            return true;
        }
    }
}
