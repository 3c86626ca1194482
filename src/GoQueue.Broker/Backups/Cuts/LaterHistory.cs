using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>What the restore of a cluster must respect of the time after its backup.</summary>
/// <param name="Denials">The ACLs to add, because an older backup must not give back access that has been denied since.</param>
internal sealed record LaterHistory(SkippedIds Ids, AccessRule[] Denials)
{
    /// <param name="self">The restoring cluster, whose own claim must not change the result of a resumed restore.</param>
    public static async Task<LaterHistory> ReadAsync(StoredCut restored, Guid? self, CancellationToken cancellationToken)
    {
        (MetadataImage image, int first) = (restored.Manifest.Image, restored.Name.Generation.Number);
        Generation[] generations = await restored.Store.ListGenerationsAsync(cancellationToken);
        MetadataImage newest = await ReadNewestAsync(restored, generations, cancellationToken);
        return new LaterHistory(
            new SkippedIds(image, newest, 1 + generations.Count(one => one.Number > first && one.Owner != self)),
            [.. DenialsOf(newest).Except(DenialsOf(image)), .. RestoredAccess.DenialsOfFormerSources(image)]
        );
    }

    private static async Task<MetadataImage> ReadNewestAsync(
        StoredCut restored,
        Generation[] generations,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<CutName> cuts = (await restored.Store.ListAsync(CutName.Root, restored.Name.Key, cancellationToken))
            .Select(static one => CutName.FromKey(one.Key))
            .OfType<CutName>();
        foreach (CutName later in cuts.Where(cut => cut.Generation.IsWinnerAmong(generations)).Reverse())
        {
            Result<CutManifest> newest = await BackupSteps.CatchAsync(() => restored.Store.ReadAsync(later, cancellationToken));
            if (newest.Error.Code is not (ErrorCode.CorruptLog or ErrorCode.ObjectNotFound))
            {
                return newest.OrThrow().Image;
            }
        }

        return restored.Manifest.Image;
    }

    private static IEnumerable<AccessRule> DenialsOf(MetadataImage image) =>
        image.Access.Rules.Where(static rule => rule.IsDenied).Select(static rule => rule with { Id = 0 });
}
