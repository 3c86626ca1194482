using System.Buffers;
using System.Text;
using Google.Protobuf;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Server.Protocols.Grpc.Wire;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>Writes a <c>goqueue.v1.PublishStreamResponse</c>.</summary>
internal static class PublishStreamResponseWriter
{
    public static void Write(PendingBatch batch, SerializationContext message)
    {
        ReadOnlySpan<byte> hint = batch.Leader is { } leader ? Encode(leader) : default;
        PublishReceipt receipt = batch.Receipt;
        string detail = receipt.Error.WithoutPaths().Detail ?? string.Empty;
        int detailSize = detail.Length == 0 ? 0 : Encoding.UTF8.GetByteCount(detail);
        long timestamp = receipt.Timestamp.IsNone ? 0 : receipt.Timestamp.Value;
        int size =
            WireSize.UInt64(batch.CorrelationId)
            + WireSize.Int64(receipt.BaseOffset.Value)
            + WireSize.Int64((int)receipt.Error.Code)
            + (detailSize == 0 ? 0 : WireSize.Bytes(detailSize))
            + WireSize.Int64(timestamp)
            + (receipt.IsOk ? WireDurability.FieldSize(batch.Acks, receipt.Replicas, receipt.Flushed) : 0)
            + (hint.IsEmpty ? 0 : WireSize.Bytes(hint.Length))
            + WireSize.Int64(batch.ThrottledMillis);
        foreach (DeduplicatedMessage repeat in receipt.Duplicates ?? [])
        {
            size += WireSize.Bytes(SizeOf(repeat));
        }

        message.SetPayloadLength(size);
        IBufferWriter<byte> output = message.GetBufferWriter();
        WireWriter writer = new(output.GetSpan(size));
        writer.UInt64(1, batch.CorrelationId);
        writer.Int64(2, receipt.BaseOffset.Value);
        writer.Int64(3, (int)receipt.Error.Code);
        writer.Text(4, detail, detailSize);
        if (receipt.IsOk)
        {
            WireDurability.Write(ref writer, 5, batch.Acks, receipt.Replicas, receipt.Flushed);
        }

        writer.Int64(6, timestamp);
        if (!hint.IsEmpty)
        {
            writer.Bytes(7, hint);
        }

        foreach (DeduplicatedMessage repeat in receipt.Duplicates ?? [])
        {
            if (repeat.Partition is not null)
            {
                writer.Bytes(8, WithPartition(repeat).ToByteArray());
                continue;
            }

            writer.BytesPrefix(8, SizeOf(repeat));
            writer.Int64(1, repeat.Index);
            writer.Int64(2, repeat.Offset.Value);
            writer.Int64(3, repeat.Timestamp.Value);
        }

        writer.Int64(9, batch.ThrottledMillis);
        Invariant.Check(writer.Written == size, "a response has the size computed for it", size, writer.Written);
        output.Advance(size);
        message.Complete();
    }

    /// <summary>Uses the generated class, which also writes partition 0. Such duplicates occur only after partitions were added.</summary>
    private static V1.RepeatedMessage WithPartition(in DeduplicatedMessage repeat) =>
        new()
        {
            Index = repeat.Index,
            Offset = repeat.Offset.Value,
            TimestampMs = repeat.Timestamp.Value,
            Partition = repeat.Partition!.Value.Value,
        };

    private static int SizeOf(in DeduplicatedMessage repeat) =>
        repeat.Partition is not null
            ? WithPartition(repeat).CalculateSize()
            : WireSize.Int64(repeat.Index) + WireSize.Int64(repeat.Offset.Value) + WireSize.Int64(repeat.Timestamp.Value);

    private static byte[] Encode(in LeaderHint leader) =>
        new V1.PartitionLeader
        {
            Node = leader.Node.Value,
            Endpoint = leader.Grpc?.ToString() ?? string.Empty,
            LeaderEpoch = leader.Epoch.Value,
        }.ToByteArray();
}
