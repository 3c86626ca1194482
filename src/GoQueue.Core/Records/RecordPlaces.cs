using System.Runtime.CompilerServices;

namespace GoQueue.Core.Records;

/// <summary>
/// The start positions of some records in an uncompressed batch, captured while the batch is in the CPU cache. Skipping over records later
/// could cost one cache miss per record.
/// </summary>
public struct RecordPlaces
{
    private const int Count = 16;

    private Starts starts;
    private int distance; // The number of records between captured positions; 0 if none were captured.

    /// <param name="batch">As for <see cref="RecordBatchReader.RecordAt(ReadOnlySpan{byte}, int)"/>.</param>
    public static RecordPlaces Of(ReadOnlySpan<byte> batch)
    {
        int records = new RecordBatchHeader(batch).RecordCount;
        RecordPlaces places = new() { distance = (records + Count - 1) / Count };
        int at = RecordBatchLayout.HeaderSize;
        for (int place = 0, left = 0; records > 0; records--)
        {
            if (left == 0)
            {
                places.starts[place++] = at;
                left = places.distance;
            }

            at += RecordBatchReader.SizeOf(batch[at..]);
            left--;
        }

        return places;
    }

    /// <summary>Returns the nearest captured position at or before a record, and the number of records to skip from there.</summary>
    internal readonly (int Start, int Between) Before(int index) =>
        distance == 0 ? (RecordBatchLayout.HeaderSize, index) : (starts[index / distance], index % distance);

    [InlineArray(Count)]
    private struct Starts
    {
        private int first;
    }
}
