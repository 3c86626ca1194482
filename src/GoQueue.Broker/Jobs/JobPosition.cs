using System.Buffers;
using System.Buffers.Text;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Jobs;

/// <summary>Where a list continues in a partition.</summary>
/// <param name="DueAt">None while the list is in the log. Otherwise it continues after the delayed message with this time and offset.</param>
internal readonly record struct JobPosition(Offset Offset, UnixMillis DueAt)
{
    public static readonly JobPosition First = At(Offset.Zero);

    public static JobPosition At(Offset offset) => new(offset, UnixMillis.None);

    public static JobPosition Read(ref FieldReader from)
    {
        JobPosition position = new(new Offset(from.ReadNumber()), new UnixMillis(from.ReadInt64()));
        if (position.DueAt < UnixMillis.None)
        {
            from.Break();
        }

        return position;
    }

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(Offset.Value);
        to.WriteInt64(DueAt.Value);
    }
}

/// <summary>Where a list continues in a group. Clients see it as an opaque text.</summary>
/// <param name="Topic">The topic of the jobs. For dead jobs, the partition is one of its dead-letter topic.</param>
internal readonly record struct JobPageToken(JobState State, TopicId Topic, int Partition, JobPosition Position)
{
    private const int Size = 1 + 16 + 4 + 8 + 8;
    private const int IgnoresLimitsFlag = 0x80;

    /// <inheritdoc cref="JobQuery.IgnoresLimits"/>
    public bool IgnoresLimits { get; init; }

    public static JobPageToken? Parse(string text)
    {
        if (text.Length != Base64Url.GetEncodedLength(Size) || !Base64Url.IsValid(text))
        {
            return null;
        }

        FieldReader from = new(Base64Url.DecodeFromChars(text));
        int state = from.ReadByte();
        JobPageToken token = new(
            (JobState)(state & ~IgnoresLimitsFlag),
            new TopicId(from.ReadGuid()),
            from.ReadInt32(),
            JobPosition.Read(ref from)
        );
        return from.IsAtEnd && token.Partition >= 0 ? token with { IgnoresLimits = (state & IgnoresLimitsFlag) != 0 } : null;
    }

    public override string ToString()
    {
        ArrayBufferWriter<byte> to = new(Size);
        to.WriteByte((byte)((int)State | (IgnoresLimits ? IgnoresLimitsFlag : 0)));
        to.WriteGuid(Topic.Value);
        to.WriteInt32(Partition);
        Position.Write(to);
        return Base64Url.EncodeToString(to.WrittenSpan);
    }
}
