using GoQueue.Client.Errors;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Groups;

/// <summary>
/// Sends settlements to one leader. One request is in flight at a time and later settlements join the next, so batches form without a
/// timer. Retries run separately and do not block new settlements. If the leader is unreachable, any node forwards them.
/// </summary>
internal sealed class SettleBatcher(GroupContext context, Uri leader)
{
    /// <summary>The maximum number of leases per request (proto/goqueue/v1/groups.proto).</summary>
    public const int MaxLeases = 10_000;

    /// <summary>Each result needs its own request. Concurrent requests let the broker store many results with one fsync.</summary>
    public const int MaxResultsInFlight = 64;

    /// <summary>The timeout of one attempt. It can be short, because settling twice is harmless.</summary>
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The total retry time. After that, the lease has long expired or no node is reachable.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Dictionary<SettlementOperation, SettleBatch> collecting = [];
    private readonly Queue<SettleBatch> sending = []; // These batches no longer grow.
    private readonly HashSet<SettleBatch> pending = [];
    private readonly SemaphoreSlim resultSlots = new(MaxResultsInFlight);
    private bool isSending;

    public string Group => context.Options.Group;

    public DelayedReleases DelayedReleases => context.DelayedReleases;

    /// <summary>Whether no settlement is queued or unconfirmed.</summary>
    public bool IsIdle
    {
        get
        {
            lock (gate)
            {
                return pending.Count == 0;
            }
        }
    }

    /// <summary>Returns whether a settlement may have taken effect although it failed.</summary>
    public static bool IsOutcomeUnknown(GoQueueException failure) =>
        failure.Code is ErrorCode.Timeout or ErrorCode.Unreachable or ErrorCode.OutcomeUnknown or ErrorCode.NotEnoughReplicasAfterAppend
        && !GrpcChannel.NeverConnected(failure);

    /// <summary>Returns whether an acknowledgement failed because of its result. The message is then still leased.</summary>
    public static bool RejectsResult(GoQueueException failure) => failure.Code is ErrorCode.InvalidArgument or ErrorCode.QuotaExceeded;

    /// <summary>Fails the attempt of a message with the broker's reason. Never throws.</summary>
    public Task NackRejectedResultAsync(LeasePart part, GoQueueException failure) =>
        RetryAsync(
            new SettleBatch(SettlementOperation.Nack(delay: null, $"The broker rejected the result: {failure.Detail}"), [part]),
            backsOff: false
        );

    public SettleBatch Add(in SettlementOperation operation, LeaseRun run, long first, int count)
    {
        lock (gate)
        {
            if (!collecting.TryGetValue(operation, out SettleBatch? batch))
            {
                collecting[operation] = batch = new SettleBatch(operation, []);
                pending.Add(batch);
            }

            batch.Add(run, first, count);
            if (!isSending)
            {
                isSending = true;
                _ = Task.Run(SendAsync);
            }

            return batch;
        }
    }

    /// <summary>Makes <see cref="FlushAsync"/> wait for a batch that a poll carries, until <see cref="EndCarried"/>.</summary>
    public void BeginCarried(SettleBatch batch)
    {
        lock (gate)
        {
            pending.Add(batch);
        }
    }

    /// <summary>Handles the results of a carried batch like those of its own request. Ranges without a result are retried.</summary>
    /// <param name="parts">The ranges that are not confirmed yet.</param>
    /// <param name="mayBeSettled">Whether the ranges without a result have an unknown outcome.</param>
    public void EndCarried(SettleBatch batch, LeasePart[] parts, IList<SettleResult> results, bool mayBeSettled)
    {
        List<LeasePart> again = [];
        for (int i = 0; i < parts.Length; i++)
        {
            if (results.Count == parts.Length)
            {
                HandleResult(batch, parts[i], results[i].Error == 0 ? null : Failure(results[i]), context.Clock.Ticks, again);
            }
            else
            {
                again.Add(parts[i] with { MayBeSettled = mayBeSettled });
            }
        }

        if (Finish(batch, again) is { } rest)
        {
            _ = RetryAsync(rest, backsOff: false);
        }
    }

