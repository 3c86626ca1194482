using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>What a restore found when it read the objects of its backup, before it changed anything.</summary>
/// <param name="Damage">Describes the damaged objects and the outdated partitions.</param>
/// <param name="Lost">The topics that the restore of a cluster cannot build.</param>
/// <param name="Intact">What the restore of a topic can use of each partition.</param>
internal sealed record RestoreCheck(string[] Damage, IReadOnlySet<TopicId> Lost, IntactCopy[] Intact, string[] Warnings)
{
    /// <summary>Fails if the selected topics are damaged or outdated, unless the request allows a partial restore.</summary>
    /// <param name="defers">Whether to skip the objects that the restore verifies when it downloads them.</param>
    public static async Task<RestoreCheck> RunAsync(
        BackupServices services,
        StoredCut cut,
        BackupJobRequest request,
        Func<TopicId, bool> selects,
        bool defers,
        CancellationToken cancellationToken
    )
    {
        // A cluster can be restored despite a damaged range that stays in place. A restore that copies ranges must know which to skip.
        bool isTopic = request.Topic.Length > 0;
        bool keepsRanges = !isTopic && cut.Store.IsTieringStore;
        bool mayBeQuick = request.IsQuick && (keepsRanges || !request.AllowsPartial);
        string? reported = mayBeQuick ? await FindReportedDamageAsync(cut.Store, cancellationToken) : null;
        BackupVerifier verifier = new(services, cut.Store, cancellationToken) { IsQuick = mayBeQuick && reported is null };
        PartitionCopy[] copies = Array.FindAll(cut.Manifest.Partitions, copy => selects(copy.Partition.Topic));
        bool seemsIntact =
            defers && cut.Manifest.Outdated is [] && (!keepsRanges || await verifier.VerifyRangesAsync(cut, copies, null) is []);
        BackupDamage[] damage = seemsIntact ? [] : await verifier.VerifyAsync(cut, copies);
        string[] problems = [.. damage.Select(one => one.Describe(cut.Manifest)), .. cut.DescribeOutdated(selects)];
        if (problems.Length > 0 && !request.AllowsPartial)
        {
            IEnumerable<TopicId> affected = damage
                .Select(static one => one.Partition)
                .Concat(cut.Manifest.Outdated)
                .Select(static one => one.Topic);
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"backup {cut.Name.Id} cannot restore these topics in full: {NamesOf(cut, affected.Where(selects))} "
                    + $"({string.Join("; ", BackupReport.Shorten(problems))}). Nothing was changed; choose another backup with --backup, "
                    + "or restore the rest with --allow-partial"
            )
            {
                FoundDamage = damage.Length > 0,
            };
        }

        string reason = reported is null ? "of --allow-partial" : $"backup {reported} is damaged";
        string[] warnings = !request.IsQuick || verifier.IsQuick ? [] : [$"all objects were read despite --quick, because {reason}"];
        if (isTopic)
        {
            IntactCopy[] intact = Array.ConvertAll(copies, copy => IntactCopy.Of(copy, damage, part => verifier.IsIntact(cut, part)));
            IEnumerable<string> losses = BackupReport.Shorten([.. intact.SelectMany(one => one.DescribeLosses(cut.Manifest))]);
            return new RestoreCheck([.. losses, .. BackupReport.Shorten(problems)], new HashSet<TopicId>(), intact, warnings);
        }

        HashSet<TopicId> lost = [.. damage.Where(one => one.Offsets is null || !keepsRanges).Select(static one => one.Partition.Topic)];
        if (lost.Count == 0)
        {
            return new RestoreCheck([.. BackupReport.Shorten(problems)], lost, [], warnings);
        }

        string hint = $"to get the intact messages of a damaged topic, restore it with --backup {cut.Name.Id} --topic NAME --allow-partial";
        string summary = $"these topics are not restored: {NamesOf(cut, lost)}";
        return new RestoreCheck([summary, .. BackupReport.Shorten(problems)], lost, [], [.. warnings, hint]);
    }

    /// <summary>
    /// Returns a listed backup that an owner of the store has reported as damaged, or null. Any backup counts, because backups share
    /// their ranges, and the last heartbeat can precede the last backup.
    /// </summary>
    private static async Task<string?> FindReportedDamageAsync(BackupStore store, CancellationToken cancellationToken)
    {
        HashSet<string> reported = new(StringComparer.Ordinal);
        foreach (Generation owner in await store.ListGenerationsAsync(cancellationToken))
        {
            Heartbeat? heartbeat = await new HeartbeatObjects(store, owner, cancellationToken).ReadAsync();
            reported.UnionWith(heartbeat?.Damaged ?? []);
        }

        CutName[] listed = await store.ListCutsAsync(cancellationToken);
        return Array.FindLast(listed, cut => reported.Contains(cut.Id))?.Id;
    }

    private static string NamesOf(StoredCut cut, IEnumerable<TopicId> ids) =>
        string.Join(
            ", ",
            cut.Manifest.Image.Topics.IntersectBy(ids, static (TopicImage topic) => topic.Id).Select(static topic => topic.Name)
        );
}
