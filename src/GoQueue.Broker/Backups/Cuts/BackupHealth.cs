using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>What the controller knows about the continuous backups. Immutable. A time of 0 means that there is no such backup.</summary>
internal sealed record BackupHealth
{
    public static readonly BackupHealth Unknown = new();

    /// <summary>When this controller first tried a backup.</summary>
    public UnixMillis Since { get; init; }

    public bool IsLoaded { get; init; }

    /// <summary>Why the last backup failed; null after a success.</summary>
    public string? Failure { get; init; }

    /// <summary>Why old backups could not be deleted; null after a success.</summary>
    public string? CollectionFailure { get; init; }

    public UnixMillis CompleteAt { get; init; }

    /// <summary>The listed backups of this generation, oldest first. Until retention has run, it has only the recent ones.</summary>
    public CutName[] Listed { get; init; } = [];

    /// <summary>The time of the newest complete backup that is not known to be damaged.</summary>
    public UnixMillis IntactAt =>
        Array.FindLast(Listed, cut => !cut.IsIncomplete && !DamagedBackups.Contains(cut.Id, StringComparer.Ordinal))?.Time ?? default;

    public UnixMillis VerifiedAt { get; init; }

    /// <summary>The partitions that the newest backup could not copy.</summary>
    public string[] Outdated { get; init; } = [];

    /// <summary>The damage that the last verification found in the newest backup, and that no later backup has replaced.</summary>
    public BackupProblem[] Damage { get; init; } = [];

    /// <summary>The keys of the objects that the next backup must not reuse.</summary>
    public string[] DamagedParts { get; init; } = [];

    /// <summary>The ids of the listed backups that are known to be damaged.</summary>
    public string[] DamagedBackups { get; init; } = [];

    /// <summary>Adds what the previous controller left in the store, unless this controller has newer results.</summary>
    /// <param name="cuts">The backups of this generation, oldest first.</param>
    public BackupHealth With(CutName[] cuts, Heartbeat? heartbeat)
    {
        CutName? complete = Array.FindLast(cuts, static cut => !cut.IsIncomplete);
        string[] damaged = VerifiedAt.Value > 0 || DamagedBackups.Length > 0 ? [] : heartbeat?.Damaged ?? [];
        return this with
        {
            IsLoaded = true,
            Listed = [.. cuts.Union(Listed)],
            CompleteAt = new UnixMillis(Math.Max(CompleteAt.Value, complete?.Time.Value ?? 0)),
            VerifiedAt = new UnixMillis(Math.Max(VerifiedAt.Value, heartbeat?.Verified.Value ?? 0)),
            DamagedBackups = [.. DamagedBackups, .. damaged],
            Damage =
                cuts is [.., var newest] && damaged.Contains(newest.Id)
                    ?
                    [
                        new BackupProblem(
                            DamagedObject.Unknown,
                            string.Empty,
                            $"the damage that an earlier verification found in backup {newest.Id}"
                        ),
                    ]
                    : Damage,
        };
    }

    /// <summary>Adds a backup that has just been stored.</summary>
    /// <param name="replaced">The keys of the damaged objects that it does not reuse.</param>
    public BackupHealth With(StoredCut cut, string[] replaced)
    {
        BackupProblem[] inherited = Array.FindAll(Damage, problem => problem.IsInherited(replaced));
        return this with
        {
            Failure = null,
            Outdated = [.. BackupReport.Shorten([.. cut.DescribeOutdated(static _ => true)])],
            Listed = [.. Listed.Union([cut.Name])],
            CompleteAt = cut.Name.IsIncomplete ? CompleteAt : cut.Name.Time,
            Damage = inherited,
            DamagedBackups = inherited.Length > 0 ? [.. DamagedBackups.Union([cut.Name.Id], StringComparer.Ordinal)] : DamagedBackups,
            DamagedParts = [.. DamagedParts.Except(replaced, StringComparer.Ordinal)],
        };
    }

    /// <summary>Replaces what is known of the backups up to one, and keeps the later ones.</summary>
    /// <param name="listed">Of all generations, oldest first.</param>
    public BackupHealth WithListed(CutName[] listed, CutName newest)
    {
        CutName[] later = Array.FindAll(Listed, cut => cut.Generation == newest.Generation && cut.Number > newest.Number);
        return this with
        {
            Listed = [.. listed.Where(cut => cut.Generation == newest.Generation || Listed.Contains(cut)), .. later],
            DamagedBackups = [.. DamagedBackups.Intersect(listed.Concat(later).Select(static cut => cut.Id), StringComparer.Ordinal)],
        };
    }

    public BackupHealth With(BackupAudit audit)
    {
        CutName? intact = audit.Damage.LastOrDefault(static one => one.Problems.Length == 0 && !one.Cut.IsIncomplete).Cut;
        bool isCurrent = audit.Damage is [.., var newest] && newest.Cut.Time >= VerifiedAt;
        bool isRefuted = audit.Damage.Any(one => one.Problems.Length > 0 && one.Cut.Time == VerifiedAt);
        return this with
        {
            VerifiedAt = isRefuted || intact?.Time > VerifiedAt ? intact?.Time ?? default : VerifiedAt,
            Damage = isCurrent ? audit.Damage[^1].Problems : Damage,
            DamagedParts = [.. DamagedParts.Union(audit.DamagedParts, StringComparer.Ordinal)],
            DamagedBackups =
            [
                .. DamagedBackups.Except(audit.Damage.Select(static one => one.Cut.Id), StringComparer.Ordinal),
                .. audit.Damage.Where(static one => one.Problems.Length > 0).Select(static one => one.Cut.Id),
            ],
        };
    }
}
