using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Sqs.Sns.Publishing;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Writes the entries of a log to the queue of one subscription, in their order.</summary>
internal sealed class SubscriptionRelay(RelayedLog log, Guid id)
{
    /// <summary>As at AWS, a copy is retried for 23 days.</summary>
    private const long MaxAgeMillis = 23L * 24 * 60 * 60 * 1000;

    private static readonly Error Crowded = new(
        ErrorCode.QuotaExceeded,
        "The log of the topic has no space to keep the copy for its queue."
    );

    private readonly LogPressure pressure = new(log, id);

    /// <summary>Whether an earlier relay, the publish or a write with an unknown outcome may have stored the next copy.</summary>
    private bool mayRepeat = true;

    private BrokerApi Broker => log.Broker;

    private UnixMillis Now => UnixMillis.From(log.Host.Time);

    /// <summary>Writes the copies of one chunk. Returns the offset at which the subscription continues.</summary>
    public async Task<(Offset Next, bool HasFailed)> WriteAsync(RelayWork work, CancellationToken ending)
    {
        if ((work.Chunk ?? await log.ReadAsync(work.Next, TimeSpan.Zero, ending)) is not { } chunk || chunk.End <= work.Next)
        {
            return (work.Next, true);
        }

        Offset end = Offset.Min(chunk.End, work.End);
        List<LogEntry> entries = chunk.Entries.FindAll(one =>
            one.Offset >= work.Next && one.Offset < end && one.Subscriptions.Contains(id)
        );
        int finished = entries.Count == 0 ? 0 : await WriteAsync(entries, work, ending);
        return finished < entries.Count ? (entries[finished].Offset, true) : (end, false);
    }

    /// <summary>Returns the number of entries before the first one that needs another attempt.</summary>
    private async Task<int> WriteAsync(List<LogEntry> entries, RelayWork work, CancellationToken ending)
    {
        // Only the quorum can confirm that a subscription or a queue is gone.
        bool isKnown = Copy.FindQueue(Broker, log.FindSubscription(id)?.Queue) is not null;
        if (!isKnown && await Broker.Offsets.CatchUpAsync(ending) is not null)
        {
            return 0;
        }

        if (log.FindSubscription(id) is not { } subscription)
        {
            Broker.CountCopies(log.Topic.Name, "unsubscribed", entries.Count);
            return entries.Count;
        }

        // A copy exists as a message, and twice while its batch is built.
        using IDisposable? reserved = log.Host.TryReserve(log.Tenant, 3 * entries.Sum(static one => one.Bytes));
        if (reserved is null)
        {
            return 0;
        }

        List<Copy> copies = entries.ConvertAll(entry => new Copy(Broker, subscription, entry.Message));
        copies.FindAll(copy => AgeOf(copy) > MaxAgeMillis).ForEach(static copy => copy.Outcome = "expired");
        await StoreAsync(copies, work, ending);
        int open = copies.FindIndex(static copy => copy.IsOpen);
        List<Copy> counted = open < 0 ? copies : copies[..(open + 1)];
        if (open >= 0)
        {
            mayRepeat |= copies[open].Error?.Cause != ErrorCode.QuotaExceeded;
            copies[open].Outcome = "retried";
        }

        Broker.CountCopies(log.Topic.Name, counted);
        return open < 0 ? copies.Count : open;
    }

    private async Task StoreAsync(List<Copy> copies, RelayWork work, CancellationToken ending)
    {
        CopyWriter writer = new(Broker, log.Host.Time) { WaitsForQuota = true };
        if (await TrySkipStoredAsync(copies, ending) && log.IsCurrent)
        {
            await writer.WriteAsync(copies);
        }

        if (copies.Exists(static copy => copy is { IsRedriven: false, Outcome: "published" }))
        {
            pressure.Unblock();
        }

        while (copies.Find(static copy => copy.IsPending) is { } first && await MustLeaveAsync(first, work, ending))
        {
            foreach (Copy copy in copies.FindAll(copy => copy.IsPending && copy.Message!.Location == first.Message!.Location))
            {
                copy.Message!.Failure ??= SqsException.From(Crowded);
                copy.Divert();
            }

            await writer.WriteAsync(copies);
        }

        foreach (Copy copy in copies.Where(static copy => copy.IsOpen))
        {
            if (copy.IsPending || !log.IsCurrent || !await DeadCopies.TryStoreAsync(Broker, copy.Rejected!, Now))
            {
                return;
            }

            copy.Outcome = "dead-lettered";
        }
    }

    /// <summary>Finishes the old copies that the queue already has. Returns false if it cannot be searched now.</summary>
    private async Task<bool> TrySkipStoredAsync(List<Copy> copies, CancellationToken ending)
    {
        List<Copy> old = copies.FindAll(copy => mayRepeat && copy.IsPending && MayBeForgotten(copy));
        if (old.Count > 0)
        {
            if (!await StoredCopies.TryMarkAsync(Broker, old, ending))
            {
                return false;
            }

            mayRepeat = old.Exists(static copy => !copy.IsPending);
        }

        return true;
    }

    /// <summary>Returns whether a pending copy must give up its queue. The dead-letter queue of a subscription takes any number of copies.</summary>
    private async Task<bool> MustLeaveAsync(Copy copy, RelayWork work, CancellationToken ending) =>
        (copy.Message!.Failure?.Cause == ErrorCode.QuotaExceeded || Broker.Routes.HasOutage(copy.Message.Location))
        && await pressure.IsCrowdedAsync()
        && (
            (!copy.IsRedriven && Copy.FindQueue(Broker, copy.Subscription.DeadLetterQueue) is not null)
            || await pressure.IsSparseAsync(work, ending)
        )
        && log.IsCurrent;

    /// <summary>Returns whether the queue may no longer recognize a duplicate. Half of its window is left for clock differences.</summary>
    private bool MayBeForgotten(Copy copy) => AgeOf(copy) >= copy.Message!.Queue.Topic.Settings.DeduplicationWindowMillis / 2;

    private long AgeOf(Copy copy) => Now.Value - copy.Notification.Time.Value;
}
