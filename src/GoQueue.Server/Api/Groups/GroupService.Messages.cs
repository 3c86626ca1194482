using Google.Protobuf.Collections;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Grpc;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>Leasing and settling messages.</summary>
internal sealed partial class GroupService
{
    private const int DefaultMessages = 500;
    private const int DefaultBytes = 1 << 20;

    public async ValueTask<Result<V1.GroupsPollResponse>> PollAsync(
        V1.GroupsPollRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        ReceivedDeliveries? received = null;
        if (request.HasReceived && !ReceivedDeliveries.TryParse(request.Received, out received))
        {
            throw GrpcErrors.Of(MessageLeasing.NotReceived);
        }

        List<Receipt?> acks = Receipts(request.AckReceipts, request.AckLeases);

        PollRequest poll = new(
            request.Group,
            request.HasMember ? null : request.Topics,
            request.MaxMessages == 0 ? DefaultMessages : request.MaxMessages,
            request.MaxBytes == 0 ? DefaultBytes : request.MaxBytes,
            PollAcknowledgements.LimitWait(TimeFields.DurationOf(request.WaitMs), acks),
            request.HasVisibilityMs ? TimeFields.DurationOf(request.VisibilityMs) : null
        )
        {
            Start = StartOf(request.Start),
            Order = OrderOf(request.Order),
            IsResumed = request.Resume,
            MayRedrive = true, // the server cannot distinguish the redrive of an older .NET client from other polls
            Received = received,
            Acknowledged = PollAcknowledgements.CountMessages(acks),

            Consumer = request.Consumer.Length > 0 ? request.Consumer : GroupMapping.HostOf(http),
            Member = request.HasMember ? new MemberIdentity(request.Member, request.Epoch) : null,
        };
        bool overlaps =
            request is { OverlapAcks: true, HasMember: false }
            && acks.Count is > 0 and <= PollAcknowledgements.MaxWhileWaiting
            && broker.Image.Level >= FeatureLevel.SharedCommits;
        (Result<IReadOnlyList<SettleOutcome>> acked, Result<PollResult> found) = overlaps
            ? await pollAcks.OverlapAsync(http, poll, acks, cancellationToken)
            : await AckThenPollAsync(http, poll, acks, cancellationToken);
        PollResult polled = found.OrThrowRpc();
        http.Response.RegisterForDispose(polled); // The response references these buffers and is sent after this method returns.
        V1.GroupsPollResponse response =
            request.Format == V1.SubscribeFormat.Batches ? PollResponseBuilder.AsBatches(polled) : PollResponseBuilder.AsMessages(polled);
        response.GroupVisibilityMs = broker.Image.TryGetGroup(request.Group, out GroupImage? group)
            ? group.Settings?.VisibilityMillis ?? 0
            : 0;
        response.AckResults.Add(ToResults(acked.Value));
        response.AcceptsAcks = broker.Image.Level >= FeatureLevel.PollAcknowledgements; // below that level, the next poll may reach an older node
        return response;
    }

    public async ValueTask<Result<V1.GroupsAckResponse>> AckAsync(
        V1.GroupsAckRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        SettleRequest settle = new(request.Group, Settlement.Acknowledge, Receipts(request.Receipts, request.Leases))
        {
            Result = request.HasResult ? request.Result : null,
        };
        return new V1.GroupsAckResponse { Results = { await SettleAsync(settle, request.Transaction, http, cancellationToken) } };
    }

    public async ValueTask<Result<V1.GroupsNackResponse>> NackAsync(
        V1.GroupsNackRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TimeSpan? delay = leasing
            .RedeliveryDelayOf(
                request.HasDelayMs ? request.DelayMs : null,
                request.HasDeliverAtMs ? new UnixMillis(request.DeliverAtMs) : null
            )
            .OrThrowRpc();
        SettleRequest settle = new(
            request.Group,
            Settlement.Return,
            Receipts(request.Receipts, request.Leases),
            delay,
            request.HasReason ? request.Reason : null
        );
        return new V1.GroupsNackResponse { Results = { await SettleAsync(settle, request.Transaction, http, cancellationToken) } };
    }

    public async ValueTask<Result<V1.GroupsSnoozeResponse>> SnoozeAsync(
        V1.GroupsSnoozeRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        SettleRequest settle = new(
            request.Group,
            Settlement.Snooze,
            Receipts(request.Receipts, request.Leases),
            TimeFields.DurationOf(request.DelayMs),
            request.HasReason ? request.Reason : null
        );
        return new V1.GroupsSnoozeResponse { Results = { await SettleAsync(settle, transaction: null, http, cancellationToken) } };
    }

