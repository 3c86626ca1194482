using System.Buffers;
using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Jobs;

/// <summary>Encodes jobs for the operations between nodes (docs/internals/protocols/operations.md).</summary>
internal static class JobFields
{
    private const int MaxTextBytes = 16 << 10;

    /// <summary>Set in the state byte if the fields of the job history follow the job.</summary>
    private const int HistoryFlag = 0x80;

    /// <summary>Set in the state byte if a run id follows it.</summary>
    private const int RunIdFlag = 0x40;

    /// <summary>Set in the state byte if the run id of a successor follows the job's own. Requires format level 6.</summary>
    private const int ReplacedFlag = 0x20;

    public static Error Unexpected(TopicPartition partition) =>
        new(ErrorCode.Internal, $"the leader of {partition} returned an unexpected response to a request about jobs");

    public static void WriteOptional(this IBufferWriter<byte> to, string? text)
    {
        to.WriteBoolean(text is not null);
        to.WriteBlob(Encoding.UTF8.GetBytes(text ?? string.Empty));
    }

    public static string? ReadOptional(this ref FieldReader from) =>
        (from.ReadBoolean(), Encoding.UTF8.GetString(from.ReadBlob(MaxTextBytes))) is (true, string text) ? text : null;

    public static void WriteJob(this IBufferWriter<byte> to, Job job)
    {
        WritePosition(to, job.Partition, job.Offset);
        to.WriteByte(
            (byte)(
                (int)job.State
                | (job.EndedAt.IsNone ? 0 : HistoryFlag)
                | (job.RunId == 0 ? 0 : RunIdFlag)
                | (job.ReplacedBy == 0 ? 0 : ReplacedFlag)
            )
        );
        if (job.RunId != 0)
        {
            to.WriteInt64(job.RunId);
        }

        if (job.ReplacedBy != 0)
        {
            to.WriteInt64(job.ReplacedBy);
        }

        to.WriteInt32(job.Attempts);
        to.WriteInt32(job.MaxAttempts);
        to.WriteOptional(job.Error);
        to.WriteInt64(job.NextRun.Value);
        to.WriteBoolean(job.IsScheduled);
        to.WriteByte((byte)job.Limit);
        to.WriteBoolean(job.Run is not null);
        if (job.Run is { } run)
        {
            to.WriteOptional(run.Consumer);
            to.WriteInt64(run.Millis);
            to.WriteInt64(run.LeaseMillisLeft);
            to.WriteOptional(run.Progress);
            to.WriteBoolean(run.IsCancelling);
        }

        to.WriteBoolean(job.DeadLetter is not null);
        if (job.DeadLetter is { } copy)
        {
            WritePosition(to, copy.Partition, copy.Offset);
        }

        to.WriteBoolean(job.Message is not null);
        if (job.Message is { } message)
        {
            WriteMessage(to, message);
        }

        if (!job.EndedAt.IsNone)
        {
            to.WriteInt64(job.EndedAt.Value);
            to.WriteInt64(job.Stamp);
            to.WriteOptional(job.Result);
        }
    }

    public static Job ReadJob(this ref FieldReader from)
    {
        (TopicPartition partition, Offset offset) = ReadPosition(ref from);
        int state = from.ReadByte();
        Job job = new(partition, offset, (JobState)(state & ~(HistoryFlag | RunIdFlag | ReplacedFlag)))
        {
            RunId = (state & RunIdFlag) == 0 ? 0 : from.ReadInt64(),
            ReplacedBy = (state & ReplacedFlag) == 0 ? 0 : from.ReadInt64(),
            Attempts = from.ReadInt32(),
            MaxAttempts = from.ReadInt32(),
            Error = from.ReadOptional(),
            NextRun = new UnixMillis(from.ReadInt64()),
            IsScheduled = from.ReadBoolean(),
            Limit = (DeliveryLimit)from.ReadByte(),
            Run = from.ReadBoolean()
                ? new JobRun(
                    from.ReadOptional() ?? string.Empty,
                    from.ReadInt64(),
                    from.ReadInt64(),
                    from.ReadOptional(),
                    from.ReadBoolean()
                )
                : null,
            DeadLetter = from.ReadBoolean() ? ReadPosition(ref from) : null,
            Message = from.ReadBoolean() ? ReadMessage(ref from) : null,
        };
        return (state & HistoryFlag) == 0
            ? job
            : job with
            {
                EndedAt = new UnixMillis(from.ReadInt64()),
                Stamp = from.ReadInt64(),
                Result = from.ReadOptional(),
            };
    }

    private static void WritePosition(IBufferWriter<byte> to, TopicPartition partition, Offset offset)
    {
        to.WriteGuid(partition.Topic.Value);
        to.WriteInt32(partition.Partition.Value);
        to.WriteInt64(offset.Value);
    }

    private static (TopicPartition, Offset) ReadPosition(ref FieldReader from) =>
        (new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32())), new Offset(from.ReadInt64()));

    private static void WriteMessage(IBufferWriter<byte> to, JobMessage message)
    {
        to.WriteInt64(message.Timestamp.Value);
        to.WriteByte((byte)message.Lane);
        WriteBytes(to, message.Key);
        WriteBytes(to, message.Value);
        to.WriteInt32(message.ValueSize);
        to.WriteInt32(message.Headers.Count);
        foreach (RecordHeader header in message.Headers)
        {
            to.WriteOptional(header.Key);
            to.WriteBlob(header.Value.Span);
        }
    }

    private static JobMessage ReadMessage(ref FieldReader from)
    {
        JobMessage message = new(
            new UnixMillis(from.ReadInt64()),
            (PriorityLane)from.ReadByte(),
            ReadBytes(ref from),
            ReadBytes(ref from),
            from.ReadInt32(),
            []
        );
        RecordHeader[] headers = new RecordHeader[from.ReadCount(1, JobMessage.MaxHeaders)];
        for (int i = 0; i < headers.Length; i++)
        {
            headers[i] = new RecordHeader(from.ReadOptional() ?? string.Empty, from.ReadBlob(JobMessage.MaxHeaderBytes).ToArray());
        }

        return message with
        {
            Headers = headers,
        };
    }

    private static void WriteBytes(IBufferWriter<byte> to, ReadOnlyMemory<byte>? bytes)
    {
        to.WriteBoolean(bytes is not null);
        to.WriteBlob(bytes.GetValueOrDefault().Span);
    }

    private static ReadOnlyMemory<byte>? ReadBytes(ref FieldReader from) =>
        (from.ReadBoolean(), from.ReadBlob(JobMessage.MaxValueBytes).ToArray()) is (true, byte[] bytes)
            ? bytes
            : default(ReadOnlyMemory<byte>?);
}
