using System.Text;
using Google.Protobuf;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>Builds the protobuf response to a poll.</summary>
internal static class PollResponseBuilder
{
    /// <summary>
    /// Returns stored batches with their leased ranges, without copying. The poll's buffers must stay valid until the response is sent.
    /// </summary>
    public static V1.GroupsPollResponse AsBatches(PollResult polled)
    {
        V1.GroupsPollResponse response = new() { Received = polled.Received.ToString(), Warning = polled.Warning ?? string.Empty };
        foreach (PolledPartition partition in polled.Partitions.Where(static partition => partition.Leases.Count > 0))
        {
            response.Partitions.Add(
                new V1.LeasedBatches
                {
                    Topic = partition.Topic,
                    Batches = { partition.Slices.Select(static slice => UnsafeByteOperations.UnsafeWrap(slice.Memory)) },
                    Leases = new V1.PartitionLeases
                    {
                        TopicId = partition.Partition.Topic.ToString(),
                        Partition = partition.Partition.Partition.Value,
                        Leases =
                        {
                            partition.Leases.Select(static lease => new V1.Lease
                            {
                                FirstOffset = lease.First.Value,
                                Count = lease.Count,
                                Delivery = lease.Delivery,
                                Attempt = lease.Attempt,
                                LastAttempt = lease.IsLastAttempt,
                            }),
                        },
                    },
                    LeaseExpiresMs = Math.Max(0, partition.ExpiresAt.Value),
                }
            );
        }

        return response;
    }

    /// <summary>Decoded messages, each with its receipt.</summary>
    public static V1.GroupsPollResponse AsMessages(PollResult polled)
    {
        V1.GroupsPollResponse response = new() { Received = polled.Received.ToString(), Warning = polled.Warning ?? string.Empty };
        foreach (PolledPartition partition in polled.Partitions)
        {
            LeaseCursor leases = new(partition.Leases);
            foreach (BufferSlice slice in partition.Slices)
            {
                foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
                {
                    Add(response, partition, batch, ref leases);
                }
            }
        }

        return response;
    }

    private static void Add(V1.GroupsPollResponse response, PolledPartition partition, ReadOnlySpan<byte> batch, ref LeaseCursor leases)
    {
        RecordBatchHeader header = new(batch);
        if (header.IsControl)
        {
            return;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _); // checked when it was stored
        foreach (Record record in reader)
        {
            if (leases.Covers(record.Offset))
            {
                response.Messages.Add(
                    new V1.LeasedMessage
                    {
                        Topic = partition.Topic,
                        Message = ToWire(record, header.Lane, partition.Partition.Partition),
                        Receipt = new Receipt(partition.Partition, record.Offset, 1, leases.Current.Delivery).ToString(),
                        Attempt = leases.Current.Attempt,
                        LastAttempt = leases.Current.IsLastAttempt,
                        LeaseExpiresMs = Math.Max(0, partition.ExpiresAt.Value),
                    }
                );
            }
        }
    }

    private static V1.Message ToWire(in Record record, PriorityLane lane, PartitionIndex partition)
    {
        V1.Message message = new()
        {
            Partition = partition.Value,
            Offset = record.Offset.Value,
            TimestampMs = record.Timestamp.Value,
            Priority = (V1.PriorityLane)lane,
        };
        if (!record.KeyIsNull)
        {
            message.Key = ByteString.CopyFrom(record.Key);
        }

        if (!record.ValueIsNull)
        {
            message.Value = ByteString.CopyFrom(record.Value);
        }

        foreach (RecordHeaderView header in record.Headers)
        {
            message.Headers.Add(new V1.Header { Key = Encoding.UTF8.GetString(header.Key), Value = ByteString.CopyFrom(header.Value) });
        }

        return message;
    }
}
