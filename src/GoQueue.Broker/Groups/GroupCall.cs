using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Groups;

/// <summary>What a node asks a group's coordinator, which may be itself (docs/internals/group-calls.md).</summary>
/// <param name="MetadataVersion">Of the sender: the coordinator knows at least as much before it refuses.</param>
internal abstract record GroupCall(GroupId Group, long MetadataVersion)
{
    public const int MaxReleased = 100_000;
    private const byte Version = 1;

    private enum Kind : byte
    {
        Join = 1,
        Heartbeat = 2,
        Leave = 3,
        Round = 4,
    }

    /// <param name="Member">Its number is not given yet.</param>
    public sealed record Join(GroupId Group, long MetadataVersion, MemberImage Member) : GroupCall(Group, MetadataVersion);

    /// <param name="Epoch">The newest that the member was told.</param>
    /// <param name="Released">What it gives back, in order.</param>
    public sealed record Heartbeat(GroupId Group, long MetadataVersion, int Member, int Epoch, IReadOnlyList<TopicPartition> Released) : GroupCall(Group, MetadataVersion);

    public sealed record Leave(GroupId Group, long MetadataVersion, int Member) : GroupCall(Group, MetadataVersion);

    public sealed record Round(GroupId Group, long MetadataVersion, int Member, RoundStep Step) : GroupCall(Group, MetadataVersion);

    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(Version);
        to.WriteByte((byte)(this switch { Join => Kind.Join, Heartbeat => Kind.Heartbeat, Leave => Kind.Leave, _ => Kind.Round }));
        to.WriteInt64(MetadataVersion);
        to.WriteGuid(Group.Value);
        switch (this)
        {
            case Join join:
                to.WriteGuid(join.Member.JoinId.Value);
                to.WriteName(join.Member.InstanceId ?? string.Empty);
                to.WriteName(join.Member.ClientHost);
                to.WriteInt32((int)join.Member.SessionTimeout.TotalMilliseconds);
                to.WriteInt32(join.Member.Topics.Count);
                foreach (string topic in join.Member.Topics)
                {
                    to.WriteName(topic);
                }

                break;
            case Heartbeat beat:
                to.WriteInt32(beat.Member);
                to.WriteInt32(beat.Epoch);
                to.WritePartitions(beat.Released);
                break;
            case Leave leave:
                to.WriteInt32(leave.Member);
                break;
            case Round round:
                to.WriteInt32(round.Member);
                to.WriteStep(round.Step);
                break;
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Codes: MalformedRequest, UnsupportedBatchVersion (a node of another version sent it).</summary>
    public static Result<GroupCall> Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > 0 && bytes[0] != Version)
        {
            return new Error(ErrorCode.UnsupportedBatchVersion, $"a group coordinator request has version {bytes[0]}; this node supports {Version}");
        }

        FieldReader from = new(bytes);
        from.ReadByte();
        Kind kind = (Kind)from.ReadByte();
        long version = from.ReadNumber();
        GroupId group = new(from.ReadGuid());
        GroupCall? call = kind switch
        {
            Kind.Join => ReadJoin(ref from, group, version),
            Kind.Heartbeat => new Heartbeat(group, version, from.ReadInt32(), from.ReadInt32(), from.ReadPartitions(MaxReleased)),
            Kind.Leave => new Leave(group, version, from.ReadInt32()),
            Kind.Round => (from.ReadInt32(), from.ReadStep()) is (int member, { } step) ? new Round(group, version, member, step) : null,
            _ => null,
        };
        return call is not null && from.IsAtEnd ? call : new Error(ErrorCode.MalformedRequest, $"a group coordinator request of {bytes.Length} bytes is malformed");
    }

    private static Join ReadJoin(ref FieldReader from, GroupId group, long version)
    {
        JoinId joinId = new(from.ReadGuid());
        string instance = from.ReadName(GroupName.MaxLength);
        string host = from.ReadName(MemberImage.MaxHostLength);
        TimeSpan timeout = TimeSpan.FromMilliseconds(from.ReadInt32());
        string[] topics = new string[from.ReadCount(itemSize: 2, MemberImage.MaxTopics)];
        for (int i = 0; i < topics.Length; i++)
        {
            topics[i] = from.ReadName(TopicName.MaxLength);
        }

        MemberImage member = new() { Id = new MemberId(group, 0), JoinId = joinId, InstanceId = instance.Length > 0 ? instance : null, ClientHost = host, SessionTimeout = timeout, Topics = topics };
        if (member.Validate() is not null)
        {
            from.Break();
        }

        return new Join(group, version, member);
    }
}

/// <summary>The coordinator's answer when it did what was asked.</summary>
/// <param name="Member">Number of the member.</param>
/// <param name="MetadataVersion">With this image, or a later one, the asking node sees what came of it.</param>
internal readonly record struct GroupAnswer(int Member, long MetadataVersion)
{
    private const int Size = 12;

    /// <summary>Of a step of a round; else null.</summary>
    public RoundNews? News { get; init; }

    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new(Size);
        to.WriteInt32(Member);
        to.WriteInt64(MetadataVersion);
        if (News is not null)
        {
            to.WriteNews(News);
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>What a node of another version or a damaged one says is not guessed at: the code is Internal.</summary>
    public static Result<GroupAnswer> Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        GroupAnswer answer = new(from.ReadInt32(), from.ReadNumber()) { News = from.IsAtEnd ? null : from.ReadNews() };
        return from.IsAtEnd ? answer : new Error(ErrorCode.Internal, $"a group coordinator response of {bytes.Length} bytes is malformed");
    }
}
