using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Text;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Jobs;

/// <summary>The end of a group's jobs at offsets <c>[First, End)</c>, as a settlement record carries it. Requires format level 4.</summary>
public sealed record JobEnd(Offset First, Offset End, JobEndKind Kind)
{
    public const int MaxResultBytes = 4096;

    public const string Expired = "the message expired";
    public const string Purged = "a purge or an offset change passed the message";
    public const string Deleted = "the message was deleted by retention or on request";
    public const string Replaced = "replaced by a newer run";

    /// <summary>Set in the kind byte if the token of a successor follows it.</summary>
    private const int SuccessorFlag = 0x80;

    public int Attempts { get; init; }

    /// <summary>The last error, or the cause of a skip.</summary>
    public string? Error { get; init; }

    public string? Result { get; init; }

    /// <summary>The token of the run that has replaced a cancelled job, or 0. Requires format level 6.</summary>
    public long Successor { get; init; }

    /// <summary>For dead-lettered jobs, the partition of their copies, and what to add to an offset to get that of its copy.</summary>
    public (TopicPartition Partition, long Shift) Copies { get; init; }

    public static JobEnd Of(RangeOutcome outcome) =>
        new(outcome.First, outcome.End, (JobEndKind)outcome.Kind)
        {
            Copies = outcome.Kind == OutcomeKind.DeadLettered ? (outcome.DeadLetters, outcome.FirstCopy - outcome.First) : default,
        };

    public static JobEnd OfReplaced(Offset job, long successor) =>
        new(job, job.Next, JobEndKind.Cancelled) { Error = Replaced, Successor = successor };

    internal static JobEnd Read(ref FieldReader from)
    {
        Offset first = new(from.ReadNumber());
        Offset next = new(from.ReadNumber());
        int kind = from.ReadByte();
        JobEnd end = new(first, next, (JobEndKind)(kind & ~SuccessorFlag))
        {
            Successor = (kind & SuccessorFlag) == 0 ? 0 : from.ReadInt64(),
            Attempts = from.ReadInt32(),
            Error = ReadText(ref from),
            Result = ReadText(ref from),
        };
        if (!Enum.IsDefined(end.Kind))
        {
            from.Break();
        }

        return end.Kind == JobEndKind.DeadLettered
            ? end with
            {
                Copies = (new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32())), from.ReadInt64()),
            }
            : end;
    }

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(First.Value);
        to.WriteInt64(End.Value);
        to.WriteByte((byte)((int)Kind | (Successor == 0 ? 0 : SuccessorFlag)));
        if (Successor != 0)
        {
            to.WriteInt64(Successor);
        }

        to.WriteInt32(Attempts);
        WriteText(to, Error is null ? null : BoundedText.Cut(Error, FailedMessages.MaxErrorLength));
        WriteText(to, Result);
        if (Kind == JobEndKind.DeadLettered)
        {
            to.WriteGuid(Copies.Partition.Topic.Value);
            to.WriteInt32(Copies.Partition.Partition.Value);
            to.WriteInt64(Copies.Shift);
        }
    }

    private static string? ReadText(ref FieldReader from) =>
        from.ReadBoolean() ? Encoding.UTF8.GetString(from.ReadBlob(MaxResultBytes)) : null;

    private static void WriteText(IBufferWriter<byte> to, string? text)
    {
        to.WriteBoolean(text is not null);
        if (text is not null)
        {
            to.WriteBlob(Encoding.UTF8.GetBytes(text));
        }
    }
}
