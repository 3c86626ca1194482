using System.Buffers;
using System.Buffers.Text;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Groups;

/// <summary>
/// The latest delivery that an exclusive member received from each partition. The member echoes it from one poll response in its next poll,
/// so that a leader can detect a lost delivery.
/// </summary>
public sealed class ReceivedDeliveries
{
    /// <summary>The value for a member that has received nothing.</summary>
    public static readonly ReceivedDeliveries Nothing = new([]);

    private const byte Version = 1;
    private const int EntrySize = 16 + 4 + 8;

    private readonly SortedDictionary<TopicPartition, long> newest;

    private ReceivedDeliveries(SortedDictionary<TopicPartition, long> newest) => this.newest = newest;

    /// <summary>Returns the partition's latest delivery id, or 0.</summary>
    public long Of(TopicPartition partition) => newest.GetValueOrDefault(partition);

    /// <summary>Returns a copy updated with a poll's results.</summary>
    /// <param name="assigned">The current assignment. Entries for other partitions are dropped.</param>
    public ReceivedDeliveries With(IReadOnlyList<PolledPartition> polled, IEnumerable<TopicPartition> assigned)
    {
        SortedDictionary<TopicPartition, long> next = [];
        foreach (TopicPartition partition in assigned)
        {
            if (newest.TryGetValue(partition, out long delivery))
            {
                next.Add(partition, delivery);
            }
        }

        foreach (PolledPartition one in polled.Where(static one => one.Leases.Count > 0))
        {
            next[one.Partition] = one.Leases[0].Delivery;
        }

        return new ReceivedDeliveries(next);
    }

    /// <summary>Encodes the token for clients as unpadded base64url; empty if it has no entries.</summary>
    public override string ToString()
    {
        if (newest.Count == 0)
        {
            return string.Empty;
        }

        ArrayBufferWriter<byte> to = new(1 + (newest.Count * EntrySize));
        to.WriteByte(Version);
        foreach ((TopicPartition partition, long delivery) in newest)
        {
            to.WriteGuid(partition.Topic.Value);
            to.WriteInt32(partition.Partition.Value);
            to.WriteInt64(delivery);
        }

        return Base64Url.EncodeToString(to.WrittenSpan);
    }

    /// <summary>Parses the output of <see cref="ToString"/>. Returns false for any other text.</summary>
    public static bool TryParse(string text, out ReceivedDeliveries received)
    {
        received = Nothing;
        if (text.Length == 0)
        {
            return true;
        }

        if (!Base64Url.IsValid(text, out int length) || length <= 1 || length % EntrySize != 1)
        {
            return false;
        }

        FieldReader from = new(Base64Url.DecodeFromChars(text));
        bool isKnown = from.ReadByte() == Version;
        SortedDictionary<TopicPartition, long> newest = [];
        while (isKnown && !from.IsAtEnd)
        {
            newest[new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32()))] = from.ReadInt64();
        }

        received = new ReceivedDeliveries(newest);
        return isKnown;
    }
}
