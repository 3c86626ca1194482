using GoQueue.Broker.Controller;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Decides whether this cluster may write to a location. Claims have distinct keys, so the store needs no conditional writes. Thread-safe.
/// </summary>
/// <param name="hasRanges">Whether a replica on this node lists tiered ranges.</param>
internal sealed class StoreClaims(
    BrokerEnvironment environment,
    IMetadataLog metadata,
    Func<bool> hasRanges,
    Func<TimeSpan> heartbeatPeriod
)
{
    /// <summary>A superseded cluster may upload for this long. It deletes only ranges that its newest backup does not need.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(1);

    /// <summary>How long the listing of a long history is reused. It can only name backups that have been deleted since.</summary>
    private static readonly TimeSpan HistoryTime = TimeSpan.FromHours(1);

    private volatile Checked? cached;
    private volatile Listing? history;
    private volatile BackupNeeds needs = BackupNeeds.None;

    /// <summary>A restored cluster continues the backups of its predecessors. A recovered cluster leaves them alone.</summary>
    public static bool OwnsEarlierGenerations(MetadataImage image) => image.Backup is { RestoredCut.Length: > 0 };

    /// <summary>Returns this cluster's generation, and claims the location if it is unused.</summary>
    public async Task<Generation> RequireAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Generation generation = await FindAsync(store, cancellationToken) ?? await ClaimAsync(store, 0, cancellationToken);
        if (store.IsTieringStore && metadata.Image is { Level: >= FeatureLevel.StoreClaims, Backup.HasClaimed: false })
        {
            await SettleAsync(hasClaimed: true, cancellationToken);
        }

        return generation;
    }

    /// <summary>Returns this cluster's generation, or null if the cluster may claim the location. Changes nothing.</summary>
    public async Task<Generation?> FindAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
        if (generations.Length > 0)
        {
            // Another node may just have created the identity and the claim.
            BackupSteps.ThrowIfFailed(metadata.Image.Backup is null ? await environment.CatchUpAsync(cancellationToken) : null);
            return Check(store, generations, metadata.Image.Backup?.Owner);
        }

        bool hasData =
            store.IsTieringStore
            && (
                hasRanges()
                || (metadata.Image.Backup is { HasClaimed: true } && metadata.Image.Topics.Any(static one => one.Settings.Tiered))
            );

        // The second listing rules out a claim that was written after the first.
        return !hasData ? null
            : await store.ListGenerationsAsync(cancellationToken) is [_, ..] later ? Check(store, later, metadata.Image.Backup?.Owner)
            : throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"{store.Url} lacks this cluster's tiered data, so the node does not use the store; correct tiering.url, mount the share, "
                    + "or copy the objects to this location. If the data is lost, run `goqueue backup create --take-over`"
            );
    }

    /// <summary>Returns this cluster's generation if a promoted standby has claimed the next one.</summary>
    public async Task<Generation?> FindSupersededAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
        int own = Array.FindLastIndex(generations, one => one.Owner == metadata.Image.Backup?.Owner);
        return own >= 0 && own < generations.Length - 1 && await store.IsRemoteAsync(generations[own + 1], cancellationToken)
            ? generations[own]
            : null;
    }

    /// <summary>
    /// Returns the newest generation if it belongs to this cluster or to this standby's primary, or if a predecessor wrote this one-off
    /// location.
    /// </summary>
    public async Task<Generation> RequireRightToDeleteAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
        if (generations.Length == 0)
        {
            throw new BackupException(ErrorCode.InvalidArgument, $"{store.Url} has no backups");
        }

        if (store.IsTieringStore && metadata.Image.Role.IsStandby && await store.IsRemoteAsync(generations[^1], cancellationToken))
        {
            return generations[^1];
        }

        Guid? owner = metadata.Image.Backup?.Owner;
        bool isInherited =
            !store.IsTieringStore
            && environment.ObjectStore is { } own
            && await new BackupStore(own, environment.Time).ListGenerationsAsync(cancellationToken) is [.., var newest] lineage
            && newest.Owner == owner
            && Array.Exists(lineage, one => one.Owner == generations[^1].Owner);
        return isInherited ? generations[^1] : Check(store, generations, owner);
    }

    /// <summary>Starts the next generation unless this cluster owns the location, even if another cluster is using it.</summary>
    public async Task SeizeAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Guid owner = await OwnerAsync(cancellationToken);
        Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
        if (generations is not [.., var newest] || newest.Owner != owner)
        {
            await ClaimAsync(store, generations.Length == 0 ? 0 : generations[^1].Number + 1, cancellationToken);
        }

        if (store.IsTieringStore)
        {
            await SettleAsync(hasClaimed: true, cancellationToken);
        }
    }

    /// <summary>Records that the cluster no longer waits to inherit a store. Needs format level 3.</summary>
    public Task SettleAsync(bool hasClaimed, CancellationToken cancellationToken) =>
        ImportAsync(new BackupState(metadata.Image.Backup!.Owner) { HasClaimed = hasClaimed }, cancellationToken);

    /// <summary>
    /// Starts a generation after the given one, which fences the previous owner. A fenced cluster cannot take over again.
    /// </summary>
    public async Task<Generation> TakeOverAsync(BackupStore store, int after, CancellationToken cancellationToken)
    {
        Guid owner = await OwnerAsync(cancellationToken);
        Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
        return Array.Exists(generations, one => one.Owner == owner) && Check(store, generations, owner) is var own && own.Number > after
            ? own
            : await ClaimAsync(store, Math.Max(after, generations.LastOrDefault().Number) + 1, cancellationToken);
    }

    /// <summary>Implements <see cref="TieredStorage.Ownership"/>.</summary>
    public async ValueTask<Result<TierOwnership>> OwnershipAsync(CancellationToken cancellationToken)
    {
        if (metadata.Image.Role.WriteRejection is { } inactive)
        {
            return inactive; // an upload could not be recorded, and a standby does not own its store
        }

        Checked? known = cached;
        if (
            (known is null || known.State != metadata.Image.Backup || environment.Time.GetElapsedTime(known.At) >= CacheTime)
            && !(await BackupSteps.CatchAsync(() => RefreshAsync(cancellationToken))).TryGet(out known, out Error error)
        )
        {
            return error;
        }

        bool hasBackups = environment.Backup?.Interval > TimeSpan.Zero;
        TierOwnership ownership = new(
            known.Generation.Number,
            MayDelete: known.State is { IsRestoring: false } && (!hasBackups || known.Newest is not null)
        )
        {
            Needs = token => BackupSteps.CatchAsync(() => ReadNeedsAsync(known, token)),
        };
        return hasBackups && known.Newest is { } cut
            ? ownership with
            {
                BackupAge = TimeSpan.FromMilliseconds(UnixMillis.From(environment.Time).Value - cut.Time.Value),
                BackupVersion = cut.Version,
            }
            : ownership;
    }

    public async Task<Guid> OwnerAsync(CancellationToken cancellationToken)
    {
        if (metadata.Image.Backup is null)
        {
            await ImportAsync(new BackupState(environment.NewId()) { CoversAllTopics = true }, cancellationToken);
        }

        return metadata.Image.Backup!.Owner;
    }

    private async Task ImportAsync(BackupState state, CancellationToken cancellationToken)
    {
        ImportCommand command = new([BackupEntries.Encode(BackupEntries.Of(state), metadata.Image.Level)]);
        (await metadata.DecideAsync(command, cancellationToken)).OrThrow();
    }

    /// <summary>Reads only the new manifests, unless a backup has been deleted.</summary>
    private async Task<BackupNeeds> ReadNeedsAsync(Checked known, CancellationToken cancellationToken)
    {
        BackupStore store = new(environment.ObjectStore!, environment.Time);
        Listing? listed =
            history is { Cuts: [.., { HasLongHistory: true } newest] } kept && newest.Generation == known.Generation ? kept : null;
        history = null; // after a failure, the next call lists again
        listed =
            listed is not null && environment.Time.GetElapsedTime(listed.At) < HistoryTime
                ? listed with
                {
                    Cuts = [.. listed.Cuts.Union(await store.ListCutsAsync(known.Generation, listed.Cuts[^1].Number, cancellationToken))],
                }
                : new Listing(await store.ListCutsAsync(cancellationToken), environment.Time.GetTimestamp());
        BackupNeeds found = needs is var last && last.Cuts.IsSubsetOf(listed.Cuts.Select(static cut => cut.Key)) ? last : BackupNeeds.None;
        foreach (CutName cut in listed.Cuts.Where(cut => !found.Cuts.Contains(cut.Key)))
        {
            found = found.With(cut.Key, (await store.ReadAsync(cut, cancellationToken)).TieredOffsets());
        }

        needs = found;
        history = listed;
        return found with
        {
            KeepsEarlierGenerations =
                !OwnsEarlierGenerations(metadata.Image) && Array.Exists(listed.Cuts, cut => cut.Generation != known.Generation),
        };
    }

    private async Task<Checked> RefreshAsync(CancellationToken cancellationToken)
    {
        long started = environment.Time.GetTimestamp();
        BackupStore store = new(environment.ObjectStore!, environment.Time) { IsTieringStore = true };
        Generation generation = await RequireAsync(store, cancellationToken);
        CutName[] cuts = await new RecentCuts(store, generation, cancellationToken).ListAsync(cached?.Newest);
        return cached = new Checked(started, metadata.Image.Backup, generation, cuts.LastOrDefault());
    }

    /// <summary>Starts a generation unconditionally.</summary>
    public async Task<Generation> ClaimAsync(BackupStore store, int number, CancellationToken cancellationToken)
    {
        Generation claim = new(number, await OwnerAsync(cancellationToken));
        Heartbeat first = new(UnixMillis.From(environment.Time), heartbeatPeriod(), default);
        await store.PutAsync(Generation.Root + claim, first.Encode(metadata.Image.ClusterId), cancellationToken);
        return await store.ListGenerationsAsync(cancellationToken) is [_, ..] generations
            ? Check(store, generations, claim.Owner)
            : throw store.Missing(Generation.Root + claim);
    }

    private Generation Check(BackupStore store, Generation[] generations, Guid? owner)
    {
        if (generations[^1].Owner == owner)
        {
            return generations[^1];
        }

        string problem =
            Array.Exists(generations, one => one.Owner == owner)
                ? "was taken over by another cluster, so this cluster no longer writes to it; "
                    + "unless that is its promoted standby, take it back by stopping that cluster and running `goqueue backup create --take-over`"
            : !store.IsTieringStore ? "belongs to another cluster; use a new path, or add --take-over if this cluster replaces that one"
            : generations[^1].Owner == metadata.Image.Backup?.Predecessor
                ? "belongs to the cluster that this one replaces; this cluster takes it over if that cluster stays silent"
            : "belongs to another cluster; set tiering.url to an unused prefix, replace that cluster with `goqueue backup restore`, "
                + "or stop it and run `goqueue backup create --take-over`";
        throw new BackupException(ErrorCode.PreconditionFailed, $"{store.Url} {problem}");
    }

    private sealed record Checked(long At, BackupState? State, Generation Generation, CutName? Newest);

    private sealed record Listing(CutName[] Cuts, long At);
}
