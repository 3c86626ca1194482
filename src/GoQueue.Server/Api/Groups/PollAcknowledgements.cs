using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary>The acknowledgements that a REST or gRPC poll carries (ADR 0086). They take the path of a separate request.</summary>
internal sealed class PollAcknowledgements(MessageLeasing leasing, QuotaGate quotas)
{
    /// <summary>The response header with the number of acknowledged items. It is set only if all of them succeeded.</summary>
    public const string Header = "goqueue-acked";

    /// <summary>A waiting poll keeps its acknowledgements in memory. With this many, they take less than the poll itself.</summary>
    public const int MaxWhileWaiting = 64;

    private const string PendingHeader = "goqueue-acks-pending";
    private const string ErrorsTrailer = "goqueue-ack-results";

    /// <summary>Returns the time that a poll with these acknowledgements may wait. An invalid time stays, so that it is rejected.</summary>
    public static TimeSpan LimitWait(TimeSpan wait, IReadOnlyList<Receipt?> receipts) =>
        receipts.Count > MaxWhileWaiting && wait.TotalMilliseconds is > 0 and <= MessageLeasing.MaxWaitMillis ? TimeSpan.Zero : wait;

    /// <summary>Returns whether the poll may go on. Otherwise it responds immediately, so that the client learns of the failure.</summary>
    public static bool AllSucceeded(IReadOnlyList<SettleOutcome> outcomes) => outcomes.All(static one => one.Error.Code == ErrorCode.None);

    /// <inheritdoc cref="PollRequest.Acknowledged"/>
    public static long CountMessages(IReadOnlyList<Receipt?> receipts) => receipts.Sum(static receipt => (long)(receipt?.Count ?? 0));

    /// <summary>Returns one outcome per receipt, or the error of an acknowledgement that is rejected as a whole.</summary>
    public async ValueTask<Result<IReadOnlyList<SettleOutcome>>> SettleAsync(
        HttpContext http,
        string group,
        IReadOnlyList<Receipt?> receipts,
        CancellationToken cancellationToken
    )
    {
        if (receipts.Count == 0)
        {
            return Array.Empty<SettleOutcome>();
        }

        if (await quotas.EnterAsync(http, QuotaResource.RequestRate, 1) is { } exceeded)
        {
            return exceeded;
        }

        SettleRequest request = new(group, Settlement.Acknowledge, receipts) { PrecedesPoll = true };
        return Confirm(http, await leasing.SettleAsync(http, request, cancellationToken));
    }

    /// <summary>
    /// Acknowledges and polls concurrently. If the poll ends first, there are no outcomes, and a trailer has the error codes instead.
    /// </summary>
    public async Task<(Result<IReadOnlyList<SettleOutcome>> Acked, Result<PollResult> Polled)> OverlapAsync(
        HttpContext http,
        PollRequest poll,
        IReadOnlyList<Receipt?> receipts,
        CancellationToken cancellationToken
    )
    {
        if (await quotas.EnterAsync(http, QuotaResource.RequestRate, 1) is { } exceeded)
        {
            return (exceeded, exceeded);
        }

        SettleRequest request = new(poll.Group, Settlement.Acknowledge, receipts) { PrecedesPoll = true, MayShareCommit = true };
        Task<Result<IReadOnlyList<SettleOutcome>>> settling = leasing.SettleAsync(http, request, CancellationToken.None).AsTask();
        using CancellationTokenSource failed = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<Result<PollResult>> polling = leasing.PollAsync(http, poll, sendsHeaders: false, failed.Token).AsTask();
        if (await Task.WhenAny(settling, polling) == polling && await polling is { IsOk: true } early)
        {
            http.Response.Headers[PendingHeader] = "1";
            http.Features.Set(new LateTrailer(ErrorsTrailer, async () => CodesOf(EachOf(await settling, receipts.Count))));
            return (Array.Empty<SettleOutcome>(), early);
        }

        Result<IReadOnlyList<SettleOutcome>> acked = Confirm(http, EachOf(await settling, receipts.Count));
        if (!AllSucceeded(acked.Value))
        {
            await failed.CancelAsync();
        }

        try
        {
            return (acked, await leasing.SendHeadersDuringAsync(http, polling));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (acked, new PollResult([]));
        }
    }

    /// <summary>The poll may already have leases, so the call cannot fail as a whole.</summary>
    private static SettleOutcome[] EachOf(Result<IReadOnlyList<SettleOutcome>> settled, int count) =>
        [.. settled.IsOk ? settled.Value : Enumerable.Repeat(new SettleOutcome(settled.Error, UnixMillis.None), count)];

    private static string CodesOf(SettleOutcome[] outcomes) =>
        string.Join(',', outcomes.Select(static one => one.Error.Code == ErrorCode.None ? "OK" : ErrorCodes.Name(one.Error.Code)));

    private static Result<IReadOnlyList<SettleOutcome>> Confirm(HttpContext http, Result<IReadOnlyList<SettleOutcome>> settled)
    {
        if (!settled.TryGet(out IReadOnlyList<SettleOutcome>? outcomes, out _))
        {
            return settled;
        }

        if (!AllSucceeded(outcomes))
        {
            return outcomes
                .Select(one => one.Error.Code == ErrorCode.None ? one : one with { Error = http.ToExternal(one.Error) })
                .ToArray();
        }

        http.Response.Headers[Header] = outcomes.Count.ToString(CultureInfo.InvariantCulture);
        return settled;
    }
}
