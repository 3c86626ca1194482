using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Transactions;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

internal sealed partial class ProduceRequest
{
    /// <summary>The batches of all topics, in request order. The request handler owns their references.</summary>
    public ProducedBatch[] Batches { get; private set; } = [];

    /// <summary>The total size of the batches.</summary>
    public int Bytes { get; private set; }

    public override void CopyBuffers()
    {
        int count = 0;
        foreach (Topic topic in Topics)
        {
            count += topic.Partitions.Length;
        }

        Batches = new ProducedBatch[count];
        int i = 0;
        foreach (Topic topic in Topics)
        {
            foreach (Partition partition in topic.Partitions)
            {
                SharedBuffer batch = SharedBuffer.Rent((int)partition.Records.Length);
                partition.Records.CopyTo(batch.Span);
                Bytes += batch.Length;
                Batches[i++] = new ProducedBatch(topic.Name, partition.Index, batch);
            }
        }
    }

    /// <summary>Releases the batches of a request that will not be handled.</summary>
    public void Release()
    {
        foreach (ProducedBatch batch in Batches)
        {
            batch.Records.Release();
        }
    }

    /// <summary>
    /// Resolves the transaction of each batch. Clients use one producer ID and epoch for all their transactions and register the partition
    /// with the coordinator beforehand. In the log, each transaction has its own epoch (ADR 0043).
    /// </summary>
    /// <param name="isRaised">
    /// The client uses a new epoch for each transaction. The leader then registers the partition with the coordinator.
    /// </param>
    public async ValueTask ResolveTransactionsAsync(IKafkaBroker broker, ClientNames names, bool isRaised)
    {
        KafkaError rejection = names.Transaction(TransactionalId!, out string id);
        for (int i = 0; i < Batches.Length; i++)
        {
            ProducedBatch batch = Batches[i];
            if (
                rejection != KafkaError.None
                || !batch.IsTransactional
                || names.Find(batch.Topic, AccessActions.Publish, out TopicImage? topic) != KafkaError.None
            )
            {
                Batches[i] = batch with { TransactionError = rejection };
                continue;
            }

            TopicPartition partition = new(topic!.Id, new PartitionIndex(batch.Partition));
            ProducerIdentity client = IdentityOf(batch.Records);
            if (isRaised)
            {
                Error wrong = await broker.Transactions.CheckAsync(new TransactionReference(id, client), CancellationToken.None);
                Batches[i] = batch with { TransactionError = wrong.Code == ErrorCode.None ? KafkaError.None : wrong.Code.ToV2Error() };
                continue;
            }

            Result<ProducerIdentity> open = await KeptTransactions.FindOpenAsync(
                broker.Transactions,
                broker.LocalReplicas,
                broker.Image.Transactions,
                new TransactionReference(id, client),
                partition,
                CancellationToken.None
            );
            Batches[i] =
                open.IsOk && TryStamp(batch.Records, open.Value)
                    ? batch with
                    {
                        Since = client.Epoch,
                    }
                    : batch with
                    {
                        TransactionError = open.IsOk ? KafkaError.CorruptMessage : open.Error.Code.ToKafka(),
                    };
        }
    }

    private static ProducerIdentity IdentityOf(SharedBuffer records)
    {
        RecordBatchHeader header = new(records.Span);
        return new ProducerIdentity(header.ProducerId, header.ProducerEpoch);
    }

    /// <summary>
    /// Writes the transaction's epoch into the batch. Returns false for a corrupt batch, because recomputing the checksum would hide the
    /// corruption.
    /// </summary>
    private static bool TryStamp(SharedBuffer records, ProducerIdentity transaction)
    {
        RecordBatchHeader header = new(records.Span);
        if (header.ProducerEpoch == transaction.Epoch)
        {
            return true;
        }

        bool isSound = header.Crc == Crc32C.Compute(RecordBatchHeader.CrcCovered(records.Span));
        if (isSound)
        {
            RecordBatchHeader.StampProducer(records.Span, transaction.Id, transaction.Epoch, header.BaseSequence);
        }

        return isSound;
    }
}

