using GoQueue.Broker;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.History.Events;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Hosts;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Clients;

/// <summary>Repeats a backup job until it succeeds. After a restore or a promotion, it reads all partitions.</summary>
internal sealed class RestoreClient(ClientWorld world, int number, BackupJobRequest request, FaultyObjectStore store)
    : SimulatedClient(world, number, "restore")
{
    private string lastFailure = "nothing";

    public BackupReport Report { get; private set; } = new();

    /// <summary>The time of the restored backup in simulated ticks.</summary>
    public long BackupTicks =>
        World.Loop.Now - (Process.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(Report.Time.Value)).Ticks;

    public int Messages { get; private set; }

    /// <summary>If set, the reads count as the final reads of this cluster.</summary>
    public ClientWorld? Original { get; init; }

    /// <summary>Describes each restored partition and message.</summary>
    public List<string> Contents { get; } = [];

    public override string ToString() =>
        $"the {request.Kind} job finishes and its partitions are readable; the last failure was {lastFailure}";

    protected override async Task WorkAsync()
    {
        while (!Report.IsFinished)
        {
            Report = await RetryAsync(RestoreAsync);
        }

        if (request.Kind is not (BackupJobKind.Restore or BackupJobKind.Promote))
        {
            return;
        }

        MetadataImage image = await RetryAsync(static api => api.Backups.ReadMetadataAsync(CancellationToken.None));
        foreach (TopicImage topic in image.Topics)
        {
            foreach (PartitionImage partition in topic.Partitions)
            {
                Contents.Add($"{topic.Name} {partition.Index} {partition.Keys} {topic.Settings}");
                await ReadAsync(new TopicPartition(topic.Id, partition.Index));
            }
        }

        foreach (TopicPartition partition in Original?.Partitions.Where(one => !image.TryGetPartition(one, out _)) ?? [])
        {
            if (Original!.Topics.Exists(topic => topic.Id == partition.Topic && Original.Ledger.IsSurelyThere(topic.Name)))
            {
                Original.History.FinalRead(partition, Offset.Zero, Offset.Zero, []);
            }
        }
    }

    /// <summary>
    /// The scenario's short deletion delay lets the new cluster delete the restored backup while the client waits for a lost response. The
    /// retry then selects a newer backup, which the cluster must reject.
    /// </summary>
    private async ValueTask<Result<BackupReport>> RestoreAsync(BrokerApi api)
    {
        Result<BackupReport> result = await api.BackupJobs.RunAsync(request with { Job = Report.Job }, CancellationToken.None);
        return
            request.Kind == BackupJobKind.Restore
            && result.Error.Code == ErrorCode.PreconditionFailed
            && World.NewestImage().Backup is { IsRestoring: false } state
            && CutName.FromKey(state.RestoredCut) is { } cut
            && !store.Keys().Contains(cut.Key, StringComparer.Ordinal)
            ? new BackupReport
            {
                IsFinished = true,
                Backup = cut.Id,
                Time = cut.Time,
            }
            : result;
    }

    private async Task ReadAsync(TopicPartition partition)
    {
        Offset end = (await RetryAsync(api => api.Routes.OffsetsAsync(partition, CancellationToken.None))).HighWatermark;
        List<HistoryRecord> records = [];
        for (Offset next = Offset.Zero; next < end; )
        {
            FetchRequest fetch = new(partition, next, 1 << 20, TimeSpan.FromMilliseconds(100));
            using FetchResult fetched = await RetryAsync<FetchResult>(async api =>
            {
                FetchResult result = await api.Routes.FetchAsync(fetch, CancellationToken.None);
                return result.IsOk ? result : result.Error;
            });
            records.AddRange(ClientHistory.Records(next, fetched, isCompacted: false));
            next = fetched.NextOffset;
        }

        Messages += records.Count;
        Contents.AddRange(records.Select(record => $"{partition} {record} {record.Digest}"));
        if (Original?.Partitions.Contains(partition) is true)
        {
            Original.History.FinalRead(partition, Offset.Zero, end, records);
        }
    }

    private async Task<T> RetryAsync<T>(Func<BrokerApi, ValueTask<Result<T>>> call)
    {
        while (true)
        {
            ClientAnswer<Result<T>> response = await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => call(((ClusterBroker)node).Broker!.Api),
                TimeSpan.FromSeconds(6)
            );
            if (response is { IsKnown: true, Value.IsOk: true })
            {
                return response.Value.Value;
            }

            lastFailure = response.IsKnown ? response.Value.Error.ToString() : "a lost response";
            await PauseAsync(100);
        }
    }
}
