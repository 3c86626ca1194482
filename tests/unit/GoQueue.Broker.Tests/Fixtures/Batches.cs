using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Small batches with readable content.</summary>
internal static class Batches
{
    public static readonly UnixMillis Time = new(1_700_000_000_000);

    public static SharedBuffer Of(params string[] values) => From(ProducerId.None, -1, -1, values);

    /// <summary>Of one priority.</summary>
    public static SharedBuffer Of(PriorityLane lane, params string[] values) =>
        Fair(lane, [.. values.Select(value => (string.Empty, value))]);

    /// <summary>Messages with the names of those whose they are; empty for nobody.</summary>
    public static SharedBuffer Fair(PriorityLane lane, params (string Customer, string Value)[] messages)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: lane);
        foreach ((string customer, string value) in messages)
        {
            RecordHeader[] headers =
                customer.Length > 0 ? [new RecordHeader(FairnessKey.HeaderName, Encoding.UTF8.GetBytes(customer))] : [];
            Assert.True(
                builder.TryAppend(Time, default, keyIsNull: true, Encoding.UTF8.GetBytes(value), valueIsNull: false, headers, int.MaxValue)
            );
        }

        return builder.Build();
    }

    /// <param name="records">As <c>key=value</c>; without a key <c>=value</c>.</param>
    public static SharedBuffer Keyed(params IEnumerable<string> records)
    {
        using RecordBatchBuilder builder = new();
        foreach (string record in records)
        {
            string[] parts = record.Split('=', 2);
            Assert.True(
                builder.TryAppend(
                    Time,
                    parts[0].Length > 0 ? Encoding.UTF8.GetBytes(parts[0]) : null,
                    Encoding.UTF8.GetBytes(parts[1]),
                    int.MaxValue
                )
            );
        }

        return builder.Build(ProducerId.None, -1, -1);
    }

    /// <param name="records">As <c>id=value</c>; without an id <c>=value</c>.</param>
    public static SharedBuffer WithIds(params string[] records) => WithIds(ProducerId.None, -1, -1, records);

    /// <summary>As the other, of an idempotent producer.</summary>
    public static SharedBuffer WithIds(ProducerId producer, short epoch, int sequence, params string[] records)
    {
        using RecordBatchBuilder builder = new();
        foreach (string record in records)
        {
            string[] parts = record.Split('=', 2);
            Assert.True(
                builder.TryAppend(
                    Time,
                    default,
                    true,
                    Encoding.UTF8.GetBytes(parts[1]),
                    false,
                    [],
                    int.MaxValue,
                    Encoding.UTF8.GetBytes(parts[0])
                )
            );
        }

        return builder.Build(producer, epoch, sequence);
    }

    public static SharedBuffer From(ProducerId producer, short epoch, int sequence, params string[] values) =>
        Build(producer, epoch, sequence, isTransactional: false, values);

    /// <summary>Part of the transaction that producer and epoch name.</summary>
    public static SharedBuffer Within(ProducerIdentity transaction, int sequence, params string[] values) =>
        Build(transaction.Id, transaction.Epoch, sequence, isTransactional: true, values);

    private static SharedBuffer Build(ProducerId producer, short epoch, int sequence, bool isTransactional, string[] values)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: isTransactional);
        foreach (string value in values)
        {
            Assert.True(builder.TryAppend(Time, "k"u8, Encoding.UTF8.GetBytes(value), int.MaxValue));
        }

        return builder.Build(producer, epoch, sequence);
    }

    /// <summary>Every message of the slices as <c>offset=value</c>.</summary>
    public static List<string> Read(IEnumerable<BufferSlice> slices)
    {
        List<string> records = [];
        foreach (BufferSlice slice in slices)
        {
            ReadOnlySpan<byte> bytes = slice.Span;
            while (bytes.Length > 0)
            {
                RecordBatchHeader header = new(bytes);
                int size = (int)header.TotalSize;
                using RecordBatchReader reader = RecordBatchReader.Open(bytes[..size], RecordReadLimits.Default, out Error? error);
                Assert.Null(error);
                foreach (Core.Records.Record record in reader)
                {
                    if (header.IsControl)
                    {
                        break;
                    }

                    records.Add($"{record.Offset}={Encoding.UTF8.GetString(record.Value)}");
                }

                bytes = bytes[size..];
            }
        }

        return records;
    }
}
