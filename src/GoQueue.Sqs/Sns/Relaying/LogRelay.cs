using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Appends to one log, reads it, and runs a loop for each subscription that lacks copies. Thread-safe.</summary>
/// <remarks>
/// Two relays of a log can overlap after a leader change. That keeps the order, because each writes a copy only with or after all earlier
/// ones, and the queues deduplicate them.
/// </remarks>
internal sealed class LogRelay(RelayedLog log)
{
    /// <summary>How long a publish waits for a queue that does not respond.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan IdleWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    private readonly RelayPositions positions = new();

    public RelayedLog Log => log;

    /// <summary>Stores a batch, and responds with its offsets once every subscription that does not lag has its copies.</summary>
    public async ValueTask<OperationReply> AppendAsync(ReadOnlyMemory<byte> batch)
    {
        PublishRequest request = new(log.Partition, SharedBuffer.CopyOf(batch.Span), Acks.All) { IsFromRelay = true };
        PublishReceipt receipt = await log.Broker.Partitions.PublishAsync(request);
        if (!receipt.IsOk)
        {
            return OperationReply.Refused(receipt.Error);
        }

        Offset[] offsets = [.. Enumerable.Range(0, new RecordBatchHeader(batch.Span).RecordCount).Select(i => receipt.Find(i).Offset)];
        await positions.WaitAsync(offsets.Max().Next, MaxWait, log.Host.Time);
        ArrayBufferWriter<byte> body = new();
        Array.ForEach(offsets, offset => body.WriteInt64(offset.Value));
        return OperationReply.Of(body.WrittenMemory);
    }

    /// <summary>Runs until the leader epoch ends. Never throws.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        List<Task> loops = [];
        await GuardAsync(ReadAsync(loops, ending.Token));
        log.End();
        ending.Cancel();
        positions.Close();
        await TaskWaiting.AllAsync(loops);
    }

    private async Task ReadAsync(List<Task> loops, CancellationToken ending)
    {
        // Older progress only repeats copies, so the local metadata suffices.
        SnsProgress stored = SnsProgress.Of(log.Broker.Metadata.Image, log.Group, log.Partition);
        RelayCheckpoints checkpoints = new(log, positions);
        loops.Add(GuardAsync(checkpoints.RunAsync(stored, ending)));
        Start([.. positions.Restore(stored).OrderBy(id => log.FindSubscription(id)?.Queue, StringComparer.Ordinal)]); // ids are random
        for (Offset next = stored.Relayed; log.IsCurrent && !ending.IsCancellationRequested; )
        {
            if (await log.ReadAsync(next, IdleWait, ending) is { } chunk)
            {
                next = chunk.End;
                Start(positions.Add(chunk));
            }
            else
            {
                await RelayedLog.PauseAsync(5 * MinBackoff, log.Host.Time, ending);
            }
        }

        void Start(List<Guid> subscriptions)
        {
            loops.RemoveAll(static task => task.IsCompleted);
            loops.AddRange(subscriptions.Select(id => GuardAsync(DeliverAsync(id, ending))));
        }
    }

    /// <summary>Runs until the subscription has all its copies.</summary>
    private async Task DeliverAsync(Guid subscription, CancellationToken ending)
    {
        SubscriptionRelay relay = new(log, subscription);
        TimeSpan backoff = MinBackoff;
        while (log.IsCurrent && !ending.IsCancellationRequested && positions.FindWork(subscription) is { } work)
        {
            (Offset next, bool hasFailed) = await relay.WriteAsync(work, ending);
            positions.Advance(subscription, work, next, hasFailed);
            if (hasFailed)
            {
                await RelayedLog.PauseAsync(backoff, log.Host.Time, ending);
            }

            backoff = !hasFailed ? MinBackoff : TimeSpan.FromTicks(Math.Min(2 * backoff.Ticks, MaxBackoff.Ticks));
        }
    }

    private async Task GuardAsync(Task loop)
    {
        try
        {
            await loop;
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or ObjectDisposedException)
        {
            log.End();
        }
        catch (Exception failure)
        {
            log.End();
            log.Host.Report(log.Topic.Name, failure);
        }
    }
}