    public async ValueTask<Result<V1.GroupsRejectResponse>> RejectAsync(
        V1.GroupsRejectRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        SettleRequest settle = new(
            request.Group,
            Settlement.Reject,
            Receipts(request.Receipts, request.Leases),
            Reason: request.HasReason ? request.Reason : null
        );
        return new V1.GroupsRejectResponse { Results = { await SettleAsync(settle, request.Transaction, http, cancellationToken) } };
    }

    public async ValueTask<Result<V1.GroupsSetVisibilityResponse>> SetVisibilityAsync(
        V1.GroupsSetVisibilityRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        SettleRequest settle = leasing
            .ToSetVisibility(request.Group, Receipts(request.Receipts, request.Leases), request.VisibilityMs, request.Unstarted)
            .OrThrowRpc();
        settle = request.HasProgress ? settle with { Progress = request.Progress } : settle;
        return new V1.GroupsSetVisibilityResponse { Results = { await SettleAsync(settle, transaction: null, http, cancellationToken) } };
    }

    /// <exception cref="RpcException">The whole request was rejected, or all receipts failed with the same error.</exception>
    private async Task<IEnumerable<V1.SettleResult>> SettleAsync(
        SettleRequest request,
        V1.Transaction? transaction,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        request = request with { Transaction = await transactions.EnterAsync(transaction, cancellationToken) };
        IReadOnlyList<SettleOutcome> outcomes = (await leasing.SettleAsync(http, request, cancellationToken)).OrThrowRpc();
        Error first = outcomes[0].Error;
        if (first.Code != ErrorCode.None && outcomes.All(outcome => outcome.Error.Code == first.Code))
        {
            throw GrpcErrors.Of(first);
        }

        return ToResults(outcomes);
    }

    private async ValueTask<(Result<IReadOnlyList<SettleOutcome>> Acked, Result<PollResult> Polled)> AckThenPollAsync(
        HttpContext http,
        PollRequest poll,
        List<Receipt?> acks,
        CancellationToken cancellationToken
    )
    {
        long arrived = time.GetTimestamp();
        Result<IReadOnlyList<SettleOutcome>> acked = await pollAcks.SettleAsync(http, poll.Group, acks, cancellationToken);
        poll = poll with { Age = time.GetElapsedTime(arrived) };
        return PollAcknowledgements.AllSucceeded(acked.OrThrowRpc())
            ? (acked, await leasing.PollAsync(http, poll, sendsHeaders: acks.Count > 0, cancellationToken))
            : (acked, new PollResult([]) { Received = poll.Received ?? ReceivedDeliveries.Nothing });
    }

    private static IEnumerable<V1.SettleResult> ToResults(IReadOnlyList<SettleOutcome> outcomes) =>
        outcomes.Select(static outcome =>
            outcome.Error.Code == ErrorCode.None
                ? new V1.SettleResult
                {
                    LeaseExpiresMs = Math.Max(0, outcome.LeaseExpiresAt.Value),
                    CancelledOffsets = { outcome.Cancelled?.Select(static offset => offset.Value) ?? [] },
                }
                : new V1.SettleResult { Error = (V1.ErrorCode)outcome.Error.Code, Detail = outcome.Error.WithoutPaths().Detail }
        );

    /// <summary>
    /// Returns the text receipts followed by the leases. A malformed entry becomes null, which the broker reports as an unknown receipt.
    /// </summary>
    private static List<Receipt?> Receipts(RepeatedField<string> texts, RepeatedField<V1.PartitionLeases> leases)
    {
        List<Receipt?> receipts = [.. texts.Select(static text => Receipt.TryParse(text, out Receipt receipt) ? receipt : (Receipt?)null)];
        foreach (V1.PartitionLeases partition in leases)
        {
            bool isPartition = TopicId.TryParse(partition.TopicId, out TopicId topic) && partition.Partition >= 0;
            TopicPartition id = new(topic, new PartitionIndex(partition.Partition));
            receipts.AddRange(
                partition.Leases.Select(lease =>
                    isPartition && lease is { FirstOffset: >= 0 and <= long.MaxValue - int.MaxValue, Count: > 0 }
                        ? new Receipt(id, new Offset(lease.FirstOffset), lease.Count, lease.Delivery)
                        : (Receipt?)null
                )
            );
        }

        return receipts;
    }
}
