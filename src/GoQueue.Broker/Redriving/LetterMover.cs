using System.Globalization;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Redriving;

/// <summary>Republishes and acknowledges dead-lettered messages in one transaction, so that no failure loses or duplicates one.</summary>
/// <param name="isDiscard">Whether to acknowledge without republishing.</param>
/// <param name="transactionalId">The redrive's transactional id, which fences its previous worker.</param>
internal sealed class LetterMover(IPartitionRoutes partitions, IGroupRequests groups, ITransactionRequests transactions, DeliveryMetrics metrics, TimeProvider time, bool isDiscard, string transactionalId)
{
    /// <summary>Moves the messages atomically. Not cancellable.</summary>
    /// <param name="group">The group that has leased the messages.</param>
    public async ValueTask<Error> MoveAsync(string group, IReadOnlyList<LetterToSend> letters)
    {
        SettleRequest done = new(group, Settlement.Acknowledge, [.. letters.Select(static letter => (Receipt?)letter.Letter)]);
        if (isDiscard)
        {
            return await SettleAsync(done);
        }

        Result<TransactionImage> begun = await transactions.BeginAsync(new BeginRequest(transactionalId, null, string.Empty) { IsOwn = true }, CancellationToken.None);
        if (!begun.TryGet(out TransactionImage? transaction, out Error error))
        {
            return error;
        }

        TransactionReference reference = new(transactionalId, new ProducerIdentity(transaction.ProducerId, transaction.Epoch));
        error = await StoreAsync(letters, reference.Producer);
        if (error.Code == ErrorCode.None)
        {
            error = await SettleAsync(done with { Transaction = reference.Producer });
        }

        Result<ProducerIdentity> ended = await transactions.EndAsync(reference, isCommit: error.Code == ErrorCode.None, CancellationToken.None);
        metrics.Redriven(error.Code == ErrorCode.None && ended.IsOk ? letters.Count : 0);
        return error.Code != ErrorCode.None ? error : ended.Error;
    }

    private async ValueTask<Error> SettleAsync(SettleRequest done)
    {
        Result<IReadOnlyList<SettleOutcome>> settled = await groups.SettleAsync(done, CancellationToken.None);
        return settled.IsOk ? settled.Value.FirstOrDefault(static outcome => outcome.Error.Code != ErrorCode.None).Error : settled.Error;
    }

    private async ValueTask<Error> StoreAsync(IReadOnlyList<LetterToSend> letters, ProducerIdentity producer)
    {
        using RecordBatchBuilder batch = new();
        foreach (IGrouping<TopicPartition, LetterToSend> partition in letters.GroupBy(TargetOf))
        {
            PriorityLane lane = partition.First().Lane;
            batch.Reset(lane: lane, isTransactional: true);
            foreach (LetterToSend letter in partition)
            {
                if (letter.Lane == lane && TryAppend(batch, letter))
                {
                    continue;
                }

                if (batch.Count > 0 && await PublishAsync(batch, partition.Key, producer) is { Code: not ErrorCode.None } failed)
                {
                    return failed;
                }

                lane = letter.Lane;
                batch.Reset(lane: lane, isTransactional: true);
                if (!TryAppend(batch, letter))
                {
                    int limit = letter.Topic.Settings.MaxMessageBytes;
                    return new Error(ErrorCode.MessageTooLarge, $"topic {letter.Topic.Name} accepts messages of at most {limit} bytes");
                }
            }

            if (await PublishAsync(batch, partition.Key, producer) is { Code: not ErrorCode.None } refused)
            {
                return refused;
            }
        }

        return default;
    }

    private static TopicPartition TargetOf(LetterToSend letter) => new(letter.Topic.Id, letter.Partition);

    private bool TryAppend(RecordBatchBuilder batch, LetterToSend letter) =>
        batch.TryAppend(UnixMillis.From(time), letter.Key, letter.Key is null, letter.Value, letter.Value is null, letter.Headers, letter.Topic.Settings.MaxMessageBytes);

    private async ValueTask<Error> PublishAsync(RecordBatchBuilder batch, TopicPartition to, ProducerIdentity producer) =>
        (await partitions.PublishAsync(new PublishRequest(to, batch.Build(producer.Id, producer.Epoch, -1), Acks.All))).Error;
}

/// <summary>A dead-lettered message prepared for republishing.</summary>
internal sealed record LetterToSend(Receipt Letter, TopicImage Topic, PartitionIndex Partition, PriorityLane Lane, byte[]? Key, byte[]? Value, RecordHeader[] Headers)
{
    /// <param name="isBack">Whether the target is the source topic. A keyless message then returns to its original partition.</param>
    public static LetterToSend Of(in Record letter, PriorityLane lane, Receipt receipt, TopicImage letters, TopicImage to, bool isBack)
    {
        LetterHeaders said = LetterHeaders.Of(letter);
        int source = isBack && said.SourcePartition >= 0 && said.SourcePartition < to.Partitions.Count ? said.SourcePartition : (int)(letter.Offset.Value % to.Partitions.Count);
        string place = string.Create(CultureInfo.InvariantCulture, $"{letters.Name}/{receipt.Partition.Partition}/{letter.Offset}");
        return new LetterToSend(
            receipt, to, letter.KeyIsNull ? new PartitionIndex(source) : to.PartitionOf(letter.Key), lane, letter.KeyIsNull ? null : letter.Key.ToArray(), letter.ValueIsNull ? null : letter.Value.ToArray(), said.ToSend(letter, place));
    }
}
