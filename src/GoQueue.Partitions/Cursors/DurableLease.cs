using System.Buffers;
using System.Text;
using System.Text.Unicode;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.Cursors;

/// <summary>The replicated lease of one message.</summary>
/// <param name="Delivery">The delivery id in the message's receipt.</param>
/// <param name="ExpiresAt">By the clock of the leader that wrote the lease.</param>
/// <param name="DurationMillis">Caps the remaining time under another leader's clock. In a record, 0 releases the lease.</param>
/// <param name="KeyHash">Identifies the key, if the group orders or limits keys. Has 32 bits below format level 3, otherwise 63.</param>
public readonly record struct DurableLease(
    Offset Message,
    long Delivery,
    UnixMillis ExpiresAt,
    int DurationMillis,
    int Attempt,
    PriorityLane Lane,
    long? KeyHash,
    string Consumer
)
{
    private const int SmallestSize = 8 + 8 + 8 + 4 + 4 + 1 + 8 + 1;
    private const int ConsumerBit = 1;
    private const int StampBit = 2;

    /// <summary>Null outside SQS queues.</summary>
    public ReceiveStamp? Stamp { get; init; }

    /// <summary>Returns the entry that ends a lease without settling the message.</summary>
    public static DurableLease Release(Offset message, long delivery) => new(message, delivery, default, 0, 0, default, null, string.Empty);

    /// <summary>Writes leases in offset order. A consumer name is written only if it differs from the previous one.</summary>
    internal static void Write(IBufferWriter<byte> to, IReadOnlyCollection<DurableLease> leases)
    {
        to.WriteInt32(leases.Count);
        string consumer = string.Empty;
        foreach (DurableLease lease in leases)
        {
            to.WriteInt64(lease.Message.Value);
            to.WriteInt64(lease.Delivery);
            to.WriteInt64(lease.ExpiresAt.Value);
            to.WriteInt32(lease.DurationMillis);
            to.WriteInt32(lease.Attempt);
            to.WriteByte((byte)lease.Lane);
            to.WriteInt64(lease.KeyHash ?? -1L);
            to.WriteByte((byte)((lease.Consumer != consumer ? ConsumerBit : 0) | (lease.Stamp is null ? 0 : StampBit)));
            lease.Stamp?.Write(to);
            if (lease.Consumer != consumer)
            {
                consumer = lease.Consumer;
                to.WriteBlob(Encoding.UTF8.GetBytes(consumer));
            }
        }
    }

    internal static DurableLease[] Read(ref FieldReader from)
    {
        DurableLease[] leases = new DurableLease[from.ReadCount(SmallestSize, int.MaxValue)];
        string consumer = string.Empty;
        for (int i = 0; i < leases.Length; i++)
        {
            DurableLease lease = new(
                new Offset(from.ReadNumber()),
                from.ReadInt64(),
                new UnixMillis(from.ReadNumber()),
                from.ReadInt32(),
                from.ReadInt32(),
                (PriorityLane)from.ReadByte(),
                null,
                consumer
            );
            long key = from.ReadInt64();
            int flags = from.ReadByte();
            ReceiveStamp? stamp = (flags & StampBit) != 0 ? ReceiveStamp.Read(ref from) : null;
            consumer = (flags & ConsumerBit) != 0 ? ReadOtherConsumer(ref from, consumer) : consumer;
            if (
                lease.DurationMillis < 0
                || lease.Attempt < 0
                || !Enum.IsDefined(lease.Lane)
                || key < -1
                || flags > (ConsumerBit | StampBit)
                || (i > 0 && lease.Message <= leases[i - 1].Message)
            )
            {
                from.Break();
            }

            leases[i] = lease with { KeyHash = key < 0 ? null : key, Consumer = consumer, Stamp = stamp };
        }

        return from.IsBroken ? [] : leases;
    }

    private static string ReadOtherConsumer(ref FieldReader from, string previous)
    {
        ReadOnlySpan<byte> bytes = from.ReadBlob(short.MaxValue);
        string consumer = Encoding.UTF8.GetString(bytes);
        if (!Utf8.IsValid(bytes) || consumer == previous)
        {
            from.Break();
        }

        return consumer;
    }
}