/// <param name="Records">One record batch.</param>
internal readonly record struct ProducedBatch(string Topic, int Partition, SharedBuffer Records)
{
    /// <summary>The error if the batch is not valid for its transaction.</summary>
    public KafkaError TransactionError { get; init; }

    /// <summary>See the property of the same name on <see cref="PublishRequest"/>.</summary>
    public short Since { get; init; } = -1;

    public bool IsTransactional => Records.Length >= RecordBatchLayout.HeaderSize && new RecordBatchHeader(Records.Span).IsTransactional;

    public ProducerId Producer =>
        Records.Length >= RecordBatchLayout.HeaderSize ? new RecordBatchHeader(Records.Span).ProducerId : ProducerId.None;
}

internal sealed class ProduceApi(IKafkaBroker broker, SequenceGaps gaps, TimeProvider time)
{
    private readonly long started = time.GetTimestamp();

    /// <summary>How many more invalid records the response can list. Each batch could otherwise add the maximum.</summary>
    private int recordErrorsLeft = BatchValidation.MaxRecordErrors;

    /// <summary>Handles a Produce request. Submits all batches before the first await.</summary>
    public async ValueTask HandleAsync(ProduceRequest request, ResponseWriter to, ClientNames names)
    {
        Acks? acks = request.Acks switch
        {
            0 => Acks.None,
            1 => Acks.Leader,
            -1 => Acks.All,
            _ => null,
        };
        Stored[] stored = new Stored[request.Batches.Length];
        TopicImage? topic = null;
        KafkaError error = KafkaError.None;
        for (int i = 0; i < stored.Length; i++)
        {
            ProducedBatch batch = request.Batches[i];
            if (i == 0 || batch.Topic != request.Batches[i - 1].Topic)
            {
                error = acks is null ? KafkaError.InvalidRequiredAcks : names.Find(batch.Topic, AccessActions.Publish, out topic);
            }

            KafkaError rejection =
                error != KafkaError.None ? error
                : request.TransactionalId is null && batch.IsTransactional ? KafkaError.TransactionalIdAuthorizationFailed
                : batch.IsTransactional || batch.TransactionError != KafkaError.None ? batch.TransactionError
                : names.Producer(batch.Producer);
            if (rejection != KafkaError.None)
            {
                batch.Records.Release();
                stored[i] = new Stored(rejection, default, default);
                continue;
            }

            TopicPartition partition = new(topic!.Id, new PartitionIndex(batch.Partition));
            PublishRequest publish = new(partition, batch.Records, acks!.Value) { Since = batch.Since };
            BatchSequence sequence =
                batch.Records.Length >= RecordBatchLayout.HeaderSize
                    ? BatchSequence.Of(new RecordBatchHeader(batch.Records.Span))
                    : default;
            stored[i] = Submit(publish, topic.Settings, to.Version) with
            {
                Sequence = sequence,
                HasAppendTime = topic.Settings.TimestampType == TimestampType.Append,
            };
        }

        await WriteAsync(request, to, stored, names);
        if (request.Acks == 0 && stored.Any(static one => one.Error != KafkaError.None))
        {
            throw new IOException("a produce request with acks=0 failed; closing the connection to notify the client");
        }
    }

    /// <summary>Validates and submits a batch, taking ownership of it.</summary>
    private Stored Submit(PublishRequest request, TopicSettings topic, short version)
    {
        using SharedBuffer batch = request.Batch;
        if (BatchValidation.CheckHeader(batch.Span, version) is { } malformed)
        {
            return new(malformed.Error, default, default) { Rejection = malformed };
        }

        PublishReceipt? rejected = null;
        if (!BatchValidation.NeedsRecordCheck(batch.Span, topic))
        {
            ValueTask<PublishReceipt> pending = broker.Partitions.PublishAsync(request with { Batch = batch.Retain() });
            if (!pending.IsCompletedSuccessfully)
            {
                return new(KafkaError.None, request.Partition, pending);
            }

            // No later batch has been submitted yet, so a corrected copy keeps its position.
            PublishReceipt receipt = pending.Result;
            if (receipt.Error.Code != ErrorCode.CorruptBatch)
            {
                return new(KafkaError.None, request.Partition, new(receipt));
            }

            rejected = receipt;
        }

        UnixMillis now = UnixMillis.From(time);
        if (BatchValidation.CheckRecords(batch.Span, topic, now, out bool needsRebuild) is { } invalid)
        {
            ProduceResponse.Record[] listed = [.. invalid.Records.Take(Math.Max(1, recordErrorsLeft))];
            recordErrorsLeft -= listed.Length;
            return new(invalid.Error, default, default) { Rejection = invalid with { Records = listed } };
        }

        if (rejected is { } corrupt && !needsRebuild)
        {
            return new(KafkaError.None, request.Partition, new(corrupt));
        }

        request = request with { Batch = needsRebuild ? BatchValidation.Rebuild(batch.Span, now) : batch.Retain() };
        return new(KafkaError.None, request.Partition, broker.Partitions.PublishAsync(request));
    }

