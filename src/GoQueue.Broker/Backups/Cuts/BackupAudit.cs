using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The result of verifying backups of one location.</summary>
/// <param name="Newest">The newest of the backups whose manifest is readable.</param>
/// <param name="Damage">The problems of each backup, oldest first; an empty list means that the backup is intact.</param>
internal sealed record BackupAudit(StoredCut? Newest, IReadOnlyList<(CutName Cut, BackupProblem[] Problems)> Damage)
{
    /// <summary>The keys of the objects that the next backup must not reuse.</summary>
    public IEnumerable<string> DamagedParts =>
        Damage.SelectMany(static one => one.Problems).Where(static one => one.Kind == DamagedObject.Part).Select(static one => one.Key);

    public static BackupAudit Of(StoredCut cut, BackupDamage[] damage) => new(cut, [(cut.Name, BackupProblem.Of(damage, cut.Manifest))]);

    public static async Task<BackupAudit> RunAsync(
        BackupVerifier verifier,
        BackupStore store,
        CutName[] cuts,
        BackupProgress? progress,
        CancellationToken cancellationToken
    )
    {
        StoredCut? newest = null;
        List<(CutName Cut, BackupProblem[] Problems)> results = [];
        foreach (CutName cut in cuts)
        {
            (byte[]? bytes, string problem) = await store.InspectAsync(
                cut.Key,
                CutManifest.MaxBytes,
                content => Crc32C.Compute(content) == cut.Checksum,
                cancellationToken
            );
            if (bytes is null)
            {
                results.Add((cut, [new BackupProblem(DamagedObject.Manifest, cut.Key, $"all topics: {problem}")]));
                continue;
            }

            StoredCut stored = newest = new StoredCut(store, cut, CutManifest.Read(bytes).OrThrow());
            BackupDamage[] damage = await verifier.VerifyAsync(stored, stored.Manifest.Partitions, progress);
            results.Add((cut, BackupProblem.Of(damage, stored.Manifest)));
        }

        // A backup that was deleted meanwhile is not damaged.
        HashSet<CutName> listed = [.. await store.ListCutsAsync(cancellationToken)];
        return new BackupAudit(newest, results.FindAll(result => listed.Contains(result.Cut)));
    }

    /// <summary>Returns one line for each problem, with the backups that have it.</summary>
    public string[] Describe() =>
        [
            .. Damage
                .SelectMany(static result => result.Problems.Select(problem => (problem.Text, result.Cut.Id)))
                .GroupBy(static one => one.Text, static one => one.Id, StringComparer.Ordinal)
                .Select(static ids =>
                    ids.Count() == 1
                        ? $"backup {ids.First()}: {ids.Key}"
                        : $"{ids.Count()} backups from {ids.First()} to {ids.Last()}: {ids.Key}"
                ),
        ];
}
