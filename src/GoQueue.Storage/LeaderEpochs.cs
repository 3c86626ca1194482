using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage;

/// <summary>An epoch and the first offset that was appended, or may be appended, under it.</summary>
public readonly record struct EpochStart(LeaderEpoch Epoch, Offset StartOffset);

/// <summary>
/// A partition's durable list of leader epochs and their start offsets (docs/internals/rules.md E1, E3, E5). Both values increase; a
/// conflicting new entry replaces the tail. Only the log's writer changes the list. Lookups are thread-safe and use an immutable copy.
/// </summary>
public sealed class LeaderEpochs
{
    internal const string FileName = "leader-epochs";

    private const int EntrySize = 12;

    private readonly LogFolder directory;
    private EpochStart[] entries;

    private LeaderEpochs(LogFolder directory, EpochStart[] entries)
    {
        this.directory = directory;
        this.entries = entries;
    }

    /// <summary>All entries, oldest first.</summary>
    public IReadOnlyList<EpochStart> Entries => Volatile.Read(ref entries);

    /// <summary>The newest epoch; none when nothing was ever assigned.</summary>
    public LeaderEpoch Latest => Volatile.Read(ref entries) is [.., EpochStart last] ? last.Epoch : LeaderEpoch.None;

    /// <summary>
    /// Returns the largest known epoch at or below <paramref name="epoch"/> and its end offset, which is the next epoch's start or
    /// <paramref name="logEnd"/> (E3). For an epoch older than all retained ones, returns that epoch with the first retained start offset.
    /// Returns None if the epoch is newer than all known ones or the list is empty.
    /// </summary>
    public EpochStart EndOffsetFor(LeaderEpoch epoch, Offset logEnd)
    {
        EpochStart[] seen = Volatile.Read(ref entries);
        if (epoch.Value < 0 || seen.Length == 0 || epoch > seen[^1].Epoch)
        {
            return new EpochStart(LeaderEpoch.None, Offset.None);
        }

        int index = seen.Length - 1;
        while (index >= 0 && seen[index].Epoch > epoch)
        {
            index--;
        }

        return index < 0
            ? new EpochStart(epoch, seen[0].StartOffset)
            : new EpochStart(seen[index].Epoch, index == seen.Length - 1 ? logEnd : seen[index + 1].StartOffset);
    }

    /// <summary>The epoch under which <paramref name="offset"/> was appended; none when it is older than everything kept.</summary>
    public LeaderEpoch EpochAt(Offset offset)
    {
        EpochStart[] seen = Volatile.Read(ref entries);
        for (int index = seen.Length - 1; index >= 0; index--)
        {
            if (seen[index].StartOffset <= offset)
            {
                return seen[index].Epoch;
            }
        }

        return LeaderEpoch.None;
    }

    /// <summary>
    /// The epoch of the record before <paramref name="start"/> and where it began; none when it is older than everything kept.
    /// </summary>
    public EpochStart Before(Offset start)
    {
        EpochStart[] seen = Volatile.Read(ref entries);
        int covering = Array.FindLastIndex(seen, entry => entry.StartOffset < start);
        return covering < 0 ? new EpochStart(LeaderEpoch.None, Offset.None) : seen[covering];
    }

    /// <summary>
    /// Durably records that <paramref name="epoch"/> starts at <paramref name="start"/>, and drops conflicting tail entries (E5). A no-op
    /// if the epoch is already the latest and starts no later.
    /// </summary>
    /// <exception cref="DiskFullException">Nothing changed.</exception>
    public void Assign(LeaderEpoch epoch, Offset start)
    {
        Invariant.Check(epoch.Value >= 0 && start.Value >= 0, "an epoch starts somewhere");
        EpochStart[] current = entries;
        if (current is [.., EpochStart last] && last.Epoch == epoch && last.StartOffset <= start)
        {
            return;
        }

        List<EpochStart> kept = [.. current];
        kept.RemoveAll(entry => entry.Epoch >= epoch || entry.StartOffset >= start);
        kept.Add(new EpochStart(epoch, start));
        Store([.. kept]);
    }