    /// <summary>Completes when all earlier settlements have been confirmed or have finally failed.</summary>
    public Task FlushAsync()
    {
        lock (gate)
        {
            return Task.WhenAll(pending.Select(batch => batch.WaitForCompletionAsync()));
        }
    }

    /// <summary>Completes when all earlier settlements have had their first attempt.</summary>
    public Task WhenAttemptedAsync()
    {
        lock (gate)
        {
            return Task.WhenAll(pending.Where(static batch => !batch.IsRetry).Select(static batch => batch.AttemptEnded));
        }
    }

    /// <summary>Never throws.</summary>
    private async Task SendAsync()
    {
        while (Take() is { } batch)
        {
            if (batch.Operation.Result is not null)
            {
                await resultSlots.WaitAsync().ConfigureAwait(false);
                _ = SendResultAsync(batch);
            }
            else if (await TryLeaderAsync(batch).ConfigureAwait(false) is { } rest)
            {
                _ = RetryAsync(rest, backsOff: true);
            }
        }
    }

    /// <summary>Never throws.</summary>
    private async Task SendResultAsync(SettleBatch batch)
    {
        SettleBatch? rest = await TryLeaderAsync(batch).ConfigureAwait(false);
        resultSlots.Release();
        await RetryAsync(rest, backsOff: true).ConfigureAwait(false);
    }

    private Task<SettleBatch?> TryLeaderAsync(SettleBatch batch) =>
        TryAsync(batch, context.Caller.Nodes.MayTry(leader) ? leader : context.Caller.Nodes.Any);

    /// <summary>An extension must precede the end of its lease, and the release of a key's later messages must precede a nack.</summary>
    private static int RankOf(SettleBatch batch) =>
        batch.Operation switch
        {
            { Settlement: Settlement.Extend } => 0,
            { Settlement: Settlement.Nack or Settlement.Snooze or Settlement.GiveBack, IsUnstarted: false } => 2,
            _ => 1,
        };

    private SettleBatch? Take()
    {
        lock (gate)
        {
            if (sending.Count == 0)
            {
                foreach (SettleBatch collected in collecting.Values.OrderBy(RankOf))
                {
                    sending.Enqueue(collected);
                }

                collecting.Clear();
            }

            isSending = sending.TryDequeue(out SettleBatch? batch);
            return batch;
        }
    }

