using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>Asks a partition's leader for messages to work on (docs/internals/operations.md).</summary>
/// <param name="Epoch">Of the assignment of an exclusive group's partition; 0 where everybody may lease.</param>
/// <param name="Start">Where a group begins that never read here.</param>
/// <param name="MaxInFlight">Messages that the consumer may have leased in all partitions of the same leader.</param>
/// <param name="Visibility">Null: as the topic says. <see cref="Forever"/>: until the partition is given to another member.</param>
/// <param name="Consumer">Who asks, for the bound above and for operators.</param>
internal sealed record LeaseRequest(GroupId Group, int Epoch, GroupStart Start, int MaxMessages, int MaxBytes, int MaxInFlight, TimeSpan? Visibility, string Consumer)
{
    /// <summary>Says what the group keeps in order: the leader may not have heard of the group yet.</summary>
    public GroupOrder Order { get; init; }

    /// <summary>Whether messages of a key have to come in their order: to who owns the partition, or by the group's rule.</summary>
    public bool KeepsOrder => Epoch > 0 || Order == GroupOrder.Key;

    /// <summary>The newest delivery that the partition's owner got from here; 0 for none, null when it does not tell.</summary>
    public long? Received { get; init; }

    public static readonly TimeSpan Forever = TimeSpan.MaxValue;

    /// <summary>A poll goes round many partitions: one whose leader does not answer must not hold up the others.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private const long ForeverMillis = -2;
    private const int MaxConsumerBytes = 1024;

    /// <summary>Asks to be told when the same request may get something.</summary>
    public PartitionOperation ToWait(TimeSpan maxWait) => ToOperation() with { Kind = OperationKind.AwaitMessages, MaxWait = maxWait, IsRepeatable = true };

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(64);
        to.WriteGuid(Group.Value);
        to.WriteInt32(Epoch);
        to.WriteByte((byte)((int)Start | ((int)Order << 1)));
        to.WriteInt32(MaxMessages);
        to.WriteInt32(MaxBytes);
        to.WriteInt32(MaxInFlight);
        to.WriteInt64(Visibility is not { } visibility ? -1 : visibility == Forever ? ForeverMillis : (long)visibility.TotalMilliseconds);
        to.WriteBlob(Encoding.UTF8.GetBytes(Consumer));
        if (Received is { } received)
        {
            to.WriteInt64(received);
        }

        return new PartitionOperation(OperationKind.LeaseMessages, to.WrittenMemory) { Timeout = Timeout };
    }

    public static LeaseRequest? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        int epoch = from.ReadInt32();
        int begins = from.ReadByte();
        GroupStart start = (GroupStart)(begins & 1);
        GroupOrder order = (GroupOrder)(begins >> 1);
        int maxMessages = from.ReadInt32();
        int maxBytes = from.ReadInt32();
        int maxInFlight = from.ReadInt32();
        long visibility = from.ReadInt64();
        string consumer = Encoding.UTF8.GetString(from.ReadBlob(MaxConsumerBytes));
        long? received = from.IsAtEnd ? null : from.ReadInt64();
        bool fits = from.IsAtEnd && epoch >= 0 && Enum.IsDefined(order) && maxMessages > 0 && maxBytes > 0 && maxInFlight > 0 && visibility is >= ForeverMillis and <= int.MaxValue;
        return !fits ? null : new LeaseRequest(
            group, epoch, start, maxMessages, maxBytes, maxInFlight, visibility switch { -1 => null, ForeverMillis => Forever, _ => TimeSpan.FromMilliseconds(visibility) }, consumer)
        { Order = order, Received = received };
    }
}
