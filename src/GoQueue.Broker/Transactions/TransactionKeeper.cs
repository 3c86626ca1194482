using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Monitors the transactional ids that <see cref="Coordinators"/> assigns to this node. Aborts transactions that time out or stop sending
/// heartbeats (T9), writes markers that another node left unwritten, and expires idle ids. All its input is in the metadata, so another
/// node can take over.
/// </summary>
internal sealed class TransactionKeeper(
    NodeId self,
    TransactionOptions options,
    BrokerEnvironment environment,
    IMetadataLog metadata,
    TransactionLog log,
    TransactionMarkers markers
)
{
    /// <summary>Checks for idle ids per retention period, and the maximum number expired per check.</summary>
    private const int ChecksPerRetention = 1000;
    private const int MaxForgotten = 1000;

    private static readonly TimeSpan RemovedTopicCheckInterval = TimeSpan.FromMinutes(1);

    private readonly Coordinators coordinators = new(self);
    private readonly HashSet<TransactionId> ending = [];
    private Dictionary<(TransactionId, TransactionState), Seen> seen = [];
    private TimeSpan? lastTick;
    private TimeSpan lastIdleCheck;
    private TimeSpan lastRemovedTopicCheck;

    private TimeSpan Now => environment.Time.GetElapsedTime(0);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            using PeriodicTimer timer = new(options.TickInterval, environment.LoopTimers);
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                Tick(metadata.Image);
            }
        }
        catch (OperationCanceledException)
        {
            // Shutting down.
        }
    }

    private void Tick(MetadataImage image)
    {
        Dictionary<(TransactionId, TransactionState), Seen> now = [];
        TransactionRegistry known = image.Transactions;
        foreach (TransactionImage transaction in known.OpenCount > 0 || known.HasReady ? known.Open.Concat(known.Ready) : [])
        {
            Seen since = Follow(transaction);
            now.Add((transaction.Current, transaction.State), since);
            if (IsDue(transaction, since) && IsMine(image, transaction))
            {
                environment.Tasks.Observe(
                    transaction.IsEnding ? markers.WriteAsync(transaction) : AbortAsync(transaction),
                    "ending a transaction"
                );
            }
        }

        markers.CatchUp(image, topic => coordinators.Of(image, topic) == self);
        seen = now;
        lastTick = Now;
        if (Now - lastIdleCheck > options.IdleRetention / ChecksPerRetention)
        {
            lastIdleCheck = Now;
            long oldest = environment.ExpiryTime.Value - (long)options.IdleRetention.TotalMilliseconds;
            Expire(image, known.Idle.TakeWhile(idle => idle.LastUsed.Value < oldest));
        }

        if (Now - lastRemovedTopicCheck > RemovedTopicCheckInterval)
        {
            lastRemovedTopicCheck = Now;
            Expire(image, known.Idle.Where(idle => DeadLettersRemovedTopic(image, idle.Name)));
        }
    }

    /// <summary>
    /// Tracks a transaction's age on the monotonic clock. Metadata timestamps may come from skewed clocks, so they only estimate the age of
    /// a newly seen state. That age is capped at the time since the last check, except at startup.
    /// </summary>
    private Seen Follow(TransactionImage transaction)
    {
        if (seen.TryGetValue((transaction.Current, transaction.State), out Seen known))
        {
            return known.HeartbeatTimestamp == transaction.LastHeartbeat
                ? known
                : known with
                {
                    HeartbeatTimestamp = transaction.LastHeartbeat,
                    LastHeartbeat = Since(transaction.LastHeartbeat),
                };
        }

        return new Seen(
            Since(transaction.State == TransactionState.Ongoing ? transaction.StartedAt : transaction.LastUsed),
            transaction.LastHeartbeat,
            Since(transaction.LastHeartbeat)
        );
    }

    private TimeSpan Since(UnixMillis at)
    {
        double longest = lastTick is { } last ? (Now - last).TotalMilliseconds : options.MaxTimeout.TotalMilliseconds;
        return Now - TimeSpan.FromMilliseconds(Math.Clamp(UnixMillis.From(environment.Time).Value - at.Value, 0, longest));
    }

    private bool IsDue(TransactionImage transaction, Seen since) =>
        transaction.State switch
        {
            TransactionState.Ongoing => Now - since.Began >= TimeSpan.FromMilliseconds(transaction.TimeoutMillis)
                || (!transaction.LastHeartbeat.IsNone && Now - since.LastHeartbeat >= options.SessionTimeout),
            // the client may have begun it without writing yet
            TransactionState.Ready => Now - since.Began >= options.NextWait + TimeSpan.FromMilliseconds(transaction.TimeoutMillis),
            _ => Now - since.Began >= options.TakeOverDelay,
        };

    private bool IsMine(MetadataImage image, TransactionImage transaction) => coordinators.Of(image, transaction.Name) == self;

    /// <summary>Aborts a timed-out transaction. Never throws; the next tick retries.</summary>
    private async Task AbortAsync(TransactionImage transaction)
    {
        lock (ending)
        {
            if (!ending.Add(transaction.Current))
            {
                return;
            }
        }

        Result<TransactionImage> ended;
        try
        {
            ended = await log.ApplyAsync(
                new TransactionChange.End(
                    transaction.Current,
                    transaction.State == TransactionState.Ready ? TransactionEnd.Lapsed : TransactionEnd.TimedOut
                )
            );
        }
        finally
        {
            lock (ending)
            {
                ending.Remove(transaction.Current);
            }
        }

        if (!ended.IsOk)
        {
            return;
        }

        if (ended.Value.EndedAs == TransactionEnd.TimedOut)
        {
            Log.TransactionTimedOut(
                environment.Logger,
                transaction.Name,
                transaction.Current.ToString(),
                transaction.ClientHost,
                transaction.Partitions.Count,
                transaction.TimeoutMillis
            );
            environment.Metrics.Transactions.Ended(TransactionEnd.TimedOut, TimeSpan.Zero);
        }

        if (ended.Value.IsEnding)
        {
            environment.Tasks.Observe(markers.WriteAsync(ended.Value), "writing transaction markers");
        }
    }

    /// <summary>Returns true for the dead-lettering id of a permanently deleted partition, which is never used again.</summary>
    private static bool DeadLettersRemovedTopic(MetadataImage image, string name) =>
        name.StartsWith(TransactionName.DeadLettersPrefix, StringComparison.Ordinal)
        && name.Split('/') is [_, var topic, _]
        && TopicId.TryParse(topic, out TopicId id)
        && image.IsRemoved(id);

    private void Expire(MetadataImage image, IEnumerable<TransactionImage> unused)
    {
        foreach (TransactionImage idle in unused.Take(MaxForgotten))
        {
            if (IsMine(image, idle))
            {
                // The change is rejected if the id was used meanwhile.
                environment.Tasks.Observe(log.ApplyAsync(new TransactionChange.Expire(idle.Current)), "expiring a transactional id");
            }
        }
    }

    /// <param name="Began">The monotonic time at which the transaction entered its state.</param>
    /// <param name="HeartbeatTimestamp">The heartbeat timestamp in the metadata, used to detect a new heartbeat.</param>
    /// <param name="LastHeartbeat">The monotonic time of that heartbeat.</param>
    private readonly record struct Seen(TimeSpan Began, UnixMillis HeartbeatTimestamp, TimeSpan LastHeartbeat);
}
