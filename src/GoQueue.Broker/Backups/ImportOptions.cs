using System.Buffers;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups;

/// <summary>Determines, together with the uploaded frames, the content of a restored log.</summary>
/// <param name="Groups">
/// Maps the groups of the backup to ids in this cluster: by name for an archive, by id for a cut. The cursors of other groups are dropped.
/// </param>
internal sealed record ImportOptions(int SegmentBytes, bool KeepsSchedules, IReadOnlyDictionary<string, GroupId> Groups)
{
    private const int SmallestGroup = 2 + 16;

    /// <summary>Set for a restore from an object store.</summary>
    public CutImport? Cut { get; init; }

    /// <summary>Whether an archive is restored under a prefix, which also renames its groups.</summary>
    public bool HasPrefix => Cut is null && !KeepsSchedules;

    /// <summary>Equal options give equal bytes.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(SegmentBytes);
        to.WriteBoolean(KeepsSchedules);
        to.WriteInt32(Groups.Count);
        foreach ((string name, GroupId id) in Groups.OrderBy(static group => group.Key, StringComparer.Ordinal))
        {
            to.WriteName(name);
            to.WriteGuid(id.Value);
        }

        Cut?.Write(to);
        return to.WrittenMemory;
    }

    public static ImportOptions? Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        Dictionary<string, GroupId> groups = new(StringComparer.Ordinal);
        ImportOptions options = new(from.ReadInt32(), from.ReadBoolean(), groups);
        for (int left = from.ReadCount(SmallestGroup, int.MaxValue); left > 0; left--)
        {
            groups[from.ReadName(short.MaxValue)] = new GroupId(from.ReadGuid());
        }

        options = from.IsAtEnd ? options : options with { Cut = CutImport.Read(ref from) };
        return from.IsAtEnd && options.SegmentBytes is >= 1 << 10 and <= 1 << 30 ? options : null;
    }
}
