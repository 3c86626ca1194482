using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Confirms leadership before this node returns a final result that only the current leader can know (ADR 0013). Concurrent checks share
/// one linearizable metadata read, so even a burst of rejections keeps only one read in flight.
/// </summary>
/// <remarks>A check that arrives during a read waits for the next one, because a read confirms only checks that preceded it.</remarks>
internal sealed class LeadershipProofs(ReplicationOptions options, BrokerEnvironment environment, IMetadataLog metadata)
{
    private readonly Lock gate = new();
    private readonly CancellationTokenSource stopping = new();
    private List<LeadershipQuery> waiting = [];
    private Task reading = Task.CompletedTask;
    private bool isReading;
    private bool isStopped;

    /// <summary>False without a quorum, where leadership cannot move or cannot be confirmed.</summary>
    public bool AreNeeded => environment.Quorum is not null;

    /// <summary>
    /// Checks that this node led the partition in the epoch at some time after the call. The callback always runs, asynchronously unless
    /// the node has stopped, and gets false if leadership cannot be confirmed.
    /// </summary>
    public void Confirm(TopicPartition partition, LeaderEpoch epoch, Action<bool> answer)
    {
        lock (gate)
        {
            if (!isStopped)
            {
                waiting.Add(new LeadershipQuery(partition, epoch, answer));
                if (!isReading)
                {
                    isReading = true;
                    reading = ReadAsync();
                    environment.Tasks.Observe(reading, "confirming leadership");
                }

                return;
            }
        }

        answer(false);
    }

    /// <inheritdoc cref="Confirm"/>
    public Task<bool> ConfirmAsync(TopicPartition partition, LeaderEpoch epoch)
    {
        TaskCompletionSource<bool> response = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Confirm(partition, epoch, proved => response.TrySetResult(proved));
        return response.Task;
    }

    /// <summary>Returns the NotLeader error for unconfirmed leadership, which makes the client find the leader and retry.</summary>
    public static Error NotProved(TopicPartition partition, LeaderEpoch epoch) =>
        new(
            ErrorCode.NotLeader,
            $"the metadata quorum did not confirm that this node is still the leader of partition {partition.Partition} in epoch "
                + $"{epoch}; another node may be the leader"
        );

    public async Task StopAsync()
    {
        Task last;
        lock (gate)
        {
            isStopped = true;
            last = reading;
        }

        stopping.Cancel();
        await last;
        stopping.Dispose();
    }

    private async Task ReadAsync()
    {
        await Task.Yield(); // do not run inline on the partition loop
        while (Next() is { } queries)
        {
            bool isCurrent = await IsCurrentAsync();
            foreach (LeadershipQuery query in queries)
            {
                query.Callback(
                    isCurrent
                        && metadata.Image.TryGetPartition(query.Partition, out PartitionImage? image)
                        && image.LeaderEpoch == query.Epoch
                );
            }
        }
    }

    private List<LeadershipQuery>? Next()
    {
        lock (gate)
        {
            if (waiting.Count == 0)
            {
                isReading = false;
                return null;
            }

            List<LeadershipQuery> next = waiting;
            waiting = [];
            return next;
        }
    }

    /// <summary>Returns true once the image includes everything committed before the call.</summary>
    private async Task<bool> IsCurrentAsync()
    {
        try
        {
            Task<Result<long>> read = environment.Quorum!.ReadIndexAsync(stopping.Token).AsTask();
            return (await read.WithinAsync(options.ProofTimeout, environment.Time, stopping.Token)).IsOk;
        }
        catch (Exception unknown) when (unknown is TimeoutException or OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
        catch (Exception failure)
        {
            environment.Tasks.Report(failure, "confirming leadership");
            return false;
        }
    }

    private readonly record struct LeadershipQuery(TopicPartition Partition, LeaderEpoch Epoch, Action<bool> Callback);
}
