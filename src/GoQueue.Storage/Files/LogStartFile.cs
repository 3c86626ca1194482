using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Files;

/// <summary>
/// Stores this replica's promised start and the last log start offset reported by a leader (ADR 0017). Both only increase, unless an
/// unclean election truncates below the promised start. If the file is missing or corrupt, the first retained offset applies.
/// </summary>
/// <param name="Promised">The lowest log start offset that this replica will report as leader. Non-negative.</param>
/// <param name="Reported">A lower bound on the partition's log start offset, as reported by a leader. Non-negative.</param>
internal readonly record struct LogStartFile(Offset Promised, Offset Reported)
{
    public const string FileName = "log-start";

    private const int PayloadBytes = 2 * sizeof(long);

    public static LogStartFile Load(LogFolder directory) =>
        FramedFile.TryRead(directory, FileName, FileKind.LogStart) is { Length: PayloadBytes } payload
            ? new LogStartFile(Read(payload), Read(payload.AsSpan(sizeof(long))))
            : default;

    /// <exception cref="DiskFullException">The disk is full. The previous value remains.</exception>
    public void Store(LogFolder directory)
    {
        Span<byte> payload = stackalloc byte[PayloadBytes];
        BinaryPrimitives.WriteInt64BigEndian(payload, Promised.Value);
        BinaryPrimitives.WriteInt64BigEndian(payload[sizeof(long)..], Reported.Value);
        FramedFile.Replace(directory, FileName, FileKind.LogStart, payload);
    }

    /// <summary>
    /// Deletes the file after an unclean election has truncated below the promised start. The caller syncs the directory.
    /// </summary>
    public static void Forget(LogFolder directory) => directory.Delete(FileName);

    private static Offset Read(ReadOnlySpan<byte> bytes) => Offset.Max(Offset.Zero, new Offset(BinaryPrimitives.ReadInt64BigEndian(bytes)));
}
