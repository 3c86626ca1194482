using System.IO.Pipelines;
using System.Threading.Channels;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Shares;
using GoQueue.Kafka.Topics;
using GoQueue.Kafka.Transactions;
using GoQueue.Metadata.Tenants;
using Microsoft.Extensions.Logging;

namespace GoQueue.Kafka.Serving;

/// <summary>
/// One Kafka client connection. Requests are handled sequentially, as in Kafka. Only Produce requests run concurrently, and they are
/// submitted in order. Responses are sent in request order.
/// </summary>
internal sealed class KafkaConnection(
    KafkaListener listener,
    IDuplexPipe connection,
    IKafkaClient client,
    KafkaLimits limits,
    TimeProvider time,
    ILogger log
)
{
    private static readonly TimeSpan RoomCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly RequestReader requests = new(connection.Input, client, limits, time);
    private readonly ClientNames names = new(listener.Broker, client);
    private readonly KeptTransactions transactions = new(listener.Broker.Transactions, () => listener.Broker.Image);
    private readonly ShareSessions shares = new(listener.Broker, listener.ShareSessions);
    private readonly HeartbeatSession heartbeats = new();
    private readonly ReadAhead ahead = new(
        (request, cancellationToken) => listener.Broker.Partitions.FetchAsync(request, cancellationToken),
        time
    );
    private readonly ProduceBackpressure backpressure = new(listener.Broker, client, time);
    private readonly SaslSession logins = new(client);
    private readonly CancellationTokenSource ended = new();
    private readonly Channel<PendingResponse> responses = Channel.CreateBounded<PendingResponse>(
        new BoundedChannelOptions(limits.MaxPublishes) { SingleReader = true, SingleWriter = true }
    );

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Task sending = SendAsync();
        try
        {
            await using CancellationTokenRegistration closing = cancellationToken.UnsafeRegister(
                static ended => ((CancellationTokenSource)ended!).Cancel(),
                ended
            );
            await using CancellationTokenRegistration stopping = listener.Broker.Stopping.UnsafeRegister(
                static reader => ((RequestReader)reader!).Stop(),
                requests
            );
            await ReceiveAsync(ended.Token);
        }
        catch (Exception end) when (end is OperationCanceledException or IOException or ChannelClosedException)
        {
            // The client disconnected or timed out, so no error can be sent.
        }
        finally
        {
            responses.Writer.TryComplete();
            await sending;
            await ahead.DropAsync();
            await shares.CloseAsync(isByClient: !listener.Broker.Stopping.IsCancellationRequested);
            requests.Dispose();
            ended.Dispose();
        }
    }

    private async Task ReceiveAsync(CancellationToken cancellationToken)
    {
        while (await requests.NextAsync() is { } received)
        {
            Frame frame = received.Request is { } request ? received with { Request = RequestLists.WithoutDuplicates(request) } : received;
            if (frame.Header.Key == (short)ApiKey.ApiVersions && frame.Request is null)
            {
                await responses.Writer.WriteAsync(new PendingResponse(VersionsFor(frame), Task.CompletedTask), CancellationToken.None);
                continue;
            }

            string? rejection = frame.RejectionReason
                ?? RequestLists.CheckLimits(frame.Request!)
                ?? CheckAuthenticated(frame)
                ?? await OverQuotaAsync(frame, cancellationToken);
            TimeSpan throttled =
                rejection is null && frame.Request is ProduceRequest produce ? await PaceAsync(produce, cancellationToken) : TimeSpan.Zero;

            while (rejection is null && frame.Api!.IsAudited && client.AuditDebt is { Ticks: > 0 } debt)
            {
                await Task.Delay(debt + TimeSpan.FromMilliseconds(1), time, cancellationToken);
            }

            while (rejection is null && frame.Request is FetchRequest or ShareFetchRequest && !client.HasRoomForResponse())
            {
                await Task.Delay(RoomCheckInterval, time, cancellationToken);
            }

            rejection ??= frame.Api!.IsAudited ? (await client.ConfirmSessionAsync(cancellationToken))?.Detail : null;

            // The session is checked after the quotas, which can delay a request. An expired session can still re-authenticate.
            rejection ??= frame.Request is SaslHandshakeRequest or SaslAuthenticateRequest ? null : client.CheckSession()?.Detail;
            if (rejection is not null)
            {
                (frame.Request as ProduceRequest)?.Release();
                Refuse(rejection);
                return;
            }

            if (frame.Request is ProduceRequest { TransactionalId: not null } write)
            {
                // Before the request is handed over, so that later requests cannot overtake it.
                await write.ResolveTransactionsAsync(
                    listener.Broker,
                    names,
                    isRaised: frame.Header.Version >= TransactionProtocolV2.FirstProduce
                );
            }

            PendingResponse next = Begin(frame, throttled, cancellationToken);
            if (frame.Request is not ProduceRequest)
            {
                await next.Done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // SendAsync handles a failure

                // Without room, the connection closes instead of sending the response.
                bool isAdmitted = client.TryHoldResponse(next.Response.Length, out IDisposable? hold);
                next = isAdmitted ? next with { Hold = hold } : next with { Done = Task.FromCanceled(new CancellationToken(true)) };
            }

            throttled = next.Response.Throttled; // SendAsync owns the response from here on
            requests.IsTokenNext = logins.IsTokenNext;
            await responses.Writer.WriteAsync(next, CancellationToken.None); // SendAsync always drains the channel
            if (logins.HasFailed)
            {
                return; // Kafka also closes the connection, and some clients wait for that
            }

            if (frame.Request is ProduceRequest)
            {
                await client.Share.WaitAsync(cancellationToken);
            }

            if (throttled > TimeSpan.Zero)
            {
                await Task.Delay(throttled, time, cancellationToken); // enforced even if the client ignores throttle_time_ms
            }
        }

        if (requests.RejectionReason is { } broken)
        {
            Refuse(broken);
        }
    }

    private void Refuse(string reason)
    {
        listener.Metrics.Refused();
        Log.ClientRefused(log, client.Address, reason);
    }

    private string? CheckAuthenticated(in Frame frame) =>
        client.MustLogIn && frame.Api!.Key is not (ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate)
            ? $"{frame.Api.Key} request before authentication; use an API key as the SASL PLAIN or SCRAM password (security.protocol, sasl.mechanism)"
            : null;

    /// <summary>Builds the response to an unsupported ApiVersions version. The client retries with a listed version (KIP-511).</summary>
    private static ResponseWriter VersionsFor(in Frame frame)
    {
        ResponseWriter writer = new(frame.Header.Correlation, 0, isFlexible: false);
        ApiVersionsRequest.Write(writer, KafkaError.UnsupportedVersion);
        return writer;
    }

    private async ValueTask<string?> OverQuotaAsync(Frame frame, CancellationToken cancellationToken) =>
        client.MustLogIn
        || frame.Api!.Key is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate
        || await client.AdmitAsync(frame.Header.ClientId, cancellationToken) is not { } exceeded
            ? null
            : exceeded.Detail;

    private async ValueTask<TimeSpan> PaceAsync(ProduceRequest produce, CancellationToken cancellationToken)
    {
        try
        {
            TimeSpan throttled = await client.CountAsync(QuotaResource.PublishRate, produce.Bytes, cancellationToken);
            await backpressure.WaitAsync(produce, cancellationToken);
            return throttled;
        }
        catch (OperationCanceledException)
        {
            produce.Release();
            throw;
        }
    }

    private PendingResponse Begin(in Frame frame, TimeSpan throttled, CancellationToken cancellationToken)
    {
        Api api = frame.Api!;
        short version = frame.Header.Version;
        ResponseWriter writer = frame.Request is SaslAuthenticateRequest { IsBare: true }
            ? new ResponseWriter()
            : new ResponseWriter(frame.Header.Correlation, version, api.IsFlexible(version), hasPlainHeader: api.Key == ApiKey.ApiVersions);
        writer.Throttled = throttled;
        return new PendingResponse(writer, ServeAsync(api, frame, writer, cancellationToken))
        {
            IsSilent = frame.Request is ProduceRequest { Acks: 0 },
        };
    }

    /// <summary>Handles a request. Runs synchronously up to the first await, which keeps Produce requests in order.</summary>
    private async Task ServeAsync(Api api, Frame frame, ResponseWriter writer, CancellationToken cancellationToken)
    {
        bool isAlone = frame.Request is not ProduceRequest; // Produce requests overlap and are not tracked individually
        if (isAlone)
        {
            client.Begin(frame.Header.ClientId, api.IsAudited ? api.Name : null);
        }

        (IPublishShare? share, int bytes) = frame.Request is ProduceRequest produce ? (client.Share, produce.Bytes) : (null, 0);
        share?.Enter(bytes);
        string result = "unknown: the request was aborted or failed";
        try
        {
            await (
                frame.Request is SaslHandshakeRequest or SaslAuthenticateRequest
                    ? logins.HandleAsync(frame.Request, writer, cancellationToken)
                    : listener.HandleAsync(
                        frame.Request!,
                        writer,
                        names,
                        client,
                        transactions,
                        shares,
                        heartbeats,
                        ahead,
                        cancellationToken
                    )
            );
            result = api.IsAudited ? AuditResult.Of(frame.Request!, writer) : result;
        }
        catch (ResponseTooLargeException tooLarge)
        {
            Refuse($"{api.Name}: {tooLarge.Message}");
            throw;
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or IOException))
        {
            result = "failed";
            Log.RequestFailed(log, client.Address, api.Name, failure);
            throw new IOException("the request failed; the client retries on a new connection", failure);
        }
        finally
        {
            share?.Leave(bytes);
            listener.Metrics.Served(api);
            if (isAlone)
            {
                await client.EndAsync(result);
            }
        }
    }

    private async Task SendAsync()
    {
        await using ITimer timeout = time.CreateTimer(
            static ended => ((CancellationTokenSource)ended!).Cancel(),
            ended,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        bool isOpen = true;
        await foreach (PendingResponse next in responses.Reader.ReadAllAsync(CancellationToken.None))
        {
            using ResponseWriter writer = next.Response;
            using IDisposable? hold = next.Hold;
            try
            {
                await next.Done;
                if (isOpen && !next.IsSilent)
                {
                    await writer.SendAsync(connection.Output, timeout, limits.RequestTimeout, ended.Token);
                }
            }
            catch (Exception end) when (end is OperationCanceledException or IOException)
            {
                isOpen = false;
                await ended.CancelAsync();
                requests.Stop();
            }
        }
    }

    /// <param name="Done">Completes when the response is ready to send.</param>
    private sealed record PendingResponse(ResponseWriter Response, Task Done)
    {
        /// <summary>Whether the client expects no response.</summary>
        public bool IsSilent { get; init; }

        public IDisposable? Hold { get; init; }
    }
}
