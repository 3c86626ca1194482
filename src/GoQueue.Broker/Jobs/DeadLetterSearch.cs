using System.Text;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Tenants;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Jobs;

/// <summary>
/// Finds the pending messages of a dead-letter partition by the id or the position of their jobs, which the source topic may have
/// forgotten. It covers the oldest ones, reads the log only on request, and reads each batch once. Thread-safe.
/// </summary>
internal sealed class DeadLetterSearch(StateShare share)
{
    private const int MaxReadBytes = 32 << 20;
    private const long MaxCoveredBytes = 256 << 20;
    private const int MinMessageBytes = 1024;
    private const int MinEntries = 256;
    private const int EntryBytes = 48;

    private static readonly Error Incomplete = new(
        ErrorCode.OffsetNotAvailable,
        "the broker has not yet searched the whole dead-letter queue for this job; retry"
    );

    private readonly Lock gate = new();
    private readonly List<Entry> entries = []; // in offset order
    private long coveredBytes;
    private Offset next;

    public static IdHash KeyOf(string group, string source, string id) => Hash($"{Scope(group, source)}id {id}");

    public static IdHash KeyOf(string group, string source, int partition, Offset offset) =>
        Hash($"{Scope(group, source)}at {partition}/{offset}");

    /// <summary>Returns the newest match, or None.</summary>
    /// <param name="redriven">The cursor that records which dead letters are no longer pending.</param>
    public async Task<Result<Offset>> FindAsync(JobReader reader, GroupCursor redriven, Offset logStart, IdHash key, RunSelector run)
    {
        Offset from;
        lock (gate)
        {
            entries.RemoveAll(one => one.Offset < logStart || redriven.IsSettled(one.Offset));
            coveredBytes = entries.Sum(static one => (long)one.Bytes);
            from = next;
        }

        bool isFull = false;
        Result<Offset> rest = await reader.ScanAsync(from, redriven.SkipSettled, MaxReadBytes, (in record, in _) =>
        {
            isFull = !TryAdd(record);
            return !isFull;
        });
        if (!rest.IsOk || !(rest.Value.IsNone || isFull))
        {
            return rest.IsOk ? Incomplete : rest.Error;
        }

        lock (gate)
        {
            share.Report((long)entries.Capacity * EntryBytes);
            int at = entries.FindLastIndex(one =>
                (one.Id == key.Low || one.Position == key.Low) && (!run.IsToken || one.Token == run.Value)
            );
            return at >= 0 ? entries[at].Offset : Offset.None;
        }
    }

    private static string Scope(string group, string source) => $"{TenantName.Unqualified(group)}\n{TenantName.Unqualified(source)}\n";

    private static IdHash Hash(string text) => IdHash.Of(Encoding.UTF8.GetBytes(text));

    private bool TryAdd(in Record record)
    {
        Entry entry = new(
            record.Offset,
            0,
            0,
            UniqueJob.TokenOf(record),
            Math.Max(MinMessageBytes, record.Key.Length + record.Value.Length)
        );
        if (DeadLetterHeaders.Of(record) is { Source: { } source, SourceOffset: { } offset } headers)
        {
            entry = entry with
            {
                Id = RecordId.TryGet(record, out ReadOnlySpan<byte> id) ? KeyOf(headers.Group, source, Encoding.UTF8.GetString(id)).Low : 0,
                Position = KeyOf(headers.Group, source, headers.SourcePartition, offset).Low,
            };
        }

        lock (gate)
        {
            if (record.Offset < next)
            {
                return true; // a concurrent request has added it
            }

            if (coveredBytes >= MaxCoveredBytes || !HasMemory())
            {
                return false;
            }

            entries.Add(entry);
            coveredBytes += entry.Bytes;
            next = record.Offset.Next;
            return true;
        }
    }

    private bool HasMemory() => entries.Count < Math.Max(MinEntries, entries.Capacity) || share.Report(2L * entries.Count * EntryBytes);

    private readonly record struct Entry(Offset Offset, long Id, long Position, long Token, int Bytes);
}
