using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Journal;

/// <summary>What the journal knows about the end of a log. Recovery reports a shorter log as corrupt.</summary>
/// <param name="End">The log was durable at least up to this offset.</param>
/// <param name="IsUncertain">Part of the journal is lost, and it may have held later records.</param>
internal readonly record struct JournaledEnd(Offset End, bool IsUncertain);

/// <summary>
/// An index of the journal files, which copies a log's entries to its last segment. Earlier segments were flushed before they were sealed.
/// An entry holds the bytes of a position, so replay is idempotent. Logs may be replayed concurrently while the files do not change.
/// </summary>
internal sealed class JournalReplay
{
    private const int Unreadable = -1;

    private readonly ILogDirectory directory;
    private readonly Action<string>? onDamage;
    private readonly JournalManifest? manifest;
    private readonly Dictionary<LogIdentity, List<Located>> entries = [];
    private readonly long mayBeTorn = -1; // the last frame, unless a later file proves that it was flushed
    private long lostThrough = -1; // the newest frame whose table is lost
    private long expected;

    /// <param name="onDamage">Called with the path of each file that is corrupt or missing.</param>
    public JournalReplay(ILogDirectory directory, Action<string>? onDamage = null)
    {
        this.directory = directory;
        this.onDamage = onDamage;
        manifest = JournalManifest.TryLoad(directory, ReportDamage);
        if (manifest is not { Files: [var oldest, ..] })
        {
            return;
        }

        expected = oldest.First;
        byte[] bytes = new byte[manifest.FileBytes];
        int length = 0;
        foreach ((int number, long first) in manifest.Files)
        {
            string name = JournalManifest.NameOf(number);
            using ILogFile? file = directory.Exists(name) ? directory.Open(name, writable: false) : null;
            length = file?.Read(0, bytes) ?? 0;
            if (length < bytes.Length)
            {
                ReportDamage(name);
            }

            Scan(bytes.AsSpan(0, length), manifest.Id, number, first);
        }

        long newest = manifest.Files[^1].First;
        if (length < bytes.Length)
        {
            lostThrough = long.MaxValue;
        }
        else if (expected < newest)
        {
            lostThrough = newest - 1;
        }
        else if (expected > newest)
        {
            mayBeTorn = expected - 1;
        }
    }

    /// <summary>Writes a log's entries to its last segment and flushes it. Creates no file.</summary>
    public JournaledEnd Apply(LogFolder log, JournalMarker marker)
    {
        if (marker.Journal != manifest?.Id)
        {
            return new JournaledEnd(Offset.Zero, IsUncertain: true);
        }

        List<Located> own = entries.GetValueOrDefault(log.Identity, []).FindAll(found => found.Sequence >= marker.From);
        Offset last = log.FileNames.Max(static name => SegmentName.TryParse(name, SegmentName.Log, out Offset at) ? at : Offset.None);
        long intact = 0;
        if (own.Count > 0 && !last.IsNone && SegmentHeader.IsOwn(log, last))
        {
            using SegmentFile segment = SegmentFile.Open(log, last);
            foreach (
                IGrouping<int, Located> ofFile in own.Where(found => found.Entry.SegmentBase == last && found.File != Unreadable)
                    .GroupBy(static found => found.File)
            )
            {
                intact = Copy(ofFile, segment);
            }

            segment.Flush();
        }

        // Recovery verifies the log up to its newest complete entry, which covers all frames that were lost before that entry.
        Located newest = own.FindLast(found => found.Sequence != mayBeTorn || found.Sequence == intact);
        return new JournaledEnd(newest.Entry.End, lostThrough >= marker.From && lostThrough > newest.Sequence);
    }

    /// <summary>Returns the sequence of the last intact entry, or 0.</summary>
    private long Copy(IGrouping<int, Located> ofFile, SegmentFile segment)
    {
        long intact = 0;
        using ILogFile file = directory.Open(JournalManifest.NameOf(ofFile.Key), writable: false);
        foreach ((JournalEntry entry, long sequence, _, int position) in ofFile)
        {
            using SharedBuffer batches = SharedBuffer.Rent(entry.Length);
            bool isIntact = file.Read(position, batches.Span) == entry.Length && Crc32C.Compute(batches.Span) == entry.Checksum;
            intact = isIntact ? sequence : intact;
            if (!isIntact && sequence != mayBeTorn)
            {
                ReportDamage(JournalManifest.NameOf(ofFile.Key));
            }

            // A write beyond the end of an externally truncated segment would hide the loss from recovery.
            if (isIntact && segment.Reaches(entry.Position))
            {
                segment.Write(entry.Position, batches.Span);
            }
        }

        return intact;
    }

    private void Scan(ReadOnlySpan<byte> bytes, Guid journal, int file, long first)
    {
        for (int position = 0; position < bytes.Length; )
        {
            // A reused file still holds frames with lower sequences.
            if (JournalFrame.TryRead(bytes[position..], journal) is not { } frame || frame.Sequence < Math.Max(expected, first))
            {
                position += JournalFrame.BlockBytes;
                continue;
            }

            if (frame.Sequence > expected)
            {
                ReportDamage(JournalManifest.NameOf(file));
            }

            lostThrough = frame.Sequence - expected > 1 ? frame.Sequence - 2 : lostThrough;
            foreach (JournalEntry entry in frame.Sequence > expected ? frame.Previous : [])
            {
                Add(new Located(entry, frame.Sequence - 1, Unreadable, 0));
            }

            int data = position + JournalFrame.HeadBytes(frame.Entries.Length + frame.Previous.Length);
            foreach (JournalEntry entry in frame.Entries)
            {
                Add(new Located(entry, frame.Sequence, file, data));
                data += entry.Length;
            }

            expected = frame.Sequence + 1;
            position += JournalFrame.Padded(frame.Length);
        }
    }

    private void ReportDamage(string name) => onDamage?.Invoke($"{directory.Path}/{name}");

    private void Add(Located found) => (CollectionsMarshal.GetValueRefOrAddDefault(entries, found.Entry.Log, out _) ??= []).Add(found);

    private readonly record struct Located(JournalEntry Entry, long Sequence, int File, int Position);
}
