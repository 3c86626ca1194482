using System.Buffers;
using System.Text;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Grpc.Wire;
using GoQueue.Server.Protocols.Routing;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>Executes one unary <c>Fetch</c> and holds its response: the decoded messages of an offset range.</summary>
internal sealed class FetchCall(
    V1.FetchRequest request,
    PartitionTarget target,
    IPartitionRoutes partitions,
    GrpcLimits limits,
    TimeProvider time
) : IDisposable
{
    public const int DefaultBytes = 1 << 20;

    private const int DefaultMessages = 500;
    private const int MaxRounds = 64;
    private const int TopicIdLength = 32;

    private readonly MessageBuffer response = new();
    private readonly int maxMessages = request.MaxMessages == 0 ? DefaultMessages : Math.Min(request.MaxMessages, limits.MaxFetchMessages);
    private readonly int maxBytes = request.MaxBytes == 0 ? DefaultBytes : Math.Min(request.MaxBytes, limits.MaxFetchBytes);
    private readonly LeaderEpoch? asked = request.HasLastEpoch ? new LeaderEpoch(request.LastEpoch) : null;
    private readonly int? valueLimit = request.HasValueLimit ? Math.Max(0, request.ValueLimit) : null;
    private readonly bool isCompacted = target.Topic.Settings.CleanupPolicy.Compacts();
    private Offset next;
    private LeaderEpoch last = LeaderEpoch.None; // epoch of the record before `next`
    private int count;
    private bool isFull;

    /// <summary>The response size in bytes.</summary>
    public int Length => response.Length;

    public async ValueTask RunAsync(CancellationToken cancellationToken)
    {
        TopicPartition partition = target.Partition;
        if (request.MaxMessages < 0 || request.MaxBytes < 0 || request.WaitMs < 0)
        {
            throw GrpcErrors.Of(ErrorCode.InvalidArgument, "max_messages, max_bytes and wait_ms must not be negative");
        }

        StartPosition start = new(
            request.HasOffset ? request.Offset : null,
            request.HasFromTimeMs ? request.FromTimeMs : null,
            request.Isolation
        );
        if (start.Validate(asked) is { } error)
        {
            throw GrpcErrors.Of(error);
        }

        next = (await start.ResolveAsync(partitions, partition, cancellationToken)).OrThrowRpc(partitions, partition);

        TimeSpan wait = TimeSpan.FromMilliseconds(Math.Min(request.WaitMs, limits.MaxFetchWait.TotalMilliseconds));
        long began = time.GetTimestamp();
        for (int round = 1; ; round++)
        {
            TimeSpan left = wait - time.GetElapsedTime(began);
            FetchRequest fetch = new(partition, next, maxBytes, left > TimeSpan.Zero ? left : TimeSpan.Zero)
            {
                LastEpoch =
                    round == 1 ? asked
                    : last == LeaderEpoch.None ? null
                    : last,
                MayReadUncommitted = start.MayReadUncommitted,
            };
            using FetchResult result = await partitions.FetchAsync(fetch, cancellationToken);
            if (!result.IsOk)
            {
                throw GrpcErrors.Of(result, partitions, partition);
            }

            Offset before = next;
            if (Decode(result) is { } damage)
            {
                throw GrpcErrors.Of(damage);
            }

            // Keep reading while the batches contain only state records or expired messages. After too many rounds, return an empty
            // response; the client continues from next_offset.
            if (count > 0 || next == before || round == MaxRounds)
            {
                End(result);
                return;
            }
        }
    }

    /// <summary>Writes the response and disposes the call.</summary>
    public void WriteTo(SerializationContext message)
    {
        message.SetPayloadLength(response.Length);
        message.GetBufferWriter().Write(response.Written);
        message.Complete();
        Dispose();
    }

    public void Dispose() => response.Dispose();

    private Error? Decode(FetchResult result)
    {
        UnixMillis now = UnixMillis.From(time);
        foreach (BufferSlice slice in result.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (isFull)
                {
                    return null;
                }

                if (DecodeBatch(batch, now) is { } damage)
                {
                    return damage;
                }
            }
        }

        if (!isFull && result.NextOffset >= next)
        {
            (next, last) = (result.NextOffset, result.LastEpoch);
        }

        return null;
    }

    private Error? DecodeBatch(ReadOnlySpan<byte> batch, UnixMillis now)
    {
        RecordBatchHeader header = new(batch);
        if (header.IsControl)
        {
            (next, last) = (header.NextOffset, header.LeaderEpoch);
            return null;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? damage);
        if (damage is { } error)
        {
            return StoredBatch.Unreadable(header, error);
        }

        foreach (Record record in reader)
        {
            if (record.Offset < next)
            {
                continue;
            }

            if (RecordTtl.TryShow(record, now, isCompacted, out Record shown))
            {
                int size = MessageEncoder.FieldSize(shown, header.Lane, request.Partition, valueLimit);
                if (count == maxMessages || (count > 0 && response.Length + size > maxBytes))
                {
                    isFull = true;
                    return null;
                }

                MessageEncoder.Append(response, 1, shown, header.Lane, request.Partition, valueLimit);
                count++;
            }

            (next, last) = (record.Offset.Next, header.LeaderEpoch);
        }

        if (header.NextOffset >= next)
        {
            (next, last) = (header.NextOffset, header.LeaderEpoch);
        }

        return null;
    }

    private void End(FetchResult result)
    {
        int size =
            WireSize.Int64(next.Value)
            + WireSize.Int64(result.HighWatermark.Value)
            + WireSize.Int64(result.LogStartOffset.Value)
            + WireSize.OptionalInt32(last.Value)
            + WireSize.Bytes(TopicIdLength);
        WireWriter writer = new(response.Extend(size));
        writer.Int64(2, next.Value);
        writer.Int64(3, result.HighWatermark.Value);
        writer.Int64(4, result.LogStartOffset.Value);
        writer.OptionalInt32(5, last.Value);
        writer.Bytes(6, Encoding.ASCII.GetBytes(target.Topic.Id.ToString()));
    }
}
