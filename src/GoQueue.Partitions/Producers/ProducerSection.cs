using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Producers;

/// <summary>
/// Bytes of the producers in a snapshot (docs/internals/formats/partition-state.md). Big-endian, producers by ascending id, so equal states
/// are equal bytes. Reading trusts nothing: every count is checked against the bytes that are there before it is used.
/// </summary>
internal static class ProducerSection
{
    public const short Version = 1;

    /// <summary>The layout of snapshot format version 1: no marks, and a now unused last-append time per producer.</summary>
    public const short WithAppendTimes = 0;

    private const int MarkSize = 8 + 8;
    private const int ProducerSize = 8 + 2 + 4 + 1;
    private const int BatchSize = 4 + 4 + 8 + 8;

    public static void Write(TimeMark[] marks, ProducerEntry[][] pages, IBufferWriter<byte> to)
    {
        to.WriteInt32(marks.Length);
        foreach (TimeMark mark in marks)
        {
            to.WriteInt64(mark.Offset.Value);
            to.WriteInt64(mark.Time.Value);
        }

        (ProducerId Id, int Page, int Index)[] sorted =
        [
            .. from page in Enumerable.Range(0, pages.Length)
            from index in Enumerable.Range(0, pages[page].Length)
            where pages[page][index].BatchCount > 0
            select (pages[page][index].Id, page, index),
        ];
        Array.Sort(sorted, static (one, other) => one.Id.CompareTo(other.Id));
        to.WriteInt32(sorted.Length);
        foreach ((_, int page, int index) in sorted)
        {
            to.Advance(WriteProducer(pages[page][index], to.GetSpan(ProducerSize + (ProducerEntry.RememberedBatches * BatchSize))));
        }
    }

    /// <summary>Reads a section into empty collections. Returns false if it is truncated or invalid.</summary>
    public static bool TryRead(short version, ReadOnlySpan<byte> section, List<TimeMark> marks, ProducerTable producers)
    {
        FieldReader reader = new(section);
        if (version != WithAppendTimes)
        {
            for (int left = reader.ReadCount(MarkSize, int.MaxValue); left > 0; left--)
            {
                TimeMark mark = new(new Offset(reader.ReadInt64()), new UnixMillis(reader.ReadInt64()));
                if (marks.Count > 0 && mark.Offset <= marks[^1].Offset)
                {
                    return false;
                }

                marks.Add(mark);
            }
        }

        ProducerId previous = ProducerId.None;
        for (int left = reader.ReadCount(ProducerSize + BatchSize, int.MaxValue); left > 0; left--)
        {
            if (!TryReadProducer(ref reader, version, out ProducerEntry entry) || entry.Id.Value <= previous.Value)
            {
                return false;
            }

            previous = entry.Id;
            producers.Add(entry);
        }

        return reader.IsAtEnd;
    }

    private static int WriteProducer(in ProducerEntry producer, Span<byte> to)
    {
        BinaryPrimitives.WriteInt64BigEndian(to, producer.Id.Value);
        BinaryPrimitives.WriteInt16BigEndian(to[8..], producer.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(to[10..], producer.UnbrokenLength);
        to[14] = (byte)producer.BatchCount;
        int at = ProducerSize;
        for (int age = producer.BatchCount - 1; age >= 0; age--)
        {
            BatchTrace batch = producer.Batch(age);
            BinaryPrimitives.WriteInt32BigEndian(to[at..], batch.BaseSequence);
            BinaryPrimitives.WriteInt32BigEndian(to[(at + 4)..], batch.LastOffsetDelta);
            BinaryPrimitives.WriteInt64BigEndian(to[(at + 8)..], batch.BaseOffset.Value);
            BinaryPrimitives.WriteInt64BigEndian(to[(at + 16)..], batch.MaxTimestamp.Value);
            at += BatchSize;
        }

        return at;
    }

    private static bool TryReadProducer(ref FieldReader reader, short version, out ProducerEntry entry)
    {
        ProducerId id = new(reader.ReadInt64());
        short epoch = reader.ReadInt16();
        if (version == WithAppendTimes)
        {
            reader.ReadInt64();
        }

        int unbroken = reader.ReadInt32();
        int batchCount = reader.ReadByte();
        entry = default;
        if (epoch < 0 || batchCount is < 1 or > ProducerEntry.RememberedBatches)
        {
            return false;
        }

        Span<BatchTrace> batches = stackalloc BatchTrace[batchCount];
        if (!TryReadBatches(ref reader, batches, out long remembered) || !IsUnbrokenLength(unbroken, remembered))
        {
            return false;
        }

        entry = ProducerEntry.Restore(id, epoch, unbroken, batches);
        return true;
    }

    /// <summary>
    /// Reads batches and checks that their sequences are contiguous. Offsets and timestamps are unchecked, because applying the log accepts
    /// any.
    /// </summary>
    private static bool TryReadBatches(ref FieldReader reader, scoped Span<BatchTrace> batches, out long remembered)
    {
        remembered = 0;
        for (int i = 0; i < batches.Length; i++)
        {
            batches[i] = new BatchTrace(
                reader.ReadInt32(),
                reader.ReadInt32(),
                new Offset(reader.ReadInt64()),
                new UnixMillis(reader.ReadInt64())
            );
            if (
                batches[i].BaseSequence < 0
                || batches[i].LastOffsetDelta < -1
                || (i > 0 && batches[i].BaseSequence != batches[i - 1].NextSequence)
            )
            {
                return false;
            }

            remembered += (long)batches[i].LastOffsetDelta + 1;
        }

        return !reader.IsBroken;
    }

    private static bool IsUnbrokenLength(int unbroken, long remembered) =>
        unbroken <= SequenceNumbers.HalfSpace && unbroken >= Math.Min(remembered, SequenceNumbers.HalfSpace);
}
