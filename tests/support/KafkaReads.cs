using GoQueue.Broker;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using KafkaFetch = GoQueue.Kafka.Records.FetchRequest;

namespace GoQueue.Testing;

/// <summary>Reads as a read-uncommitted Kafka consumer does, through the listener's read path but without a connection.</summary>
internal sealed class KafkaReads(string group, short version)
{
    private readonly SkippedRecords skipped = new();

    /// <summary>Returns the offsets of the messages from the position on, and the position after the last batch.</summary>
    public static (List<Offset> Messages, Offset Next) Parse(IEnumerable<BufferSlice> slices, Offset position)
    {
        List<Offset> messages = [];
        Offset next = position;
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                next = header.NextOffset;
                using RecordBatchReader reader = RecordBatchReader.Open(header.IsControl ? [] : batch, RecordReadLimits.Default, out _);
                foreach (Core.Records.Record record in reader)
                {
                    messages.Add(record.Offset);
                }
            }
        }

        messages.RemoveAll(offset => offset < position);
        return (messages, next);
    }

    /// <summary>Fetches from the node's own replica. Errors: OffsetOutOfRange, or NotLeader for any other Kafka error.</summary>
    public async ValueTask<Result<(List<Offset> Messages, Offset Next)>> FetchAsync(
        BrokerApi node,
        TopicPartition partition,
        Offset position,
        TimeProvider time,
        Action<IReadOnlyList<BufferSlice>>? observe = null
    )
    {
        KafkaFetch.Partition asked = new()
        {
            Offset = position.Value,
            MaxBytes = 1000,
            KnownEpoch = -1,
        };
        using PartitionRead read = new(new KafkaFetch { Rack = string.Empty }, asked, KafkaError.None, partition, node.LocalReplicas)
        {
            Version = version,
            Epoch = node.Metadata.Image.TryGetPartition(partition, out PartitionImage? image) ? image.LeaderEpoch : LeaderEpoch.None,
        };
        await read.ReadAsync(new ReadAhead(node.Partitions.FetchAsync, time) { Skipped = skipped }, 1000, true, CancellationToken.None);
        FetchResponse.Partition response = read.ToResponse();
        (List<Offset>, Offset) parsed = Parse(response.Records, position);
        observe?.Invoke(response.Records);
        foreach (BufferSlice slice in response.Records)
        {
            slice.Buffer.Release();
        }

        return response.Error == KafkaError.None
            ? parsed
            : new Error(
                response.Error == KafkaError.OffsetOutOfRange ? ErrorCode.OffsetOutOfRange : ErrorCode.NotLeader,
                $"{response.Error}"
            );
    }

    public async ValueTask<Result<bool>> CommitAsync(BrokerApi node, TopicPartition partition, Offset position)
    {
        OffsetCommit commit = new(group, string.Empty, -1, [new StoredOffset(partition, position)]);
        return await node.Offsets.CommitAsync(commit, CancellationToken.None) is { Code: not ErrorCode.None } error ? error : true;
    }

    public async ValueTask<Result<Offset>> CommittedAsync(BrokerApi node, TopicPartition partition)
    {
        Result<IReadOnlyList<FetchedOffset>> fetched = await node.Offsets.FetchAsync(group, [partition], CancellationToken.None);
        return fetched.IsOk ? fetched.Value[0].Committed.Offset : fetched.Error;
    }

    /// <summary>Returns the lag as Kafka's tools compute it. The node must lead the partition.</summary>
    public async ValueTask<Result<long>> LagAsync(BrokerApi node, TopicPartition partition)
    {
        Result<Offset> committed = await CommittedAsync(node, partition);
        Result<PartitionOffsets> range = await node.Partitions.MessageRangeAsync(partition, CancellationToken.None);
        return !committed.IsOk ? committed.Error
            : !range.IsOk ? range.Error
            : range.Value.HighWatermark - committed.Value;
    }
}
