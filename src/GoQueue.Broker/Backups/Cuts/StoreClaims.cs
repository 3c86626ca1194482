using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Decides whether this cluster may write to a location. Claims have distinct keys, so the store needs no conditional writes. Thread-safe.
/// </summary>
internal sealed class StoreClaims(BrokerEnvironment environment, IMetadataLog metadata)
{
    /// <summary>A superseded cluster may upload for this long. It deletes only ranges that its newest backup does not need.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(1);

    private volatile Checked? cached;

    /// <summary>Returns this cluster's generation, and claims the location if it is unused.</summary>
    public async Task<Generation> RequireAsync(BackupStore store, CancellationToken cancellationToken)
    {
        Generation[] generations = await store.ListGenerationsAsync(cancellationToken);
        return generations.Length == 0
            ? await ClaimAsync(store, 0, cancellationToken)
            : Check(store, generations, await OwnerAsync(cancellationToken));
    }

    /// <summary>Fails if the location belongs to another cluster. Changes nothing.</summary>
    public async Task CheckAvailableAsync(BackupStore store, CancellationToken cancellationToken)
    {
        if (await store.ListGenerationsAsync(cancellationToken) is [_, ..] generations)
        {
            Check(store, generations, metadata.Image.Backup?.Owner);
        }
    }

    /// <summary>Starts a generation after the given one, which fences the previous owner. A fenced cluster cannot take over again.</summary>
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
        );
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
            ImportCommand command = new([BackupEntries.Encode(BackupEntries.Of(new BackupState(environment.NewId())))]);
            (await metadata.DecideAsync(command, cancellationToken)).OrThrow();
        }

        return metadata.Image.Backup!.Owner;
    }

    private async Task<Checked> RefreshAsync(CancellationToken cancellationToken)
    {
        long started = environment.Time.GetTimestamp();
        BackupStore store = new(environment.ObjectStore!, environment.Time) { IsTieringStore = true };
        Generation generation = await RequireAsync(store, cancellationToken);
        CutName[] cuts = await store.ListCutsAsync(generation, cancellationToken);
        return cached = new Checked(started, metadata.Image.Backup, generation, cuts.LastOrDefault());
    }

    private async Task<Generation> ClaimAsync(BackupStore store, int number, CancellationToken cancellationToken)
    {
        Generation claim = new(number, await OwnerAsync(cancellationToken));
        await store.PutAsync(Generation.Root + claim, Encoding.UTF8.GetBytes($"cluster {metadata.Image.ClusterId}\n"), cancellationToken);
        return await store.ListGenerationsAsync(cancellationToken) is [_, ..] generations
            ? Check(store, generations, claim.Owner)
            : throw store.Missing(Generation.Root + claim);
    }

    private static Generation Check(BackupStore store, Generation[] generations, Guid? owner)
    {
        string problem =
            Array.Exists(generations, one => one.Owner == owner)
                ? "was taken over by a restored cluster, so this cluster no longer writes to it"
            : store.IsTieringStore
                ? "belongs to another cluster; set tiering.url to an unused prefix, or replace that cluster with `goqueue cluster restore`"
            : "belongs to another cluster; use a new path";
        return generations[^1].Owner == owner
            ? generations[^1]
            : throw new BackupException(ErrorCode.PreconditionFailed, $"{store.Url} {problem}");
    }

    private sealed record Checked(long At, BackupState? State, Generation Generation, CutName? Newest);
}
