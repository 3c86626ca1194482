using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The field encodings that the manifest and the peer messages of backups share.</summary>
internal static class CutFields
{
    public delegate T ItemReader<out T>(ref FieldReader from);

    public static void WriteList<T>(this IBufferWriter<byte> to, IReadOnlyCollection<T> items, Action<T> write)
    {
        to.WriteInt32(items.Count);
        foreach (T item in items)
        {
            write(item);
        }
    }

    public static T[] ReadList<T>(this ref FieldReader from, ItemReader<T> read)
    {
        List<T> items = [];
        for (int left = from.ReadCount(sizeof(int), int.MaxValue); left > 0 && !from.IsBroken; left--)
        {
            items.Add(read(ref from));
        }

        return [.. items];
    }

    public static void WriteUtf8(this IBufferWriter<byte> to, string text) => to.WriteBlob(Encoding.UTF8.GetBytes(text));

    public static string ReadUtf8(this ref FieldReader from) => Encoding.UTF8.GetString(from.ReadBlob(int.MaxValue));

    public static void WriteMarker(this IBufferWriter<byte> to, TransactionId marker)
    {
        to.WriteInt64(marker.Producer.Value);
        to.WriteInt16(marker.Epoch);
    }

    public static TransactionId ReadMarker(this ref FieldReader from) => new(new ProducerId(from.ReadNumber()), from.ReadInt16());
}
