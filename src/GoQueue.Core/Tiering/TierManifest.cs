using System.Buffers;
using GoQueue.Core.Fields;

namespace GoQueue.Core.Tiering;

/// <summary>
/// The head of a skip list of a partition's uploaded ranges: the last 16 ranges, the last 16 whose number is a multiple of 16, of 256, and
/// so on. Each range's footer stores the manifest that preceded the range, so a search finds any range with a few reads. Immutable.
/// </summary>
public sealed record TierManifest
{
    private const int Fanout = 16;
    private const int MaxRanges = Fanout * 16;

    public static readonly TierManifest Empty = new();

    private TierManifest() { }

    /// <summary>The ranges that are known without reading a footer, oldest first.</summary>
    public IReadOnlyList<TieredRange> Ranges { get; private init; } = [];

    /// <summary>The log start offset at the time of the last upload.</summary>
    public Offset Start { get; private init; }

    /// <summary>Below this offset, only the footers list the aborted transactions, so even local batches are read from the store.</summary>
    public Offset LocalFrom { get; init; }

    public TieredRange? Last => Ranges.Count == 0 ? null : Ranges[^1];

    /// <summary>The tiered end offset; 0 if nothing was uploaded.</summary>
    public Offset End => Last?.End ?? Offset.Zero;

    /// <summary>Returns the manifest that ends with the range. The range replaces any entries that do not precede it.</summary>
    public TierManifest With(TieredRange range, Offset start) =>
        this with
        {
            Ranges = [.. Ranges.Where(known => Precedes(known, range) && IsKept(known.Number, range.Number)), range],
            Start = start,
        };

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(Start.Value);
        to.WriteInt64(LocalFrom.Value);
        to.WriteInt32(Ranges.Count);
        foreach (TieredRange range in Ranges)
        {
            range.Write(to);
        }
    }

    /// <summary>Reads a manifest. Invalid values break the reader.</summary>
    public static TierManifest Read(ref FieldReader from)
    {
        Offset start = new(from.ReadNumber());
        Offset localFrom = new(from.ReadNumber());
        TieredRange[] ranges = new TieredRange[from.ReadCount(TieredRange.Size, MaxRanges)];
        for (int i = 0; i < ranges.Length; i++)
        {
            ranges[i] = TieredRange.Read(ref from);
            if (i > 0 && !Precedes(ranges[i - 1], ranges[i]))
            {
                from.Break();
            }
        }

        return new TierManifest
        {
            Ranges = ranges,
            Start = start,
            LocalFrom = localFrom,
        };
    }

    private static bool Precedes(TieredRange one, TieredRange other) => one.Number < other.Number && one.End <= other.First;

    private static bool IsKept(long number, long last)
    {
        while (number % Fanout == 0)
        {
            (number, last) = (number / Fanout, last / Fanout);
        }

        return last - number < Fanout;
    }
}
