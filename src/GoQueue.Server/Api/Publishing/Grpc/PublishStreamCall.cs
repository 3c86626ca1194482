using System.Runtime.ExceptionServices;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security.Tenants;
using GoQueue.Threading;
using Grpc.Core;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// One <c>PublishStream</c> call. The reader submits batches to the broker without waiting; the writer sends all available responses in one
/// flush. The response to a batch for another leader redirects the client, unless it sent <see cref="ForwardingHeader"/>. At the in-flight
/// byte or batch limit, the reader pauses and HTTP/2 flow control applies backpressure.
/// </summary>
/// <remarks>
/// The reader and writer loops share the per-partition queues, guarded by <c>gate</c>. A submitted batch cannot be withdrawn: if the call
/// is aborted, its response is dropped and the broker may still store it. If reading ends for any other reason, all accepted batches get
/// responses first.
/// </remarks>
internal sealed class PublishStreamCall(
    GrpcResponseStream<PendingBatch> responses,
    ITopicRequests topics,
    StaleMetadataGuard stale,
    StreamAccess access,
    IPartitionRoutes partitions,
    QuotaGate quotas,
    PublishRecorder recorder,
    HttpContext http,
    GrpcLimits limits
) : IThreadPoolWorkItem
{
    private readonly Lock gate = new();
    private readonly StreamTopics streamTopics = new(topics, access);
    private readonly StreamForwarder? forwarder = ForwardingHeader.IsSet(http) ? new StreamForwarder(partitions) : null;
    private readonly PendingBatchQueue rejected = new();
    private readonly TenantShare share = quotas.ShareOf(http);
    private readonly AsyncSignal responsesReady = new(runsInline: true);
    private readonly AsyncSignal capacityFreed = new();
    private readonly List<PendingBatch> sending = [];

    // Written under gate:
    private readonly List<PendingBatchQueue> readyQueues = [];
    private CancellationTokenSource? ending; // null once the call is over
    private ExceptionDispatchInfo? failure;
    private long inFlightBytes;
    private int inFlightBatches;
    private bool hasReadAll;
    private volatile bool isFull;

    /// <param name="requests">The request stream. It ends when the node stops.</param>
    /// <param name="cancellationToken">Cancelled when the client no longer waits for responses.</param>
    public async Task RunAsync(IAsyncStreamReader<PendingBatch> requests, CancellationToken cancellationToken)
    {
        await responses.StartAsync([]);
        using CancellationTokenSource own = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using CancellationTokenRegistration wake = own.Token.UnsafeRegister(static self => ((PublishStreamCall)self!).WakeBoth(), this);
        ending = own;
        Task writer = WriteAsync(own.Token);
        try
        {
            await ReadAsync(requests, own.Token);
        }
        finally
        {
            lock (gate)
            {
                hasReadAll = true;
            }

            responsesReady.Set();
            await writer;
            lock (gate)
            {
                ending = null;
            }

            failure?.Throw();
        }
    }

    /// <summary>Completes a batch. Thread-safe, and may be called from within <c>PublishAsync</c>.</summary>
    public void Complete(PendingBatch batch, in PublishReceipt receipt)
    {
        share.Leave(batch.Bytes);
        recorder.Record(PublishRecorder.Grpc, batch.InternalTopic, batch.Started, receipt.Error.Code);
        lock (gate)
        {
            batch.Receipt = receipt;
            batch.IsCompleted = true;
            if (!batch.Queue.IsHeadCompleted || batch.Queue.IsReady)
            {
                return; // an earlier batch is pending, or the queue is already in the ready list
            }

            batch.Queue.IsReady = true;
            readyQueues.Add(batch.Queue);
            if (readyQueues.Count > 1)
            {
                return; // the writer is already due
            }
        }

        if (!TurnThreads.TryRunAfterTurn(this))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
        }
    }

    /// <summary>Resumes the writer on the calling thread, which holds no lock.</summary>
    void IThreadPoolWorkItem.Execute() => responsesReady.Set();

    /// <summary>
    /// Fails the call, because the broker threw (which client input never causes) or the client stopped reading responses.
    /// </summary>
    public void Fail(Exception thrown)
    {
        lock (gate)
        {
            failure ??= ExceptionDispatchInfo.Capture(thrown);
            ending?.Cancel();
        }
    }

    private async Task ReadAsync(IAsyncStreamReader<PendingBatch> requests, CancellationToken cancellationToken)
    {
        while (await requests.MoveNext(cancellationToken))
        {
            PendingBatch request = requests.Current;
            if (quotas.IsOn)
            {
                await ThrottleAsync(request, cancellationToken);
            }

            Error? missing = streamTopics.Find(request.Topic, request.PartitionIndex, out StreamTarget target);
            if (missing is { Code: ErrorCode.UnknownTopic or ErrorCode.UnknownPartition })
            {
                missing = await stale.CatchUpAsync() ?? streamTopics.Find(request.Topic, request.PartitionIndex, out target);
            }

            Take(request, target, missing);
            if (share.IsUsedUp)
            {
                await share.WaitAsync(cancellationToken);
            }

            while (isFull && !cancellationToken.IsCancellationRequested)
            {
                await capacityFreed.WaitAsync();
            }
        }
    }

    /// <summary>Applies quota delays. The stream is not read meanwhile, so flow control blocks the client.</summary>
    private async ValueTask ThrottleAsync(PendingBatch request, CancellationToken cancellationToken)
    {
        Result<int> requests = await quotas.WaitAsync(http, QuotaResource.RequestRate, 1, cancellationToken);
        Result<int> bytes = requests.IsOk
            ? await quotas.WaitAsync(http, QuotaResource.PublishRate, request.Bytes, cancellationToken)
            : requests;
        request.ThrottledMillis = bytes.IsOk ? requests.Value + bytes.Value : 0;
        request.Exceeded = bytes.IsOk ? null : bytes.Error;
    }

    /// <summary>Validates and submits a request. An invalid request gets its own error response.</summary>
    private void Take(PendingBatch request, StreamTarget target, Error? missing)
    {
        Error? rejection = missing
            ?? access.AuthorizeTransaction(request.Transaction)
            ?? access.AuthorizeProducer(request.Producer)
            ?? request.Exceeded;
        if (!WireAcks.TryParse(request.RequestedAcks, out Acks acks))
        {
            rejection ??= new Error(ErrorCode.InvalidArgument, $"acks {request.RequestedAcks}: use NONE (1), LEADER (2) or ALL (3)");
        }

        request.Acks = acks;
        request.InternalTopic = streamTopics.CurrentName;
        request.Started = recorder.Now;
        request.Partition = target.Partition;
        request.Queue = target.Queue ?? rejected;
        share.Enter(request.Bytes);
        lock (gate)
        {
            request.Queue.Add(request);
            inFlightBytes += request.Bytes;
            inFlightBatches++;
            isFull = IsAtBound();
        }

        if (rejection is { } error)
        {
            Complete(request, PublishReceipt.Refused(error.Code, access.ToExternal(error).Detail));
            return;
        }

        try
        {
            request.Publish(this, partitions.Local, forwarder);
        }
        catch (Exception thrown)
        {
            share.Leave(request.Bytes); // the batch will never complete
            Fail(thrown);
        }
    }

    /// <summary>The writer loop. Never throws; a failure also stops the reader.</summary>
    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        try
        {
            bool isLast = false;
            while (!isLast && !cancellationToken.IsCancellationRequested)
            {
                await responsesReady.WaitAsync();
                isLast = TakeCompleted();
                if (sending.Count > 0)
                {
                    Send();
                    await responses.FlushAsync();
                }
            }
        }
        catch (Exception thrown)
        {
            Fail(thrown);
        }

        await Task.Yield(); // the rest of the call must not run on a committer thread
    }

    /// <summary>Moves completed batches into <c>sending</c>. Returns true if they are the last ones.</summary>
    private bool TakeCompleted()
    {
        lock (gate)
        {
            foreach (PendingBatchQueue queue in readyQueues)
            {
                queue.IsReady = false;
                while (queue.Take() is { } batch)
                {
                    sending.Add(batch);
                }
            }

            readyQueues.Clear();
            return hasReadAll && inFlightBatches == sending.Count;
        }
    }

    /// <summary>Writes the pending responses and releases their in-flight capacity.</summary>
    private void Send()
    {
        long bytes = 0;
        foreach (PendingBatch batch in sending)
        {
            bytes += batch.Bytes;
            batch.Leader = batch.Receipt.Error.Code == ErrorCode.NotLeader ? partitions.LeaderOf(batch.Partition) : null;
            if (
                batch.Receipt.Error.Code == ErrorCode.NotLeader
                && forwarder is null
                && partitions.Explain(batch.Receipt.Error) is { } explained
            )
            {
                batch.Receipt = PublishReceipt.Refused(explained.Code, explained.Detail);
            }

            if (batch.Receipt.Error.Code == ErrorCode.QuotaExceeded)
            {
                batch.Receipt = access.ToExternal(batch.Receipt);
            }

            responses.Write(batch); // also returns the batch to its pool
        }

        lock (gate)
        {
            inFlightBytes -= bytes;
            inFlightBatches -= sending.Count;
            isFull = IsAtBound();
        }

        sending.Clear();
        if (!isFull)
        {
            capacityFreed.Set();
        }
    }

    private bool IsAtBound() => inFlightBytes >= limits.StreamInFlightBytes || inFlightBatches >= limits.StreamInFlightBatches;

    private void WakeBoth()
    {
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        capacityFreed.Set();
    }
}
