using System.Runtime.ExceptionServices;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security.Tenants;
using GoQueue.Threading;
using Grpc.Core;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// One <c>PublishStream</c>. The reader takes requests and hands their batches to the broker without waiting for answers; the writer sends the
/// answers, all that are there at once in one flush. What another node leads is not passed on: the answer names that node, and the client goes there.
/// Bytes and batches without an answer are bounded: at the bound the reader stops, HTTP/2 flow control then stops the client.
/// </summary>
/// <remarks>
/// Reader and writer are two loops that meet in the lines, under <c>gate</c>. A batch that was handed over is not taken back: when the call ends
/// early its answer is dropped, its fate is the broker's. When reading ends for any other reason than that, what was taken is answered first.
/// </remarks>
internal sealed class PublishStreamCall(AnswerStream<PendingBatch> answers, ITopicRequests topics, StreamAccess access, IPartitionRoutes partitions, QuotaGate quotas, HttpContext http, GrpcLimits limits)
{
    private readonly Lock gate = new();
    private readonly StreamTopics streamTopics = new(topics, access);
    private readonly PublishLine refusals = new();
    private readonly TenantShare share = quotas.ShareOf(http);
    private readonly AsyncSignal answersCame = new();
    private readonly AsyncSignal roomCame = new();
    private readonly List<PendingBatch> sending = [];

    // Written under gate:
    private readonly List<PublishLine> readyLines = [];
    private CancellationTokenSource? ending; // null once the call is over
    private ExceptionDispatchInfo? failure;
    private long inFlightBytes;
    private int inFlightBatches;
    private bool hasReadAll;
    private volatile bool isFull;

    /// <param name="requests">What the client sends; it ends when the node stops.</param>
    /// <param name="cancellationToken">Cancelled when nobody waits for answers any more.</param>
    public async Task RunAsync(IAsyncStreamReader<PendingBatch> requests, CancellationToken cancellationToken)
    {
        await answers.StartAsync([]);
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

            answersCame.Set();
            await writer;
            lock (gate)
            {
                ending = null;
            }

            failure?.Throw();
        }
    }

    /// <summary>A batch has its answer. From any thread, also from inside <c>PublishAsync</c>.</summary>
    public void Answer(PendingBatch batch, in PublishReceipt receipt)
    {
        share.Leave(batch.Bytes);
        lock (gate)
        {
            batch.Receipt = receipt;
            batch.IsAnswered = true;
            if (!batch.Line.HasAnswer || batch.Line.IsReady)
            {
                return; // an older one of the line is missing, or the writer comes by anyway
            }

            batch.Line.IsReady = true;
            readyLines.Add(batch.Line);
        }

        answersCame.Set();
    }

    /// <summary>Ends the call with this: the broker threw, which it does not do for anything a client sends, or the client takes no answers.</summary>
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
                await HoldBackAsync(request, cancellationToken);
            }

            Take(request);
            if (share.IsUsedUp)
            {
                await share.WaitAsync(cancellationToken);
            }

            while (isFull && !cancellationToken.IsCancellationRequested)
            {
                await roomCame.WaitAsync();
            }
        }
    }

    /// <summary>The stream stands still meanwhile, and flow control stops the client.</summary>
    private async ValueTask HoldBackAsync(PendingBatch request, CancellationToken cancellationToken)
    {
        Result<int> requests = await quotas.WaitAsync(http, QuotaResource.RequestRate, 1, cancellationToken);
        Result<int> bytes = requests.IsOk ? await quotas.WaitAsync(http, QuotaResource.PublishRate, request.Bytes, cancellationToken) : requests;
        request.ThrottledMillis = bytes.IsOk ? requests.Value + bytes.Value : 0;
        request.Exceeded = bytes.IsOk ? null : bytes.Error;
    }

    /// <summary>Whatever is wrong with the request is answered by a response of its own.</summary>
    private void Take(PendingBatch request)
    {
        Error? refusal = streamTopics.Find(request.Topic, request.PartitionIndex, out StreamTarget target) ?? access.RefuseTransaction(request.Transaction) ?? request.Exceeded;
        if (!WireAcks.TryParse(request.RequestedAcks, out Acks acks))
        {
            refusal ??= new Error(ErrorCode.InvalidArgument, $"acks {request.RequestedAcks}: use NONE (1), LEADER (2) or ALL (3)");
        }

        request.Acks = acks;
        request.Partition = target.Partition;
        request.Line = target.Line ?? refusals;
        share.Enter(request.Bytes);
        lock (gate)
        {
            request.Line.Add(request);
            inFlightBytes += request.Bytes;
            inFlightBatches++;
            isFull = IsAtBound();
        }

        if (refusal is { } error)
        {
            Answer(request, PublishReceipt.Refused(error.Code, access.Leave(error).Detail));
            return;
        }

        try
        {
            request.Publish(this, partitions.Here);
        }
        catch (Exception thrown)
        {
            share.Leave(request.Bytes); // it has no answer
            Fail(thrown);
        }
    }

    /// <summary>Never fails: what goes wrong here ends the reader too.</summary>
    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        try
        {
            bool isLast = false;
            while (!isLast && !cancellationToken.IsCancellationRequested)
            {
                await answersCame.WaitAsync();
                isLast = TakeAnswers();
                if (sending.Count > 0)
                {
                    Send();
                    await answers.FlushAsync();
                }
            }
        }
        catch (Exception thrown)
        {
            Fail(thrown);
        }
    }

    /// <summary>Moves what can be answered into <c>sending</c>. True when nothing will come after it.</summary>
    private bool TakeAnswers()
    {
        lock (gate)
        {
            foreach (PublishLine line in readyLines)
            {
                line.IsReady = false;
                while (line.Take() is { } batch)
                {
                    sending.Add(batch);
                }
            }

            readyLines.Clear();
            return hasReadAll && inFlightBatches == sending.Count;
        }
    }

    /// <summary>Writes the answers at hand, and makes room for as many requests.</summary>
    private void Send()
    {
        long bytes = 0;
        foreach (PendingBatch batch in sending)
        {
            bytes += batch.Bytes;
            batch.Leader = batch.Receipt.Error.Code == ErrorCode.NotLeader ? partitions.LeaderOf(batch.Partition) : null;
            answers.Write(batch); // which gives it back to its pool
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
            roomCame.Set();
        }
    }

    private bool IsAtBound() => inFlightBytes >= limits.StreamInFlightBytes || inFlightBatches >= limits.StreamInFlightBatches;

    private void WakeBoth()
    {
        answersCame.Set();
        roomCame.Set();
    }
}
