using System.IO.Pipelines;
using System.Threading.Channels;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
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
internal sealed class Conversation(KafkaListener listener, IDuplexPipe connection, IKafkaClient client, KafkaLimits limits, TimeProvider time, ILogger log)
{
    private readonly RequestReader requests = new(connection.Input, client, limits, time);
    private readonly ClientNames names = new(listener.Broker, client);
    private readonly KeptTransactions transactions = new(listener.Broker.Transactions);
    private readonly ShareSession shares = new(listener.Broker.Groups);
    private readonly ReadAhead ahead = new((request, gone) => listener.Broker.Partitions.FetchAsync(request, gone), time);
    private readonly SaslSession logins = new(client);
    private readonly CancellationTokenSource ended = new();
    private readonly Channel<PendingAnswer> answers = Channel.CreateBounded<PendingAnswer>(new BoundedChannelOptions(limits.MaxPublishes) { SingleReader = true, SingleWriter = true });

    public async Task RunAsync(CancellationToken gone)
    {
        Task sending = SendAsync();
        try
        {
            await using CancellationTokenRegistration closing = gone.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), ended);
            await using CancellationTokenRegistration stopping = listener.Broker.Stopping.UnsafeRegister(static reader => ((RequestReader)reader!).Stop(), requests);
            await ReceiveAsync(ended.Token);
        }
        catch (Exception end) when (end is OperationCanceledException or IOException or ChannelClosedException)
        {
            // The client disconnected or timed out, so no error can be sent.
        }
        finally
        {
            answers.Writer.TryComplete();
            await sending;
            await ahead.DropAsync();
            await shares.EndAsync();
            requests.Dispose();
            ended.Dispose();
        }
    }

    private async Task ReceiveAsync(CancellationToken gone)
    {
        while (await requests.NextAsync() is { } frame)
        {
            if (frame.Header.Key == (short)ApiKey.ApiVersions && frame.Request is null)
            {
                await answers.Writer.WriteAsync(new PendingAnswer(VersionsFor(frame), Task.CompletedTask), CancellationToken.None);
                continue;
            }

            string? refusal = frame.Refusal ?? WhyNot(frame) ?? await OverQuotaAsync(frame, gone);
            TimeSpan throttled = refusal is null && frame.Request is ProduceRequest produce
                ? await CountAsync(produce, gone) : TimeSpan.Zero;

            // The session is checked after the quotas, which can delay a request. An expired session can still re-authenticate.
            refusal ??= frame.Request is SaslHandshakeRequest or SaslAuthenticateRequest ? null : client.RefuseSession()?.Detail;
            if (refusal is not null)
            {
                (frame.Request as ProduceRequest)?.Release();
                Refuse(refusal);
                return;
            }

            if (frame.Request is ProduceRequest { TransactionalId: not null } write)
            {
                // Before the request is handed over, so that later requests cannot overtake it.
                await write.EnterAsync(listener.Broker, names, isRaised: frame.Header.Version >= RaisedTransaction.FirstProduce);
            }

            PendingAnswer next = Begin(frame, throttled, gone);
            if (frame.Request is not ProduceRequest)
            {
                await next.Done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // SendAsync handles a failure
            }

            throttled = next.Answer.Throttled; // SendAsync owns the response from here on
            requests.IsTokenNext = logins.IsTokenNext;
            await answers.Writer.WriteAsync(next, CancellationToken.None); // SendAsync always drains the channel
            if (logins.HasFailed)
            {
                return; // Kafka also closes the connection, and some clients wait for that
            }

            if (frame.Request is ProduceRequest)
            {
                await client.Share.WaitAsync(gone);
            }

            if (throttled > TimeSpan.Zero)
            {
                await Task.Delay(throttled, time, gone); // enforced even if the client ignores throttle_time_ms
            }
        }

        if (requests.Refusal is { } broken)
        {
            Refuse(broken);
        }
    }

    private void Refuse(string why)
    {
        listener.Metrics.Refused();
        Log.ClientRefused(log, client.Address, why);
    }

    private string? WhyNot(in Frame frame) =>
        client.MustLogIn && frame.Api!.Key is not (ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate)
            ? $"{frame.Api.Key} request before authentication; use an API key as the SASL PLAIN or SCRAM password (security.protocol, sasl.mechanism)"
            : null;

    /// <summary>Builds the response to an unsupported ApiVersions version. The client retries with a listed version (KIP-511).</summary>
    private static Answer VersionsFor(in Frame frame)
    {
        Answer answer = new(frame.Header.Correlation, 0, isFlexible: false);
        ApiVersionsRequest.Write(answer, KafkaError.UnsupportedVersion);
        return answer;
    }

    private async ValueTask<string?> OverQuotaAsync(Frame frame, CancellationToken gone) =>
        client.MustLogIn || frame.Api!.Key is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate || await client.AdmitAsync(frame.Header.ClientId, gone) is not { } exceeded ? null : exceeded.Detail;

    private async ValueTask<TimeSpan> CountAsync(ProduceRequest produce, CancellationToken gone)
    {
        try
        {
            return await client.CountAsync(QuotaResource.PublishRate, produce.Bytes, gone);
        }
        catch (OperationCanceledException)
        {
            produce.Release();
            throw;
        }
    }

    private PendingAnswer Begin(in Frame frame, TimeSpan throttled, CancellationToken gone)
    {
        Api api = frame.Api!;
        short version = frame.Header.Version;
        Answer answer = frame.Request is SaslAuthenticateRequest { IsBare: true } ? new Answer()
            : new Answer(frame.Header.Correlation, version, api.IsFlexible(version), hasPlainHeader: api.Key == ApiKey.ApiVersions);
        answer.Throttled = throttled;
        return new PendingAnswer(answer, ServeAsync(api, frame, answer, gone)) { IsSilent = frame.Request is ProduceRequest { Acks: 0 } };
    }

    /// <summary>Handles a request. Runs synchronously up to the first await, which keeps Produce requests in order.</summary>
    private async Task ServeAsync(Api api, Frame frame, Answer answer, CancellationToken gone)
    {
        bool isAlone = frame.Request is not ProduceRequest; // Produce requests overlap and are not tracked individually
        if (isAlone)
        {
            client.Begin(frame.Header.ClientId, api.IsAct ? api.Name : null);
        }

        (IPublishShare? share, int bytes) = frame.Request is ProduceRequest produce ? (client.Share, produce.Bytes) : (null, 0);
        share?.Enter(bytes);
        string result = "ok";
        try
        {
            await (frame.Request is SaslHandshakeRequest or SaslAuthenticateRequest ? logins.AnswerAsync(frame.Request, answer, gone)
                : listener.AnswerAsync(frame.Request!, answer, names, client, transactions, shares, ahead, gone));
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
        await using ITimer patience = time.CreateTimer(static ended => ((CancellationTokenSource)ended!).Cancel(), ended, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        bool isOpen = true;
        await foreach (PendingAnswer next in answers.Reader.ReadAllAsync(CancellationToken.None))
        {
            using Answer answer = next.Answer;
            try
            {
                await next.Done;
                if (isOpen && !next.IsSilent)
                {
                    await answer.SendAsync(connection.Output, patience, limits.RequestTimeout, ended.Token);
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
    private sealed record PendingAnswer(Answer Answer, Task Done)
    {
        /// <summary>Whether the client expects no response.</summary>
        public bool IsSilent { get; init; }
    }
}
