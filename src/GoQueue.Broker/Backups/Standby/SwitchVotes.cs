using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>
/// Lets at most one cluster continue from a final backup: the frozen primary, or one standby. Each writes its vote to the primary's store
/// and then lists the votes, so at least one of two rivals sees the other. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class SwitchVotes(BackupStore store, Generation primary, CancellationToken cancellationToken)
{
    private static readonly byte[] Content = "\n"u8.ToArray();

    private string Promotions => $"switches/{primary}/promote-";

    private string Resumptions => $"switches/{primary}/resume-";

    /// <summary>Invalidates the final backups up to a revision of the primary's role. Returns false if a standby has voted.</summary>
    public async Task<bool> TryResumeAsync(long revision)
    {
        // The first listing keeps a late attempt from invalidating the backup of a promotion that must still resume.
        if (await HasPromotionAsync())
        {
            return false;
        }

        await store.PutAsync(ResumptionOf(revision), Content, cancellationToken);
        return !await HasPromotionAsync();
    }

    public async Task<bool> HasPromotionAsync() => await store.ListAsync(Promotions, cancellationToken) is [_, ..];

    public Task PromoteAsync(Guid standby) => store.PutAsync(PromotionOf(standby), Content, cancellationToken);

    public Task WithdrawAsync(Guid standby) => store.DeleteAsync([PromotionOf(standby)], cancellationToken);

    /// <summary>Returns why a standby may not continue from the final backup of a revision, or null.</summary>
    public async Task<string?> FindRivalAsync(Guid standby, long revision)
    {
        List<StoredObject> resumptions = await store.ListAsync(Resumptions, cancellationToken);
        List<StoredObject> promotions = await store.ListAsync(Promotions, cancellationToken);
        return resumptions.Exists(vote => string.CompareOrdinal(vote.Key, ResumptionOf(revision)) >= 0)
                ? "the freeze of the primary has been undone"
            : promotions.Exists(vote => vote.Key != PromotionOf(standby)) ? "another standby is being promoted"
            : null;
    }

    private string PromotionOf(Guid standby) => $"{Promotions}{standby:N}";

    private string ResumptionOf(long revision) => FormattableString.Invariant($"{Resumptions}{revision:D12}");
}
