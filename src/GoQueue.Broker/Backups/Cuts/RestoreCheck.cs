using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>What a restore found when it read the objects of its backup, before it changed anything.</summary>
/// <param name="Damage">Describes the damaged objects and the outdated partitions.</param>
/// <param name="Lost">The topics that cannot be built.</param>
internal sealed record RestoreCheck(string[] Damage, IReadOnlySet<TopicId> Lost)
{
    /// <summary>Fails if the selected topics are damaged or outdated, unless the request allows a partial restore.</summary>
    /// <param name="keepsRanges">
    /// Whether the tiered ranges stay where they are. A topic can then be restored despite a damaged range.
    /// </param>
    public static async Task<RestoreCheck> RunAsync(
        BackupVerifier verifier,
        StoredCut cut,
        BackupJobRequest request,
        Func<TopicId, bool> selects,
        bool keepsRanges
    )
    {
        PartitionCopy[] copies = Array.FindAll(cut.Manifest.Partitions, copy => selects(copy.Partition.Topic));
        BackupDamage[] damage = await verifier.VerifyAsync(cut, copies);
        string[] problems = [.. damage.Select(one => one.Describe(cut.Manifest)), .. cut.DescribeOutdated(selects)];
        HashSet<TopicId> lost = [.. damage.Where(one => one.Offsets is null || !keepsRanges).Select(static one => one.Partition.Topic)];
        if (problems.Length > 0 && !request.AllowsPartial)
        {
            IEnumerable<TopicId> affected = damage
                .Select(static one => one.Partition)
                .Concat(cut.Manifest.Outdated)
                .Select(static one => one.Topic);
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"backup {cut.Name.Id} cannot restore these topics in full: {NamesOf(cut, affected.Where(selects))} "
                    + $"({string.Join("; ", BackupReport.Shorten(problems))}). Nothing was changed; choose another backup with --backup"
                    + (request.Topic.Length > 0 && lost.Count > 0 ? string.Empty : ", or restore the rest with --allow-partial")
            );
        }

        string[] summary = lost.Count > 0 ? [$"these topics are not restored: {NamesOf(cut, lost)}"] : [];
        return new RestoreCheck([.. summary, .. BackupReport.Shorten(problems)], lost);
    }

    private static string NamesOf(StoredCut cut, IEnumerable<TopicId> ids) =>
        string.Join(
            ", ",
            cut.Manifest.Image.Topics.IntersectBy(ids, static (TopicImage topic) => topic.Id).Select(static topic => topic.Name)
        );
}
