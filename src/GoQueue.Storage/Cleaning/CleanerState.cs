using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Cleaning;

/// <summary>A compaction finished at <paramref name="At"/> with everything below <paramref name="UpTo"/> compacted.</summary>
internal readonly record struct CleaningPass(Offset UpTo, UnixMillis At);

/// <summary>
/// The persistent state of compaction. Batches below <paramref name="GapsBelow"/> may have offset gaps; this value is durable before the
/// first segment swap. <paramref name="Passes"/> records the end offset and time of each completed pass. A tombstone's retention starts
/// with the first pass that covered it, because only a completed pass has removed all older values of its key.
/// </summary>
internal sealed record CleanerState(Offset GapsBelow, bool HasTombstones, IReadOnlyList<CleaningPass> Passes)
{
    public const string FileName = "cleaner";

    private const int MaxPasses = 64;
    private const int FixedSize = 9;
    private const int EntrySize = 16;
    private const int TombstonesFlag = 1;
    private const int ReplayStartFlag = 2;

    public static readonly CleanerState Empty = new(Offset.Zero, HasTombstones: false, []);

    /// <inheritdoc cref="LogGaps.ReplayStart"/>
    public Offset ReplayStart { get; init; } = Offset.Zero;

    /// <summary>The offset below which the log has been compacted at least once.</summary>
    public Offset CleanedUpTo => Passes is [.., CleaningPass last] ? last.UpTo : Offset.Zero;

    public static CleanerState Load(LogFolder directory) =>
        FramedFile.TryRead(directory, FileName, FileKind.CleanerState) is byte[] payload ? Parse(payload) ?? Empty : Empty;

    /// <summary>
    /// Saves the state. Preserves the higher offsets that replication from a compacted leader has stored in the meantime.
    /// </summary>
    public void Store(LogFolder directory)
    {
        CleanerState stored = Load(directory);
        long replayStart = Offset.Max(ReplayStart, stored.ReplayStart).Value;
        byte[] payload = new byte[FixedSize + (Passes.Count * EntrySize) + (replayStart > 0 ? sizeof(long) : 0)];
        BinaryPrimitives.WriteInt64BigEndian(payload, Offset.Max(GapsBelow, stored.GapsBelow).Value);
        payload[8] = (byte)((HasTombstones ? TombstonesFlag : 0) | (replayStart > 0 ? ReplayStartFlag : 0));
        if (replayStart > 0)
        {
            BinaryPrimitives.WriteInt64BigEndian(payload.AsSpan(^sizeof(long)), replayStart);
        }

        for (int index = 0; index < Passes.Count; index++)
        {
            Span<byte> entry = payload.AsSpan(FixedSize + (index * EntrySize));
            BinaryPrimitives.WriteInt64BigEndian(entry, Passes[index].UpTo.Value);
            BinaryPrimitives.WriteInt64BigEndian(entry[8..], Passes[index].At.Value);
        }

        FramedFile.Replace(directory, FileName, FileKind.CleanerState, payload);
    }

    /// <summary>
    /// Returns the state after a completed pass. Passes whose tombstone retention has elapsed are merged into the newest of them.
    /// </summary>
    public CleanerState WithPass(Offset upTo, UnixMillis at, bool hasTombstones, long tombstoneMillis)
    {
        List<CleaningPass> passes = [.. Passes];
        if (upTo > CleanedUpTo)
        {
            passes.Add(new CleaningPass(upTo, at));
        }

        while (passes.Count > 1 && passes[1].At.Value <= at.Value - tombstoneMillis)
        {
            passes.RemoveAt(0);
        }

        while (passes.Count > MaxPasses)
        {
            passes.RemoveAt(1); // Its tombstones then count from the next pass, so they are removed later, never too early.
        }

        return this with
        {
            HasTombstones = hasTombstones,
            Passes = passes,
        };
    }

    /// <summary>Returns the state after a truncation, in which offsets from <paramref name="end"/> on count as not compacted.</summary>
    public CleanerState TruncateTo(Offset end) => this with { Passes = [.. Passes.Where(pass => pass.UpTo <= end)] };

    /// <summary>Returns the offset below which tombstones may be removed.</summary>
    public Offset TombstoneHorizon(UnixMillis now, long tombstoneMillis)
    {
        Offset below = Offset.Zero;
        foreach (CleaningPass pass in Passes)
        {
            below = pass.At.Value <= now.Value - tombstoneMillis ? pass.UpTo : below;
        }

        return below;
    }

    /// <summary>Parses the state. Returns null if it is malformed or its offsets do not increase.</summary>
    internal static CleanerState? Parse(ReadOnlySpan<byte> payload)
    {
        int flags = payload.Length < FixedSize ? int.MaxValue : payload[8];
        int trailer = (flags & ReplayStartFlag) == 0 ? 0 : sizeof(long);
        if (flags > (TombstonesFlag | ReplayStartFlag) || (payload.Length - FixedSize) % EntrySize != trailer)
        {
            return null;
        }

        Offset replayStart = new(trailer == 0 ? 0 : BinaryPrimitives.ReadInt64BigEndian(payload[^trailer..]));
        payload = payload[..^trailer];
        List<CleaningPass> passes = [];
        for (int at = FixedSize; at < payload.Length; at += EntrySize)
        {
            CleaningPass pass = new(
                new Offset(BinaryPrimitives.ReadInt64BigEndian(payload[at..])),
                new UnixMillis(BinaryPrimitives.ReadInt64BigEndian(payload[(at + 8)..]))
            );
            if (pass.UpTo.Value < 0 || (passes.Count > 0 && pass.UpTo <= passes[^1].UpTo))
            {
                return null;
            }

            passes.Add(pass);
        }

        Offset gapsBelow = new(BinaryPrimitives.ReadInt64BigEndian(payload));
        return gapsBelow.Value < 0 || (trailer > 0 && replayStart.Value <= 0)
            ? null
            : new CleanerState(gapsBelow, (flags & TombstonesFlag) != 0, passes) { ReplayStart = replayStart };
    }
}
