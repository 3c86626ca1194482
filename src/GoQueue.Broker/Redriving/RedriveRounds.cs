using GoQueue.Broker.Controller;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Redriving;

/// <summary>
/// Works on the redrives whose letters are led here: on each one node, and on the next one when that dies or hands over. Two that both believe so do no harm, as the transactions of the
/// later one fence those of the other.
/// </summary>
internal sealed class RedriveRounds(BrokerEnvironment environment, IMetadataLog metadata, RedriveRequests requests, ITopicRequests topics, IPartitionRoutes partitions, IGroupRequests groups, ITransactionRequests transactions)
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, Task> running = [];

    private TimeProvider Time => environment.Sessions ?? environment.Time;

    /// <param name="ended">Told of each that is over, by the node that ended it.</param>
    public async Task RunAsync(Action<Redrive> ended, CancellationToken stopping)
    {
        bool isOpen = true;
        while (isOpen && !stopping.IsCancellationRequested)
        {
            try
            {
                isOpen = await LookAsync(ended, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                // the end is asked for
            }
            catch (Exception failure)
            {
                Log.RedrivesNotSeen(environment.Logger, failure);
                await new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously).CompletedAsync(LookAgain, Time, stopping);
            }
        }

        await TaskWaiting.AllAsync(running.Values);
    }

    /// <summary>Begins what is to be done here, and returns when there may be more. False when the metadata log is closed.</summary>
    private async ValueTask<bool> LookAsync(Action<Redrive> ended, CancellationToken stopping)
    {
        MetadataImage image = metadata.Image;
        foreach (Redrive redrive in image.Jobs.Values.Where(job => job.IsActive && !running.ContainsKey(job.Id)).Select(Redrive.Of).OfType<Redrive>().Where(static redrive => redrive.State == RedriveState.Running))
        {
            await BeginAsync(image, redrive, ended, stopping);
        }

        foreach (long id in running.Where(static run => run.Value.IsCompleted).Select(static run => run.Key).ToArray())
        {
            running.Remove(id);
        }

        return await metadata.TryReachAsync(image.Version + 1, LookAgain, Time, stopping);
    }

    private async ValueTask BeginAsync(MetadataImage image, Redrive redrive, Action<Redrive> ended, CancellationToken stopping)
    {
        if (!image.TryGetTopic(new TopicId(redrive.TopicId), out TopicImage? letters))
        {
            await requests.ChangeAsync(redrive.Id, seen => seen.State != RedriveState.Running ? null : seen with { State = RedriveState.Failed, Error = $"topic {redrive.Topic} was deleted" }, stopping);
        }
        else if (partitions.LeadsHere(new TopicPartition(letters.Id, new PartitionIndex(0))))
        {
            running[redrive.Id] = WorkAsync(redrive, letters, ended, stopping);
        }
    }

    /// <summary>Never fails: what goes wrong is begun again with a later round.</summary>
    private async Task WorkAsync(Redrive redrive, TopicImage letters, Action<Redrive> ended, CancellationToken stopping)
    {
        try
        {
            LetterMover mover = new(partitions, groups, transactions, environment.Metrics.Groups, environment.Time, redrive.Choice.IsDiscard, $"{TransactionName.OwnPrefix}redrive.{redrive.Id}");
            await new RedriveRun(redrive, letters, requests, topics, partitions, groups, mover, Time).RunAsync(stopping);
            if ((await requests.GetAsync(redrive.Id, stopping)).TryGet(out Redrive? now, out _) && now.State is RedriveState.Done or RedriveState.Failed or RedriveState.Cancelled)
            {
                ended(now);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // the end is asked for
        }
        catch (Exception failure)
        {
            Log.RedriveInterrupted(environment.Logger, failure, redrive.Id);
            await new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously).CompletedAsync(LookAgain, Time, stopping);
        }
    }
}
