using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Storage;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Extends one partition's copy with the tiered ranges that were uploaded after its backup. No manifest lists them, but a leader uploads
/// only committed batches, and a range's name has the checksum of its footer. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class LaterRanges(StoredCut cut, CancellationToken cancellationToken)
{
    /// <summary>The ranges become local segments, which could fill the disk if backups have failed for a long time.</summary>
    private const int MaxBytes = 1 << 30;

    private readonly Dictionary<BackupPart, (string Key, int Position)> parts = [];
    private string downloadedKey = string.Empty;
    private byte[] downloaded = [];

    /// <summary>The highest end offset of the listed ranges, including those that could not be added.</summary>
    public Offset StoredEnd { get; private set; }

    /// <summary>Adds ranges up to the first gap, damaged object or divergence.</summary>
    /// <remarks>Nothing is downloaded unless a range ends after the local log or comes from a later leader.</remarks>
    public async Task<PartitionCopy> ExtendAsync(PartitionCopy copy, Offset localEnd, LeaderEpoch localEpoch)
    {
        List<(StoredObject Stored, RangeName Name)> ranges = [];
        foreach (StoredObject stored in await cut.Store.ListAsync(RangeName.PrefixOf(copy.Partition), cancellationToken))
        {
            if (RangeName.FromKey(stored.Key) is { } name && name.Generation == cut.Name.Generation.Number)
            {
                ranges.Add((stored, name));
                StoredEnd = Offset.Max(StoredEnd, name.End);
            }
        }

        if (StoredEnd <= localEnd && !ranges.Exists(one => one.Name.Epoch > localEpoch))
        {
            return copy;
        }

        long budget = MaxBytes;
        foreach ((StoredObject stored, RangeName name) in ranges)
        {
            if (name.First <= copy.End && copy.End < name.End && stored.Size <= budget)
            {
                budget -= stored.Size;
                copy = await AddAsync(copy, stored.Key, name);
            }
        }

        return copy;
    }

    /// <summary>Downloads any part of the extended copy.</summary>
    public async Task<byte[]> ReadAsync(BackupPart part)
    {
        if (!parts.TryGetValue(part, out (string Key, int Position) at))
        {
            return await cut.ReadAsync(part, cancellationToken);
        }

        if (downloadedKey != at.Key)
        {
            RangeName name = RangeName.FromKey(at.Key).GetValueOrDefault();
            downloaded = await cut.Store.GetAsync(at.Key, MaxBytes, bytes => Verify(name, bytes) is not null, cancellationToken);
            downloadedKey = at.Key;
        }

        return downloaded.AsSpan(at.Position, part.Size).ToArray();
    }

    private async Task<PartitionCopy> AddAsync(PartitionCopy copy, string key, RangeName name)
    {
        (byte[]? bytes, _) = await cut.Store.InspectAsync(key, MaxBytes, content => Verify(name, content) is not null, cancellationToken);
        if (bytes is null || Verify(name, bytes) is not { } footer || !Continues(copy, footer))
        {
            return copy;
        }

        List<(OffsetRange Offsets, BackupPart Part)> log = [.. copy.Log];
        Offset next = copy.End;
        foreach (RangeChunk chunk in footer.Chunks.Where(one => one.End > copy.End))
        {
            int skipped = CountBytesBelow(bytes.AsSpan(chunk.Position, chunk.Length), next);
            BackupPart part = BackupPart.Of(cut.Name.Number + 1, bytes.AsSpan(chunk.Position + skipped, chunk.Length - skipped));
            parts[part] = (key, chunk.Position + skipped);
            log.Add((new OffsetRange(next, chunk.End), part));
            next = chunk.End;
        }

        return copy with
        {
            Log = [.. log],
            CutEnd = next,
            Epoch = name.Epoch > copy.Epoch ? name.Epoch : copy.Epoch,
            LastEpoch = footer.Epochs[^1].Epoch,
        };
    }

    /// <summary>After an unclean election, a range can belong to a log that diverges from the copy.</summary>
    private static bool Continues(PartitionCopy copy, RangeFooter footer)
    {
        EpochStart before = footer.Epochs.LastOrDefault(one => one.StartOffset < copy.End, new EpochStart(LeaderEpoch.None, Offset.Zero));
        return footer.Log == LogIdentity.Of(copy.Partition) && (copy.End == Offset.Zero || before.Epoch == copy.LastEpoch);
    }

    /// <summary>Returns the footer if the whole object is intact. A footer ends with its own length.</summary>
    private static RangeFooter? Verify(RangeName name, byte[] bytes)
    {
        int length = bytes.Length < sizeof(int) ? 0 : BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(bytes.Length - sizeof(int)));
        int position = bytes.Length - Math.Clamp(length, 0, bytes.Length);
        return
            Crc32C.Compute(bytes.AsSpan(position)) == name.Checksum
            && RangeFooter.Read(bytes.AsSpan(position)) is { } footer
            && footer.Chunks[^1].Position + footer.Chunks[^1].Length == position
            && footer.Chunks.All(chunk => Crc32C.Compute(bytes.AsSpan(chunk.Position, chunk.Length)) == chunk.Checksum)
            ? footer
            : null;
    }

    private static int CountBytesBelow(ReadOnlySpan<byte> batches, Offset offset)
    {
        int count = 0;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            count += new RecordBatchHeader(batch).BaseOffset < offset ? batch.Length : 0;
        }

        return count;
    }
}
