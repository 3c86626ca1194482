using System.Text;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Finds what would make a promotion fail, before it changes either cluster. Throws <see cref="BackupException"/>.</summary>
internal sealed class PromotionChecks(BackupServices services, CancellationToken cancellationToken)
{
    /// <summary>The files of a replica beside its data, and the most that it preallocates for its data.</summary>
    private const long ReplicaBytes = 128 << 10;
    private const long PreallocatedBytes = 2 << 20;

    /// <summary>Describes the options of the primary that this node lacks, or returns null.</summary>
    public static string? DescribeMissingOptions(BrokerEnvironment environment, IEnumerable<string>? needed) =>
        needed?.Except(environment.Backup?.SharedOptions?.Invoke() ?? [], StringComparer.Ordinal).ToArray() is [_, ..] missing
            ? $"the standby lacks options on which the primary's clients rely: {string.Join(", ", missing)}"
            : null;

    public static BackupException Failed(string problem) =>
        new(ErrorCode.PreconditionFailed, $"the standby cannot be promoted, and nothing was changed: {problem}");

    /// <summary>Asks every running node. Returns the first difference, or null.</summary>
    public async Task<string?> FindMissingOptionsAsync(StoredCut cut)
    {
        IReadOnlyList<string> needed = cut.Manifest.Details?.Options ?? [];
        StagingCall call = new(StagingStep.CompareOptions, default, Data: Encoding.UTF8.GetBytes(string.Join('\n', needed)));
        foreach (BrokerImage broker in services.Metadata.Image.Brokers.Where(one => needed.Count > 0 && !one.IsFenced))
        {
            Result<long> result = await services.Restores.Nodes.CallAsync(NodeList.Of(broker.Node), call, cancellationToken);
            if (result.Error.Code == ErrorCode.PreconditionFailed)
            {
                return result.Error.Detail;
            }
        }

        return DescribeMissingOptions(services.Environment, needed);
    }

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
    /// <param name="hasMargin">Whether to add what the import can write beside the data.</param>
    public async Task CheckSpaceAsync(LogStager stager, StoredCut cut, StoredCut? newest, bool hasMargin)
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

        await BackupSteps.RetryAsync(() => MeasureAsync(stager, cut, hasMargin), services.Time, cancellationToken);
    }

    /// <summary>A retry leaves out a node that has just failed.</summary>
    private async Task<bool> MeasureAsync(LogStager stager, StoredCut cut, bool hasMargin)
    {
        Dictionary<TopicId, RestorePlan> plans = stager.Place(cut, services.Metadata.Image);
        await RestoreSpace.CheckAsync(
            services,
            from copy in cut.Manifest.Partitions
            let bytes = stager.RemainingBytesOf(copy)
            let margin = hasMargin ? bytes + ReplicaBytes + Math.Min(RestoreSpace.BytesOf(copy), PreallocatedBytes) : 0
            select (plans[copy.Partition.Topic].Partitions[copy.Partition.Partition.Value].InSync, bytes + margin),
            cancellationToken
        );
        return true;
    }
}
