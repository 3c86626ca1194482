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
internal sealed class DeadLetterMover(
    IPartitionRoutes partitions,
    IGroupRequests groups,
    ITransactionRequests transactions,
    DeliveryMetrics metrics,
    TimeProvider time,
    bool isDiscard,
    string transactionalId
)
{
    /// <summary>Moves the messages atomically. Not cancellable.</summary>
    /// <param name="group">The group that has leased the messages.</param>
    public async ValueTask<Error> MoveAsync(string group, IReadOnlyList<DeadLetterToSend> deadLetters)
    {
        SettleRequest done = new(group, Settlement.Acknowledge, [.. deadLetters.Select(static deadLetter => (Receipt?)deadLetter.Letter)]);
        if (isDiscard)
        {
            return await SettleAsync(done);
        }

        Result<TransactionImage> begun = await transactions.BeginAsync(
            new BeginRequest(transactionalId, null, string.Empty) { IsOwn = true },
            CancellationToken.None
        );
        if (!begun.TryGet(out TransactionImage? transaction, out Error error))
        {
            return error;
        }

        TransactionReference reference = new(transactionalId, new ProducerIdentity(transaction.ProducerId, transaction.Epoch));
        error = await StoreAsync(deadLetters, reference.Producer);
        if (error.Code == ErrorCode.None)
        {
            error = await SettleAsync(done with { Transaction = reference.Producer });
        }

        Result<ProducerIdentity> ended = await transactions.EndAsync(
            reference,
            isCommit: error.Code == ErrorCode.None,
            CancellationToken.None
        );
        metrics.Redriven(error.Code == ErrorCode.None && ended.IsOk ? deadLetters.Count : 0);
        return error.Code != ErrorCode.None ? error : ended.Error;
    }

    private async ValueTask<Error> SettleAsync(SettleRequest done)
    {
        Result<IReadOnlyList<SettleOutcome>> settled = await groups.SettleAsync(done, CancellationToken.None);
        return settled.IsOk ? settled.Value.FirstOrDefault(static outcome => outcome.Error.Code != ErrorCode.None).Error : settled.Error;
    }

    private async ValueTask<Error> StoreAsync(IReadOnlyList<DeadLetterToSend> deadLetters, ProducerIdentity producer)
    {
        using RecordBatchBuilder batch = new();
        foreach (IGrouping<TopicPartition, DeadLetterToSend> partition in deadLetters.GroupBy(TargetOf))
        {
            PriorityLane lane = partition.First().Lane;
            batch.Reset(lane: lane, isTransactional: true);
            foreach (DeadLetterToSend deadLetter in partition)
            {
                if (deadLetter.Lane == lane && TryAppend(batch, deadLetter))
                {
                    continue;
                }

                if (batch.Count > 0 && await PublishAsync(batch, partition.Key, producer) is { Code: not ErrorCode.None } failed)
                {
                    return failed;
                }

                lane = deadLetter.Lane;
                batch.Reset(lane: lane, isTransactional: true);
                if (!TryAppend(batch, deadLetter))
                {
                    int limit = deadLetter.Topic.Settings.MaxMessageBytes;
                    return new Error(ErrorCode.MessageTooLarge, $"topic {deadLetter.Topic.Name} accepts messages of at most {limit} bytes");
                }
            }

            if (await PublishAsync(batch, partition.Key, producer) is { Code: not ErrorCode.None } error)
            {
                return error;
            }
        }

        return default;
    }

    private static TopicPartition TargetOf(DeadLetterToSend deadLetter) => new(deadLetter.Topic.Id, deadLetter.Partition);

    private bool TryAppend(RecordBatchBuilder batch, DeadLetterToSend deadLetter) =>
        batch.TryAppend(
            UnixMillis.From(time),
            deadLetter.Key,
            deadLetter.Key is null,
            deadLetter.Value,
            deadLetter.Value is null,
            deadLetter.Headers,
            deadLetter.Topic.Settings.MaxMessageBytes
        );

    private async ValueTask<Error> PublishAsync(RecordBatchBuilder batch, TopicPartition to, ProducerIdentity producer) =>
        (await partitions.PublishAsync(new PublishRequest(to, batch.Build(producer.Id, producer.Epoch, -1), Acks.All))).Error;
}

/// <summary>A dead-lettered message prepared for republishing.</summary>
internal sealed record DeadLetterToSend(
    Receipt Letter,
    TopicImage Topic,
    PartitionIndex Partition,
    PriorityLane Lane,
    byte[]? Key,
    byte[]? Value,
    RecordHeader[] Headers
)
{
    /// <param name="isBack">Whether the target is the source topic. A keyless message then returns to its original partition.</param>
    public static DeadLetterToSend Of(
        in Record deadLetter,
        PriorityLane lane,
        Receipt receipt,
        TopicImage deadLetters,
        TopicImage to,
        bool isBack
    )
    {
        DeadLetterHeaders said = DeadLetterHeaders.Of(deadLetter);
        int source =
            isBack && said.SourcePartition >= 0 && said.SourcePartition < to.Partitions.Count
                ? said.SourcePartition
                : (int)(deadLetter.Offset.Value % to.Partitions.Count);
        string place = string.Create(CultureInfo.InvariantCulture, $"{deadLetters.Name}/{receipt.Partition.Partition}/{deadLetter.Offset}");
        return new DeadLetterToSend(
            receipt,
            to,
            deadLetter.KeyIsNull ? new PartitionIndex(source) : to.PartitionOf(deadLetter.Key),
            lane,
            deadLetter.KeyIsNull ? null : deadLetter.Key.ToArray(),
            deadLetter.ValueIsNull ? null : deadLetter.Value.ToArray(),
            said.ToSend(deadLetter, place)
        );
    }
}
