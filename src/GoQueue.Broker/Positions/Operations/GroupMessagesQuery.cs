using System.Buffers;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Positions.Operations;

/// <summary>A query for a group's delivery state of the messages in an offset range.</summary>
internal sealed record GroupMessagesQuery(GroupId Group, Offset From, Offset UpTo)
{
    private const int MaxConsumer = 1 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteGuid(Group.Value);
        to.WriteInt64(From.Value);
        to.WriteInt64(UpTo.Value);
        return new PartitionOperation(OperationKind.DescribeMessages, to.WrittenMemory) { IsIdempotent = true, Timeout = Timeout };
    }

    public static GroupMessagesQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupMessagesQuery read = new(new GroupId(from.ReadGuid()), new Offset(from.ReadNumber()), new Offset(from.ReadNumber()));
        return from.IsAtEnd && read.From <= read.UpTo ? read : null;
    }

    public static OperationReply Reply(GroupMessages messages)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(messages.Start.Value);
        to.WriteInt64(messages.Known.Value);
        to.WriteInt32(messages.Settled.Count);
        foreach (OffsetRange range in messages.Settled)
        {
            Write(to, range);
        }

        to.WriteInt32(messages.InWork.Count);
        foreach (InFlightMessages one in messages.InWork)
        {
            Write(to, one.Range);
            to.WriteInt32(one.Attempt);
            to.WriteInt64(one.MillisLeft);
            to.WriteInt64(one.Delivery);
            to.WriteBlob(System.Text.Encoding.UTF8.GetBytes(one.Consumer));
        }

        to.WriteInt32(messages.ToRetry.Count);
        foreach (MessagesToRetry one in messages.ToRetry)
        {
            Write(to, one.Range);
            to.WriteInt32(one.Failures);
            to.WriteInt64(one.RetryAt.Value);
        }

        bool hasState = messages.State != JobState.Unknown || messages.Unconfirmed.Count > 0; // possible only at format level 4
        if (hasState || messages.IsFiltered || messages.IsBeforeFilterChange || messages.Limit != DeliveryLimit.None) // possible only at format level 2
        {
            to.WriteBoolean(messages.IsFiltered);
            to.WriteByte((byte)messages.Limit);
        }

        if (hasState || messages.IsBeforeFilterChange) // possible only at format level 3
        {
            to.WriteBoolean(messages.IsBeforeFilterChange);
        }

        if (hasState)
        {
            to.WriteByte((byte)messages.State);
        }

        foreach (long delivery in messages.Unconfirmed)
        {
            to.WriteInt64(delivery);
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static GroupMessages? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        (Offset start, Offset known) = (new Offset(from.ReadInt64()), new Offset(from.ReadInt64()));
        OffsetRange[] settled = new OffsetRange[from.ReadCount(16, int.MaxValue)];
        for (int i = 0; i < settled.Length; i++)
        {
            settled[i] = ReadRange(ref from);
        }

        InFlightMessages[] inWork = new InFlightMessages[from.ReadCount(40, int.MaxValue)];
        for (int i = 0; i < inWork.Length; i++)
        {
            (OffsetRange range, int attempt, long left, long delivery) = (
                ReadRange(ref from),
                from.ReadInt32(),
                from.ReadInt64(),
                from.ReadInt64()
            );
            inWork[i] = new InFlightMessages(
                range,
                attempt,
                System.Text.Encoding.UTF8.GetString(from.ReadBlob(MaxConsumer)),
                left,
                delivery
            );
        }

        MessagesToRetry[] toRetry = new MessagesToRetry[from.ReadCount(28, int.MaxValue)];
        for (int i = 0; i < toRetry.Length; i++)
        {
            toRetry[i] = new MessagesToRetry(ReadRange(ref from), from.ReadInt32(), new UnixMillis(from.ReadInt64()));
        }

        (bool isFiltered, DeliveryLimit limit) = from.IsAtEnd ? default : (from.ReadBoolean(), (DeliveryLimit)from.ReadByte());
        GroupMessages messages = new(start, known, settled, inWork, toRetry)
        {
            IsFiltered = isFiltered,
            Limit = limit,
            IsBeforeFilterChange = !from.IsAtEnd && from.ReadBoolean(),
            State = from.IsAtEnd ? JobState.Unknown : (JobState)from.ReadByte(),
        };
        List<long> unconfirmed = [];
        while (!from.IsAtEnd && !from.IsBroken)
        {
            unconfirmed.Add(from.ReadInt64());
        }

        return !from.IsAtEnd ? null
            : unconfirmed.Count == 0 ? messages
            : messages with { Unconfirmed = unconfirmed };
    }

    private static void Write(ArrayBufferWriter<byte> to, OffsetRange range)
    {
        to.WriteInt64(range.First.Value);
        to.WriteInt64(range.End.Value);
    }

    private static OffsetRange ReadRange(ref FieldReader from) => new(new Offset(from.ReadInt64()), new Offset(from.ReadInt64()));
}
