using System.Buffers;
using GoQueue.Core.Fields;

namespace GoQueue.Metadata.Backups;

/// <summary>The cluster's identity in object stores, and the progress of its restore.</summary>
/// <param name="Owner">Random and permanent. The cluster id cannot serve, because a replacement cluster often has the same id.</param>
public sealed record BackupState(Guid Owner)
{
    private const byte Section = 120;
    private const int MaxKeyLength = 512;

    /// <summary>The object key of the cut that this cluster is or was restored from; empty if there is none.</summary>
    public string RestoredCut { get; init; } = string.Empty;

    public bool IsRestoring { get; init; }

    /// <summary>Whether this cluster issued producer ids before its restore. The restored logs may contain the same ids.</summary>
    public bool HadProducers { get; init; }

    /// <summary>Returns the state after an import. The first owner wins.</summary>
    internal static BackupState? Merge(MetadataImage image, BackupState? imported) =>
        imported is not { RestoredCut.Length: > 0 }
            ? image.Backup ?? imported
            : imported with
            {
                Owner = image.Backup?.Owner ?? imported.Owner,
                HadProducers =
                    image.Backup is { } known && known.RestoredCut == imported.RestoredCut
                        ? known.HadProducers
                        : image.NextProducerId.Value > 0,
            };

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteByte(Section);
        to.WriteGuid(Owner);
        to.WriteName(RestoredCut);
        to.WriteBoolean(IsRestoring);
        to.WriteBoolean(HadProducers);
    }

    /// <summary>Reads the optional snapshot section.</summary>
    internal static BackupState? Read(ref FieldReader from)
    {
        FieldReader ahead = from;
        if (ahead.ReadByte() != Section)
        {
            return null;
        }

        from.ReadByte();
        return new BackupState(from.ReadGuid())
        {
            RestoredCut = from.ReadName(MaxKeyLength),
            IsRestoring = from.ReadBoolean(),
            HadProducers = from.ReadBoolean(),
        };
    }
}
