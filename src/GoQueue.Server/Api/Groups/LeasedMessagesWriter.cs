using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Core.Records;
using GoQueue.Server.Api.Reading.Rest;

namespace GoQueue.Server.Api.Groups;

/// <summary>Writes the leased messages of one partition as JSON, each with the receipt that settles it.</summary>
internal sealed class LeasedMessagesWriter(Utf8JsonWriter json, PolledPartition partition)
{
    private readonly MessageFields fields = new(json);
    private LeaseCursor leases = new(partition.Leases);

    /// <summary>Writes the leased messages of the first batch and returns the batch's length.</summary>
    public int WriteFirst(ReadOnlySpan<byte> batches)
    {
        RecordBatchSequence run = new(batches);
        if (!run.MoveNext())
        {
            return batches.Length;
        }

        RecordBatchHeader header = new(run.Current);
        if (!header.IsControl)
        {
            // The batch was validated on append. If it still cannot be decoded, its messages are not delivered and are dead-lettered like
            // other failures.
            using RecordBatchReader reader = RecordBatchReader.Open(run.Current, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                if (leases.Covers(record.Offset))
                {
                    Write(record, header.Lane);
                }
            }
        }

        return run.Current.Length;
    }

    private void Write(in Record record, PriorityLane lane)
    {
        LeasedRange lease = leases.Current;
        json.WriteStartObject();
        json.WriteString("topic"u8, partition.Topic);
        fields.Write(partition.Partition.Partition.Value, record, lane);
        json.WriteString("receipt"u8, new Receipt(partition.Partition, record.Offset, 1, lease.Delivery).ToString());
        json.WriteNumber("attempt"u8, lease.Attempt);
        if (lease.IsLastAttempt)
        {
            json.WriteBoolean("lastAttempt"u8, true);
        }

        if (partition.ExpiresAt.IsNone)
        {
            json.WriteNull("leaseExpiresAt"u8); // an exclusive member holds the message while it owns the partition
        }
        else
        {
            json.WriteNumber("leaseExpiresAt"u8, partition.ExpiresAt.Value);
        }

        json.WriteEndObject();
    }
}
