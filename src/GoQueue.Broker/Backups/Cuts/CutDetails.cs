using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The fields that a manifest has from format level 4.</summary>
/// <param name="End">The backup has nothing that happened after this time.</param>
/// <param name="Interval">The time between the cluster's continuous backups.</param>
/// <param name="IsFinal">Whether the cluster was frozen, so that the backup has every acknowledged write.</param>
internal sealed record CutDetails(UnixMillis End, TimeSpan Interval, bool IsFinal)
{
    /// <summary>See <see cref="BackupOptions.SharedOptions"/>. Needs format level 5, and is encoded by the manifest.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(End.Value);
        to.WriteInt32((int)Interval.TotalMilliseconds);
        to.WriteBoolean(IsFinal);
    }

    public static CutDetails Read(ref FieldReader from) =>
        new(new UnixMillis(from.ReadNumber()), TimeSpan.FromMilliseconds(from.ReadInt32()), from.ReadBoolean());
}
