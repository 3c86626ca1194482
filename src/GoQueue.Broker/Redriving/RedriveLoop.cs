using GoQueue.Broker.Controller;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Runs the redrives for which this node leads the dead-letter topic's first online partition. A job moves with that leadership. Two
/// workers can safely overlap, because the later one's transactions fence the earlier one's.
/// </summary>
internal sealed class RedriveLoop(
    BrokerEnvironment environment,
    IMetadataLog metadata,
    RedriveRequests requests,
    ITopicRequests topics,
    IPartitionRoutes partitions,
    IGroupRequests groups,
    ITransactionRequests transactions
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, Task> running = [];

    private TimeProvider Time => environment.Sessions ?? environment.Time;

    public async Task RunAsync(RedriveCallbacks callbacks, CancellationToken stopping)
    {
        bool isOpen = true;
        while (isOpen && !stopping.IsCancellationRequested)
        {
            try
            {
                isOpen = await PollAsync(callbacks, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                // Shutting down.
            }
            catch (Exception failure)
            {
                Log.RedrivesNotSeen(environment.Logger, failure);
                await new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously).CompletedAsync(
                    PollInterval,
                    Time,
                    stopping
                );
            }
        }

        await TaskWaiting.AllAsync(running.Values);
    }

    /// <summary>
    /// Starts this node's redrives, then waits for a metadata change or the poll interval. Returns false if the metadata log is closed.
    /// </summary>
    private async ValueTask<bool> PollAsync(RedriveCallbacks callbacks, CancellationToken stopping)
    {
        MetadataImage image = metadata.Image;
        foreach (
            Redrive redrive in image
                .Jobs.Values.Where(job => job.IsActive && !running.ContainsKey(job.Id))
                .Select(Redrive.Of)
                .OfType<Redrive>()
                .Where(static redrive => redrive.State == RedriveState.Running)
        )
        {
            await BeginAsync(image, redrive, callbacks, stopping);
        }

        foreach (long id in running.Where(static run => run.Value.IsCompleted).Select(static run => run.Key).ToArray())
        {
            running.Remove(id);
        }

        return await metadata.TryReachAsync(image.Version + 1, PollInterval, environment.EarlyTimers ?? Time, stopping);
    }

    private async ValueTask BeginAsync(MetadataImage image, Redrive redrive, RedriveCallbacks callbacks, CancellationToken stopping)
    {
        if (!image.TryGetTopic(new TopicId(redrive.TopicId), out TopicImage? deadLetters))
        {
            await requests.ChangeAsync(
                redrive.Id,
                seen =>
                    seen.State != RedriveState.Running
                        ? null
                        : seen with
                        {
                            State = RedriveState.Failed,
                            Error = $"topic {redrive.Topic} was deleted",
                        },
                stopping
            );
        }
        else if (partitions.LeadsHere(RedriveRun.AnchorOf(deadLetters)))
        {
            running[redrive.Id] = WorkAsync(redrive, deadLetters, callbacks, stopping);
        }
    }

    /// <summary>Runs one redrive. Never throws; a later iteration restarts it after a failure.</summary>
    private async Task WorkAsync(Redrive redrive, TopicImage deadLetters, RedriveCallbacks callbacks, CancellationToken stopping)
    {
        try
        {
            DeadLetterMover mover = new(environment, metadata, partitions, groups, transactions, redrive);
            await new RedriveRun(redrive, deadLetters, requests, topics, partitions, groups, mover, callbacks.Authorize, Time).RunAsync(
                stopping
            );
            if (
                (await requests.GetAsync(redrive.Id, stopping)).TryGet(out Redrive? now, out _)
                && now.State is RedriveState.Done or RedriveState.Failed or RedriveState.Cancelled
            )
            {
                callbacks.Ended(now);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Shutting down.
        }
        catch (Exception failure)
        {
            Log.RedriveInterrupted(environment.Logger, failure, redrive.Id);
            await new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously).CompletedAsync(PollInterval, Time, stopping);
        }
    }
}
