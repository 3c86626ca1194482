using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A request to lease messages from a partition leader (docs/internals/protocols/operations.md).</summary>
/// <param name="Epoch">The assignment epoch in an exclusive group; 0 in a shared group.</param>
/// <param name="Start">The start position if the group has no offset in this partition.</param>
/// <param name="MaxInFlight">The consumer's limit on leased messages across all partitions of this leader.</param>
/// <param name="Visibility">
/// The visibility timeout. Null uses the topic's; <see cref="Forever"/> lasts until the partition is reassigned.
/// </param>
/// <param name="Consumer">The consumer name, used for the in-flight limit and shown to operators.</param>
internal sealed record LeaseRequest(
    GroupId Group,
    int Epoch,
    GroupStart Start,
    int MaxMessages,
    int MaxBytes,
    int MaxInFlight,
    TimeSpan? Visibility,
    string Consumer
)
{
    /// <summary>The group's ordering mode. Sent because the leader's metadata may not include the group yet.</summary>
    public GroupOrder Order { get; init; }

    /// <summary>Whether per-key order must be kept, as in exclusive and key-ordered groups.</summary>
    public bool KeepsOrder => Epoch > 0 || Order == GroupOrder.Key || (IsSweep && Visibility == Forever);

    /// <summary>The latest delivery that the owner received from this partition: 0 if none, null if not reported.</summary>
    public long? Received { get; init; }

    /// <summary>Whether the poll already has messages, so that it cannot isolate a suspect. Requires format level 2.</summary>
    public bool HasMessages { get; init; }

    /// <summary>Null in a request to a node below format level 3, and from one.</summary>
    public LeaseOrigin? Origin { get; init; }

    /// <summary>A lower bound of the time since the client's call arrived. A value other than zero requires format level 4.</summary>
    public TimeSpan CallAge { get; init; }

    /// <summary>See <see cref="Groups.PollRequest.AttemptId"/>. Requires format level 4 at another node.</summary>
    public long AttemptId { get; init; }

    /// <summary>Set by the leader itself: the request only passes the messages that no consumer will receive, and keeps no lease.</summary>
    public bool IsSweep { get; init; }

    public static readonly TimeSpan Forever = TimeSpan.MaxValue;

    private const int HasMessagesBit = 0x80;
    private const int HasOriginBit = 0x40;
    private const int HasCallAgeBit = 0x20;
    private const int HasAttemptIdBit = 0x10;
    private const long ForeverMillis = -2;
    private const int MaxConsumerBytes = 1024;

    /// <summary>Builds a request that is only used with a wait of zero, which creates the group's offset and leases nothing.</summary>
    public static LeaseRequest ToOpen(GroupImage group, GroupStart start) =>
        new(group.Id, 0, start, 1, 1, 1, null, string.Empty) { Order = group.Order };

    /// <summary>Builds the long-poll operation that returns when this request may find messages.</summary>
    public PartitionOperation ToWait(TimeSpan maxWait) =>
        ToOperation() with
        {
            Kind = OperationKind.AwaitMessages,
            MaxWait = maxWait,
            IsIdempotent = true,
        };

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(64);
        to.WriteGuid(Group.Value);
        to.WriteInt32(Epoch);
        int flags =
            (HasMessages ? HasMessagesBit : 0)
            | (Origin is null ? 0 : HasOriginBit)
            | (CallAge.Ticks > 0 ? HasCallAgeBit : 0)
            | (AttemptId != 0 ? HasAttemptIdBit : 0);
        to.WriteByte((byte)((int)Start | ((int)Order << 1) | flags));
        to.WriteInt32(MaxMessages);
        to.WriteInt32(MaxBytes);
        to.WriteInt32(MaxInFlight);
        to.WriteInt64(
            Visibility is not { } visibility ? -1
            : visibility == Forever ? ForeverMillis
            : (long)visibility.TotalMilliseconds
        );
        to.WriteBlob(Encoding.UTF8.GetBytes(Consumer));
        Origin?.Write(to);
        if (CallAge.Ticks > 0)
        {
            to.WriteInt64(CallAge.Ticks);
        }

        if (AttemptId != 0)
        {
            to.WriteInt64(AttemptId);
        }

        if (Received is { } received)
        {
            to.WriteInt64(received);
        }

        return new PartitionOperation(OperationKind.LeaseMessages, to.WrittenMemory) { Timeout = PollBudget.Request };
    }

    public static LeaseRequest? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        int epoch = from.ReadInt32();
        int begins = from.ReadByte();
        GroupStart start = (GroupStart)(begins & 1);
        GroupOrder order = (GroupOrder)((begins & ~(HasMessagesBit | HasOriginBit | HasCallAgeBit | HasAttemptIdBit)) >> 1);
        int maxMessages = from.ReadInt32();
        int maxBytes = from.ReadInt32();
        int maxInFlight = from.ReadInt32();
        long visibility = from.ReadInt64();
        string consumer = Encoding.UTF8.GetString(from.ReadBlob(MaxConsumerBytes));
        LeaseOrigin? origin = (begins & HasOriginBit) == 0 ? null : LeaseOrigin.Read(ref from);
        long callAge = (begins & HasCallAgeBit) == 0 ? 0 : from.ReadInt64();
        long attemptId = (begins & HasAttemptIdBit) == 0 ? 0 : from.ReadInt64();
        long? received = from.IsAtEnd ? null : from.ReadInt64();
        bool fits =
            from.IsAtEnd
            && epoch >= 0
            && callAge >= 0
            && Enum.IsDefined(order)
            && maxMessages > 0
            && maxBytes > 0
            && maxInFlight > 0
            && visibility is >= ForeverMillis and <= int.MaxValue;
        return !fits
            ? null
            : new LeaseRequest(
                group,
                epoch,
                start,
                maxMessages,
                maxBytes,
                maxInFlight,
                visibility switch
                {
                    -1 => null,
                    ForeverMillis => Forever,
                    _ => TimeSpan.FromMilliseconds(visibility),
                },
                consumer
            )
            {
                Order = order,
                HasMessages = (begins & HasMessagesBit) != 0,
                Received = received,
                Origin = origin,
                AttemptId = attemptId,
                CallAge = new TimeSpan(callAge),
            };
    }
}