    /// <summary>
    /// Called before a follower appends a batch of <paramref name="epoch"/> at <paramref name="start"/>. Durably removes higher epochs that
    /// start at or after that offset, because they contain no records (E5).
    /// </summary>
    internal void DropContradicting(LeaderEpoch epoch, Offset start)
    {
        if (Latest > epoch)
        {
            EpochStart[] kept = Array.FindAll(entries, entry => entry.Epoch <= epoch || entry.StartOffset < start);
            if (kept.Length != entries.Length)
            {
                Store(kept);
            }
        }
    }

    internal static LeaderEpochs Load(LogFolder directory, out bool isMissing)
    {
        byte[]? payload = FramedFile.TryRead(directory, FileName, FileKind.LeaderEpochs);
        EpochStart[]? parsed = payload is null ? null : Parse(payload);
        isMissing = parsed is null;
        return new LeaderEpochs(directory, parsed ?? []);
    }

    /// <summary>Parses the list. Returns null if it is malformed or not increasing.</summary>
    internal static EpochStart[]? Parse(ReadOnlySpan<byte> payload)
    {
        if (payload.Length < 4)
        {
            return null;
        }

        int count = BinaryPrimitives.ReadInt32BigEndian(payload);
        if (count < 0 || payload.Length != 4 + ((long)count * EntrySize))
        {
            return null;
        }

        EpochStart[] parsed = new EpochStart[count];
        for (int index = 0; index < count; index++)
        {
            ReadOnlySpan<byte> bytes = payload[(4 + (index * EntrySize))..];
            parsed[index] = new EpochStart(
                new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(bytes)),
                new Offset(BinaryPrimitives.ReadInt64BigEndian(bytes[4..]))
            );
            bool follows =
                index == 0
                    ? parsed[0].Epoch.Value >= 0 && parsed[0].StartOffset.Value >= 0
                    : parsed[index].Epoch > parsed[index - 1].Epoch && parsed[index].StartOffset > parsed[index - 1].StartOffset;
            if (!follows)
            {
                return null;
            }
        }

        return parsed;
    }

    /// <summary>
    /// Removes epochs that start after the log end (E8). An epoch that starts exactly at the end has no records yet and is kept.
    /// </summary>
    internal void TruncateTo(Offset end)
    {
        EpochStart[] kept = Array.FindAll(entries, entry => entry.StartOffset <= end);
        if (kept.Length != entries.Length)
        {
            Store(kept);
        }
    }

    /// <summary>
    /// After retention, removes entries older than the epoch of the record just before the log start. That epoch's entry stays unchanged,
    /// because it is needed to detect divergence in a follower at the log start:
    /// 1. Only one follower has records of epoch 7 from offset 45 on.
    /// 2. The leader of epoch 8 writes different records there. They are committed and expire, so its log starts at 48.
    /// 3. The follower fetches from 48 with last epoch 7. The leader must respond that epoch 7 ended at 45; "48 or earlier" would let the
    ///    follower keep records that were never committed.
    /// </summary>
    internal void RaiseStart(Offset start)
    {
        EpochStart[] current = entries;
        int covering = Array.FindLastIndex(current, entry => entry.StartOffset < start);
        if (covering > 0)
        {
            Store(current[covering..]);
        }
    }

    /// <summary>Durably writes the initial list for a log that will start after records of the given epoch.</summary>
    internal static void Begin(LogFolder directory, EpochStart before) => new LeaderEpochs(directory, []).Store([before]);

    private void Store(EpochStart[] next)
    {
        byte[] payload = new byte[4 + (next.Length * EntrySize)];
        BinaryPrimitives.WriteInt32BigEndian(payload, next.Length);
        for (int index = 0; index < next.Length; index++)
        {
            Span<byte> bytes = payload.AsSpan(4 + (index * EntrySize));
            BinaryPrimitives.WriteInt32BigEndian(bytes, next[index].Epoch.Value);
            BinaryPrimitives.WriteInt64BigEndian(bytes[4..], next[index].StartOffset.Value);
        }

        FramedFile.Replace(directory, FileName, FileKind.LeaderEpochs, payload);
        Volatile.Write(ref entries, next);
    }
}
