using GoQueue.Client.Transport;
using GoQueue.Client.Wire;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Consuming;

/// <content>Receives, validates and forwards subscription responses.</content>
internal sealed partial class PartitionReader
{
    private async Task ReadAsync(IResponseStream responses, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = responses.Response;
        epochs = epochs.Of(DivergenceTrailers.TopicId(response.Headers));
        if (truncation is { } found)
        {
            found = found with { IsOtherTopic = lostTopicId is not null && epochs.TopicId is not null && lostTopicId != epochs.TopicId };
            truncation = found;
            await PassAsync(found).ConfigureAwait(false);
        }

        if (epochs.LastEpoch < 0)
        {
            epochs = epochs.With(DivergenceTrailers.LastEpoch(response.Headers), position - 1);
        }

        while (position < end)
        {
            SharedBuffer? message = await responses.ReadAsync(Admit, context.Budget.GiveBack, cancellationToken).ConfigureAwait(false);
            if (message is null)
            {
                Error ended = GrpcChannel.EndOf(response);
                throw ended.Code == ErrorCode.None
                    ? new GoQueueException(ErrorCode.Unreachable, "the server ended the subscription")
                    : new GoQueueException(ended.Code, ended.Detail)
                    {
                        Leader = GrpcChannel.LeaderAfter(response),
                        Divergence = GrpcChannel.DivergenceAfter(response),
                    };
            }

            Take(message);
        }
    }

    private ValueTask Admit(int bytes, CancellationToken cancellationToken) => context.Budget.TakeAsync(bytes, cancellationToken);

    private void Take(SharedBuffer message)
    {
        MessageBatch batch;
        try
        {
            SubscribeResponseFrame frame = SubscribeResponseFrame.Parse(message.Span);
            long next = Math.Min(
                Check(message.Span.Slice(frame.BatchesStart, frame.BatchesLength), frame.NextOffset, out ConsumedEpochs read),
                end
            );
            batch = new MessageBatch(this, message, frame, position, next, read);
            position = next;
            epochs = read;
        }
        catch (Exception)
        {
            context.Budget.GiveBack(message.Length);
            message.Release();
            throw;
        }

        output.TryWrite(new ReaderEvent(this, batch, null));
    }

    /// <summary>Validates the batches. Returns the next offset and the epoch history up to it.</summary>
    private long Check(ReadOnlySpan<byte> batches, long announced, out ConsumedEpochs read)
    {
        long next = announced;
        read = epochs;
        RecordBatchSequence sequence = new(batches);
        while (sequence.MoveNext())
        {
            RecordBatchHeader header = new(sequence.Current);
            if (RecordBatchValidator.ValidateStored(sequence.Current) is { } damage)
            {
                throw new GoQueueException(
                    damage.Code,
                    $"at offset {header.BaseOffset} of partition {Partition} of topic '{Topic}': {damage.Detail}"
                );
            }

            next = Math.Max(next, header.NextOffset.Value);
            read = read.With(header.LeaderEpoch.Value, header.BaseOffset.Value);
        }

        if (!sequence.Rest.IsEmpty)
        {
            throw new GoQueueException(
                ErrorCode.CorruptBatch,
                $"{sequence.Rest.Length} bytes of partition {Partition} of topic '{Topic}' are not a complete batch"
            );
        }

        return next >= position
            ? next
            : throw new GoQueueException(
                ErrorCode.Internal,
                $"the server moved backwards from offset {position} to {next} in partition {Partition} of topic '{Topic}'"
            );
    }
}
