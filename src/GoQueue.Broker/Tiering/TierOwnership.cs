using GoQueue.Core;

namespace GoQueue.Broker.Tiering;

/// <summary>This cluster's rights to the objects in the store.</summary>
/// <param name="Generation">The number of restores that led to this cluster.</param>
/// <param name="MayDelete">False if another cluster may need this cluster's objects.</param>
internal readonly record struct TierOwnership(int Generation, bool MayDelete)
{
    /// <summary>The age of the newest continuous backup. Ranges that were retained at that time are not deleted.</summary>
    public TimeSpan BackupAge { get; init; }

    /// <summary>The metadata version of that backup. Topics that were removed later keep their objects.</summary>
    public long BackupVersion { get; init; } = long.MaxValue;

    /// <summary>Lists the backups and reads what they need; null if the node takes no backups.</summary>
    public Func<CancellationToken, Task<Result<BackupNeeds>>>? Needs { get; init; }

    public async Task<Result<BackupNeeds>> ReadNeedsAsync(CancellationToken cancellationToken) =>
        Needs is null ? BackupNeeds.None : await Needs(cancellationToken);
}