    private async ValueTask WriteAsync(ProduceRequest request, ResponseWriter to, Stored[] stored, ClientNames names)
    {
        ProduceResponse.Topic[] topics = new ProduceResponse.Topic[request.Topics.Length];
        int at = 0;
        for (int i = 0; i < topics.Length; i++)
        {
            ProduceResponse.Partition[] partitions = new ProduceResponse.Partition[request.Topics[i].Partitions.Length];
            for (int j = 0; j < partitions.Length; j++, at++)
            {
                PublishReceipt receipt = stored[at].Error == KafkaError.None ? await stored[at].Receipt : default;
                Record(
                    names.InternalTopic(request.Topics[i].Name),
                    stored[at].Error == KafkaError.None ? receipt.Error.Code : CodeOf(stored[at].Error)
                );
                ErrorCode code = gaps.Report(stored[at].Partition, stored[at].Sequence, receipt.Error.Code);
                stored[at] = stored[at] with
                {
                    Error =
                        stored[at].Error != KafkaError.None ? stored[at].Error
                        : to.Version >= TransactionProtocolV2.FirstProduce ? code.ToV2Error()
                        : code.ToKafka(),
                };
                partitions[j] = await ShowAsync(request.Batches[at].Partition, stored[at], receipt, to.Version, names);
            }

            topics[i] = new ProduceResponse.Topic { Name = request.Topics[i].Name, Partitions = partitions };
        }

        new ProduceResponse { Topics = topics, ThrottleMillis = to.ThrottleMillis }.Write(to);
    }

    private void Record(string topic, ErrorCode code)
    {
        if (code == ErrorCode.None)
        {
            broker.Publishes.Succeeded("kafka", topic, time.GetElapsedTime(started));
        }
        else
        {
            broker.Publishes.Rejected(topic, code);
        }
    }

    /// <summary>Returns the broker's name for an error that the listener has found.</summary>
    private static ErrorCode CodeOf(KafkaError error) =>
        error switch
        {
            KafkaError.TopicAuthorizationFailed or KafkaError.TransactionalIdAuthorizationFailed => ErrorCode.PermissionDenied,
            KafkaError.InvalidRequest => ErrorCode.MalformedRequest,
            _ => Enum.GetValues<ErrorCode>().FirstOrDefault(code => code.ToKafka() == error, ErrorCode.InvalidArgument),
        };

    private async ValueTask<ProduceResponse.Partition> ShowAsync(
        int partition,
        Stored stored,
        PublishReceipt receipt,
        short version,
        ClientNames names
    )
    {
        // Java producers use the log start offset to decide whether retention caused UNKNOWN_PRODUCER_ID.
        bool isStartTold = version >= 5 && stored.Error is KafkaError.None or KafkaError.UnknownProducerId;
        Result<Offset> start = isStartTold ? await broker.Partitions.LogStartAsync(stored.Partition, CancellationToken.None) : Offset.None;
        return new ProduceResponse.Partition
        {
            Index = partition,
            Error = stored.Error,
            Offset = stored.Error == KafkaError.None ? receipt.BaseOffset.Value : -1,
            Time = stored is { HasAppendTime: true, Error: KafkaError.None } ? receipt.Timestamp.Value : -1,
            LogStart = start.IsOk ? start.Value.Value : -1,
            Refused = stored.Rejection?.Records ?? [],
            Why =
                stored.Error == KafkaError.None
                || (stored.Rejection?.Message ?? receipt.Error.WithoutPaths().Detail) is not { Length: > 0 } reason
                    ? null
                    : names.ToExternalText(reason),
        };
    }

    /// <param name="Receipt">The result of a submitted batch. Await it only once.</param>
    private readonly record struct Stored(KafkaError Error, TopicPartition Partition, ValueTask<PublishReceipt> Receipt)
    {
        /// <summary>Whether the messages use LogAppendTime, which the response reports.</summary>
        public bool HasAppendTime { get; init; }

        public BatchSequence Sequence { get; init; }

        public BatchRejection? Rejection { get; init; }
    }
}
