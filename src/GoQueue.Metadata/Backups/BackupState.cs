using System.Buffers;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;

namespace GoQueue.Metadata.Backups;

/// <summary>The cluster's identity in object stores, and the progress of its restore.</summary>
/// <param name="Owner">Random. The cluster id cannot serve, because a replacement cluster often has the same id.</param>
public sealed record BackupState(Guid Owner)
{
    private const byte Section = 120;
    private const byte ClaimSection = 130;
    private const byte JobSection = 140;
    private const int MaxKeyLength = 512;

    /// <summary>The object key of the cut that this cluster is or was restored from; empty if there is none.</summary>
    public string RestoredCut { get; init; } = string.Empty;

    public bool IsRestoring { get; init; }

    /// <summary>Whether this cluster issued producer ids before its restore. The restored logs may contain the same ids.</summary>
    public bool HadProducers { get; init; }

    /// <summary>
    /// Whether the cluster has written to its tiering store, so that an empty store indicates a wrong URL. Needs level 3.
    /// </summary>
    public bool HasClaimed { get; init; }

    /// <summary>Whether continuous backups contain all topics unless they are configured otherwise. Needs level 3.</summary>
    public bool CoversAllTopics { get; init; }

    /// <summary>The owner whose store this cluster inherits if that owner has stopped; empty once that is decided. Needs level 3.</summary>
    public Guid Predecessor { get; init; }

    /// <summary>Added to the ids and versions of redrive jobs, because a restore restarts the metadata version. Needs level 4.</summary>
    public long JobIdBase { get; init; }

    /// <summary>Returns the value of <see cref="HadProducers"/> for the restore of a cut, before and after the restore has begun.</summary>
    public static bool HadProducersBefore(MetadataImage image, string cut) =>
        image.Backup is { } known && known.RestoredCut == cut ? known.HadProducers : image.NextProducerId.Value > 0;

    /// <summary>Returns the state after an import. The first owner wins, and only an entry with that owner updates the claim.</summary>
    internal static BackupState? Merge(MetadataImage image, BackupState? imported) =>
        imported is not { RestoredCut.Length: > 0 }
            ? image.Backup is { } own && own.Owner == imported?.Owner
                ? own with
                {
                    HasClaimed = own.HasClaimed || imported.HasClaimed,
                    Predecessor = Guid.Empty,
                }
                : image.Backup ?? imported
            : imported with
            {
                Owner = image.Backup?.Owner ?? imported.Owner,
                HasClaimed = image.Backup is { HasClaimed: true },
                HadProducers = HadProducersBefore(image, imported.RestoredCut),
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

    internal void WriteClaim(IBufferWriter<byte> to, byte level)
    {
        if (level >= FeatureLevel.StoreClaims && (HasClaimed || CoversAllTopics || Predecessor != Guid.Empty))
        {
            to.WriteByte(ClaimSection);
            to.WriteBoolean(HasClaimed);
            to.WriteBoolean(CoversAllTopics);
            to.WriteGuid(Predecessor);
        }
    }

    /// <summary>Reads the optional snapshot section of level 3.</summary>
    internal BackupState ReadClaim(ref FieldReader from, byte level)
    {
        FieldReader ahead = from;
        if (level < FeatureLevel.StoreClaims || ahead.ReadByte() != ClaimSection)
        {
            return this;
        }

        from.ReadByte();
        return this with { HasClaimed = from.ReadBoolean(), CoversAllTopics = from.ReadBoolean(), Predecessor = from.ReadGuid() };
    }

    internal void WriteJobIds(IBufferWriter<byte> to, byte level)
    {
        if (level >= FeatureLevel.JobIdBase && JobIdBase > 0)
        {
            to.WriteByte(JobSection);
            to.WriteInt64(JobIdBase);
        }
    }

    /// <summary>Reads the optional snapshot section of level 4.</summary>
    internal BackupState ReadJobIds(ref FieldReader from, byte level)
    {
        FieldReader ahead = from;
        if (
            level < FeatureLevel.JobIdBase
            || ahead.ReadByte() != JobSection
            || ahead.ReadInt64() is not (> 0 and < long.MaxValue / 2 and long first)
        )
        {
            return this;
        }

        from = ahead;
        return this with { JobIdBase = first };
    }
}