    /// <summary>Retries through any node, which forwards to the leader. Never throws.</summary>
    /// <param name="backsOff">Whether the first attempt also waits for a backoff.</param>
    private async Task RetryAsync(SettleBatch? rest, bool backsOff)
    {
        long until = context.Clock.Ticks + RetryTimeout.Ticks;
        for (int failures = 1; rest is not null; failures++)
        {
            TimeSpan backoff = backsOff || failures > 1 ? Backoff.After(failures, context.Client) : TimeSpan.Zero;
            await Task.Delay(backoff, context.Client.Time, context.Closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            rest = await TryAsync(rest, context.Caller.Nodes.Any, isLast: context.Clock.Ticks > until).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a batch, in several requests only if it has too many leases. Returns the ranges to retry. Never throws.</summary>
    private async Task<SettleBatch?> TryAsync(SettleBatch batch, Uri address, bool isLast = false)
    {
        List<LeasePart> again = [];
        foreach (LeasePart[] some in batch.PartsInOrder().Chunk(MaxLeases))
        {
            long sentAt = context.Clock.Ticks;
            try
            {
                IList<SettleResult> results = await SettleRequest
                    .SendAsync(
                        context.ChannelTo(address),
                        context.Caller.Level,
                        context.Options.Group,
                        batch.Operation,
                        some,
                        AttemptTimeout,
                        context.Closing
                    )
                    .ConfigureAwait(false);
                context.Caller.Nodes.Responded(address);
                for (int i = 0; i < some.Length; i++)
                {
                    if (results[i].CancelledOffsets.Count > 0)
                    {
                        some[i].Run.Cancel(results[i].CancelledOffsets);
                    }

                    HandleResult(batch, some[i], results[i].Error == 0 ? null : Failure(results[i]), sentAt, isLast ? null : again);
                }
            }
            catch (Exception problem)
            {
                // The whole request was rejected, all leases failed for the same reason, or no response arrived.
                GoQueueException failure = GrpcChannel.Translate(address, problem);
                if (failure.Code is ErrorCode.Unreachable or ErrorCode.Timeout)
                {
                    context.Caller.Nodes.Failed(address);
                }

                foreach (LeasePart part in some)
                {
                    HandleResult(batch, part, failure, sentAt, isLast ? null : again);
                }
            }
        }

        if (batch is { Operation.Result: not null, FirstFailure: { } failed } && RejectsResult(failed.Failure))
        {
            await NackRejectedResultAsync(failed.Part, failed.Failure).ConfigureAwait(false);
        }

        return Finish(batch, again);
    }

    /// <summary>Ends one attempt. Returns the ranges to retry, or null.</summary>
    private SettleBatch? Finish(SettleBatch batch, List<LeasePart> again)
    {
        SettleBatch? rest = again.Count == 0 ? null : new SettleBatch(batch.Operation, again) { IsRetry = true };
        lock (gate)
        {
            pending.Remove(batch);
            if (rest is not null)
            {
                pending.Add(rest);
            }
        }

        batch.Finish(rest);
        return rest;
    }

    private static GoQueueException Failure(SettleResult result)
    {
        Error error = ErrorNames.OfNumber((int)result.Error, result.Detail);
        return new GoQueueException(error.Code, error.Detail);
    }

    /// <param name="again">Collects the ranges to retry; null on the last attempt.</param>
    private void HandleResult(SettleBatch batch, in LeasePart part, GoQueueException? failure, long sentAt, List<LeasePart>? again)
    {
        bool isLonger = batch.Operation.Settlement is Settlement.Extend or Settlement.Renew;
        if (failure is null || (failure.Code == ErrorCode.UnknownReceipt && part.MayBeSettled && !isLonger))
        {
            if (batch.Operation is { Settlement: Settlement.Renew, Progress: null })
            {
                part.Run.Renewed(sentAt + TimeSpan.FromMilliseconds(batch.Operation.Millis!.Value).Ticks);
            }

            return; // an unknown receipt after an unknown outcome: it was settled by the first try
        }

        if (part.Count > 1 && failure.Code is ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired && again is not null)
        {
            // One message may have caused the whole range to fail, so retry each separately.
            for (int i = 0; i < part.Count; i++)
            {
                again.Add(part with { First = part.First + i, Count = 1, IsAlone = true });
            }

            return;
        }

        if (failure.IsRetriable && again is not null && !context.Closing.IsCancellationRequested)
        {
            again.Add(part with { MayBeSettled = part.MayBeSettled || IsOutcomeUnknown(failure) });
            return;
        }

        Fail(batch, part, failure);
    }

    private void Fail(SettleBatch batch, in LeasePart part, GoQueueException failure)
    {
        batch.Failed(part, failure);
        bool isRenewal = batch.Operation.Settlement is Settlement.Renew or Settlement.Extend;
        if (isRenewal && failure.Code is ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired)
        {
            part.Run.Revoke(part.First, part.Count);
        }

        if (batch.Operation.Settlement is Settlement.Renew or Settlement.GiveBack)
        {
            return; // not reported, because the consumer issues these itself
        }

        Report(part, failure);
    }

    /// <summary>Reports a failed settlement to the log and to the application.</summary>
    public void Report(in LeasePart part, GoQueueException failure)
    {
        context.Log.SettleFailed(Group, part.Run.Partition.Name, part.First, failure);
        try
        {
            context.Options.OnSettleFailed?.Invoke(new SettleFailure(part.Run.Partition.Name, part.First, part.Count, failure));
        }
        catch (Exception problem)
        {
            context.Fault(problem);
        }
    }
}
