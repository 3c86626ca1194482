using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Finds what would make a promotion fail, before it changes either cluster. Throws <see cref="BackupException"/>.</summary>
internal sealed class PromotionChecks(BackupServices services, CancellationToken cancellationToken)
{
    /// <summary>Describes the options of the primary that this node lacks, or returns null.</summary>
    public static string? DescribeMissingOptions(BackupServices services, StoredCut cut) =>
        cut.Manifest.Details?.Options.Except(services.SharedOptions, StringComparer.Ordinal).ToArray() is [_, ..] missing
            ? $"clients of the primary rely on options that node {services.Options.Node} lacks: {string.Join(", ", missing)}"
            : null;

    public static BackupException Failed(string problem) =>
        new(ErrorCode.PreconditionFailed, $"the standby cannot be promoted, and nothing was changed: {problem}");

    public async Task CheckWritableAsync(BackupStore store)
    {
        string key = $"checks/{services.Environment.NewId():N}";
        try
        {
            await store.PutAsync(key, "\n"u8.ToArray(), cancellationToken);
        }
        catch (BackupException failure)
        {
            throw Failed($"it cannot write to {store.Url}: {failure.Message}");
        }

        await store.Objects.DeleteAsync(key, cancellationToken); // a store may forbid it
    }

    /// <summary>First brings the replicas up to date, as the promotion would, so that little remains to be estimated.</summary>
    /// <param name="newest">The backup that the standby stages by itself, or null.</param>
    public async Task CheckSpaceAsync(LogStager stager, StoredCut cut, StoredCut? newest)
    {
        try
        {
            await stager.StageAsync(newest ?? cut, cancellationToken);
        }
        catch (BackupException failure) when (failure.Error.Code == ErrorCode.DiskFull)
        {
            throw Failed($"its replicas do not fit in the free disk space: {failure.Message}");
        }
        catch (BackupException)
        {
            return; // the promotion retries, and names damaged objects
        }

        await BackupSteps.RetryAsync(() => MeasureAsync(stager, cut), services.Time, cancellationToken);
    }

    /// <summary>A retry leaves out a node that has just failed.</summary>
    private async Task<bool> MeasureAsync(LogStager stager, StoredCut cut)
    {
        Dictionary<TopicId, RestorePlan> plans = stager.Place(cut, services.Metadata.Image);
        await RestoreSpace.CheckAsync(
            services,
            from copy in cut.Manifest.Partitions
            select (plans[copy.Partition.Topic].Partitions[copy.Partition.Partition.Value].InSync, stager.RemainingBytesOf(copy)),
            cancellationToken
        );
        return true;
    }
}
