using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Recovery;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Backups;

/// <summary>The ids and epochs that a restore skips, because clusters may have issued them after the backup.</summary>
/// <param name="Restored">The metadata of the restored backup.</param>
/// <param name="Newest">The metadata of the newest backup.</param>
/// <param name="Successors">The number of clusters that have continued from the backup, including the one that wrote it.</param>
public sealed record SkippedIds(MetadataImage Restored, MetadataImage Newest, int Successors)
{
    private const long RuleGap = 10_000;

    /// <summary>Added to leader epochs, group epochs and member numbers.</summary>
    public int EpochGap => checked(Successors * SurvivorMetadata.VersionGap);

    public ProducerId NextProducerId => new(After(static image => image.NextProducerId.Value, SurvivorMetadata.ProducerIdGap));

    /// <inheritdoc cref="BackupState.JobIdBase"/>
    public long JobIdBase => After(static image => image.JobVersionAt(image.Version), SurvivorMetadata.VersionGap);

    /// <summary>Schema ids stay consecutive after a backup of format level 2, as in the release that wrote it.</summary>
    private long SchemaIdGap => Newest.Level < FeatureLevel.IdGaps ? 0 : LostIds.SchemaIdGap;

    /// <summary>Returns the entry that skips schema and ACL ids. It follows the restored ACLs, so that those keep their ids.</summary>
    public MetadataImage ToEntry() =>
        BackupEntries.Blank with
        {
            Schemas = SchemaRegistry.Empty.With(
                SchemaRegistry.Empty.Compatibility,
                SchemaRegistry.Empty.Mode,
                int.CreateSaturating(After(static image => image.Schemas.NextId, SchemaIdGap))
            ),
            Access = AccessRegistry.Empty.SkipRuleIdsBelow(After(static image => image.Access.NextRule, RuleGap)),
        };

    private long After(Func<MetadataImage, long> next, long gap) => Math.Max(next(Restored) + (Successors * gap), next(Newest) + gap);
}
