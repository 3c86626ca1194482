using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.Jobs;

/// <summary>
/// Builds the keys of the job history (docs/internals/formats/pending-files.md). The first number has a kind and a subject. The second is
/// an offset or a negated stamp, and decides when the entry expires.
/// </summary>
public static class JobKeys
{
    /// <summary>The generation and the list of the delayed messages that were cancelled for the whole topic.</summary>
    public const long AllGroups = 0;

    private const int KindShift = 60;
    private const long SubjectMask = (1L << KindShift) - 1;
    private const int StampShift = 16;
    private const long LatestTime = 1L << 46;
    private const int IdKind = 0;
    private const int HorizonKind = 7;

    /// <summary>The messages with one id sort newest first.</summary>
    public static PendingKey Id(IdHash id, Offset offset) => Of(IdKind, id.Low, long.MaxValue - offset.Value);

    public static PendingKey DelayedId(IdHash id, UnixMillis dueAt, Offset offset) =>
        Of(1, id.Low, -(StampOf(dueAt) | (ushort)offset.Value));

    /// <summary>The first key at or after an offset is that of the range which contains the offset.</summary>
    public static PendingKey Outcome(long generation, Offset last) => Of(2, generation, last.Value);

    /// <param name="list">The id of the group's first generation.</param>
    public static PendingKey Listed(long list, JobEndKind kind, long stamp) => Of(3, (list << 3) | (long)kind, -stamp);

    public static PendingKey CancelledDelay(Offset id, long stamp) => Of(4, id.Value, -stamp);

    public static PendingKey Abort(ProducerId producer, Offset marker) => Of(5, producer.Value, marker.Value);

    /// <summary>Indexes each copy of a replacing run by its token, and a replaced delayed message by its token and by its id.</summary>
    public static PendingKey Run(long tokenOrId, Offset offset) => Of(6, tokenOrId, offset.Value);

    /// <summary>The id under which the runs of a schedule are indexed. Its prefix is not UTF-8.</summary>
    public static IdHash IdOfSchedule(ReadOnlySpan<byte> name) => IdHash.Of([0xFE, .. name]);

    /// <summary>A stamp is a time with room for a counter.</summary>
    public static long StampOf(UnixMillis time) => Math.Clamp(time.Value, 1, LatestTime) << StampShift;

    /// <summary>The last key of a file. It expires after all others, and the file is then deleted.</summary>
    internal static PendingKey Horizon(long latestTime, long highestOffset) => Of(HorizonKind, latestTime, highestOffset);

    /// <summary>Returns None for a key that expires by offset.</summary>
    internal static UnixMillis TimeOf(PendingKey key) => key.Second < 0 ? new UnixMillis(-key.Second >> StampShift) : UnixMillis.None;

    /// <summary>Returns a negative number for a key that expires by time.</summary>
    internal static long OffsetOf(PendingKey key) => key.First >> KindShift == IdKind ? long.MaxValue - key.Second : key.Second;

    /// <param name="limit">The earliest time and the lowest offset that are kept.</param>
    internal static bool IsGone(PendingKey key, PendingKey limit) =>
        key.Second < 0
            ? TimeOf(key).Value < limit.First
            : OffsetOf(key) < limit.Second && (key.First >> KindShift != HorizonKind || (key.First & SubjectMask) < limit.First);

    private static PendingKey Of(long kind, long subject, long second) => new((kind << KindShift) | (subject & SubjectMask), second);
}
