using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// Leases and settles messages for all protocols. Validates requests, filters out expired messages, and releases the leases of callers that
/// disconnected.
/// </summary>
internal sealed class MessageLeasing(BrokerPorts broker, Authorizer access, QuotaGate quotas, TimeProvider time)
{
    public const int MaxMessages = 10_000;
    public const int MaxReceipts = 10_000;
    public const int MaxBytes = 32 << 20;
    public const int MaxWaitMillis = 30_000;

    public static readonly Error NotReceived = new(
        ErrorCode.InvalidArgument,
        "received is malformed: send the value from the poll response unchanged"
    );

    /// <summary>
    /// After this many attempts that find only expired messages, a poll leases more messages at a time to skip them faster.
    /// </summary>
    private const int PollsBeforeWidening = 4;

    /// <summary>How long a poll skips expired messages, unless its wait time is longer. The next poll continues from there.</summary>
    private static readonly TimeSpan MaxSkipTime = TimeSpan.FromSeconds(10);

    /// <summary>Leases messages. The caller disposes the result. Codes: InvalidArgument and those of the broker.</summary>
    public async ValueTask<Result<PollResult>> PollAsync(HttpContext http, PollRequest request, CancellationToken callerGone)
    {
        if (await quotas.EnterAsync(http, QuotaResource.ReadRate, 0) is { } exceeded)
        {
            return exceeded;
        }

        Result<PollResult> polled = await PollAsync(request, callerGone);
        await quotas.ChargeReadAsync(
            http,
            polled.IsOk ? polled.Value.Partitions.Sum(static partition => partition.Slices.Sum(static slice => (long)slice.Length)) : 0
        );
        if (!polled.TryGet(out PollResult? found, out _))
        {
            return polled;
        }

        // The credential or an ACL can end during the wait. A member also receives the topics of its group, which it may have no right to.
        Error? rejection = access.Reauthorize(http, AccessActions.Consume, ResourceKind.Group, request.Group);
        foreach (PolledPartition partition in found.Partitions)
        {
            rejection ??= access.Reauthorize(http, AccessActions.Consume, ResourceKind.Topic, partition.Topic);
        }

        if (rejection is not { } denied)
        {
            return polled;
        }

        await ReleaseAsync(request.Group, found);
        found.Dispose();
        return denied;
    }

    private async ValueTask<Result<PollResult>> PollAsync(PollRequest request, CancellationToken callerGone)
    {
        if (Validate(request) is { } error)
        {
            return error;
        }

        long started = time.GetTimestamp();
        int width = request.MaxMessages;
        for (int polls = 1; ; polls++)
        {
            TimeSpan left = request.MaxWait - time.GetElapsedTime(started);
            Result<PollResult> polled = await broker.Api.Groups.PollAsync(
                request with
                {
                    MaxWait = left > TimeSpan.Zero ? left : TimeSpan.Zero,
                    MaxMessages = width,
                },
                callerGone
            );
            if (!polled.TryGet(out PollResult? found, out _))
            {
                return polled;
            }

            PollResult living = await EndExpiredAsync(request.Group, found);
            if (callerGone.IsCancellationRequested)
            {
                await ReleaseAsync(request.Group, living);
                living.Dispose();
                callerGone.ThrowIfCancellationRequested();
            }

            if (living.MessageCount > request.MaxMessages)
            {
                if (await WithdrawAsync(request.Group, living) is { Code: not ErrorCode.None } failed)
                {
                    living.Dispose();
                    return new Error(ErrorCode.OutcomeUnknown, failed.Detail);
                }

                (width, polls) = (request.MaxMessages, 0);
            }
            else if (
                living.MessageCount > 0
                || found.MessageCount == 0
                || (left <= TimeSpan.Zero && time.GetElapsedTime(started) >= MaxSkipTime)
            )
            {
                return living;
            }
            else if (polls >= PollsBeforeWidening && broker.Image.Level >= FormatLevel.Two)
            {
                width = Math.Min(2 * width, MaxMessages);
            }

            living.Dispose();
            request = request with { Received = request.Received is null ? null : living.Received };
        }
    }

    /// <summary>Computes the redelivery delay of nacked messages. Codes: InvalidArgument if both a delay and a time are given.</summary>
    /// <param name="delayMillis">The delay, or null.</param>
    /// <param name="deliverAt">The delivery time on this node's clock, or null.</param>
    /// <returns>Null for the backoff of the topic.</returns>
    public Result<TimeSpan?> RedeliveryDelayOf(long? delayMillis, UnixMillis? deliverAt) =>
        delayMillis is not null && deliverAt is not null
            ? new Error(ErrorCode.InvalidArgument, "a delay and a delivery time are mutually exclusive: specify only one")
        : deliverAt is { } at ? TimeSpan.FromMilliseconds(Math.Max(0, at.Value - UnixMillis.From(time).Value))
        : delayMillis is { } delay ? TimeSpan.FromMilliseconds(delay)
        : (TimeSpan?)null;

    /// <summary>Settles messages and returns one outcome per receipt, in order. Codes: InvalidArgument and those of the broker.</summary>
    public ValueTask<Result<IReadOnlyList<SettleOutcome>>> SettleAsync(
        HttpContext http,
        SettleRequest request,
        CancellationToken cancellationToken
    ) =>
        (Validate(request) ?? Authorize(http, ref request)) is { } error
            ? new(error)
            : broker.Api.Groups.SettleAsync(request, cancellationToken);

    /// <summary>
    /// Releases the leases of an undelivered response. The messages become available immediately, without counting as a failure.
    /// </summary>
    public async ValueTask ReleaseAsync(string group, PollResult polled)
    {
        Receipt?[] receipts =
        [
            .. polled.Partitions.SelectMany(partition => partition.Leases.Select(lease => (Receipt?)ReceiptOf(partition, lease))),
        ];
        if (receipts.Length > 0)
        {
            // If this fails, the messages are redelivered when their leases expire.
            await broker.Api.Groups.SettleAsync(
                new SettleRequest(group, Settlement.Extend, receipts, TimeSpan.Zero),
                CancellationToken.None
            );
        }
    }

    public static Receipt ReceiptOf(PolledPartition partition, LeasedRange lease) =>
        new(partition.Partition, lease.First, lease.Count, lease.Delivery);

    /// <summary>
    /// A receipt contains a topic id that the caller can choose freely, so each topic is authorized here. A receipt of a topic that this
    /// node does not know cannot be authorized, and is replaced by null, for which the broker returns UnknownReceipt.
    /// </summary>
    private Error? Authorize(HttpContext http, ref SettleRequest request)
    {
        if (!access.IsOn)
        {
            return null;
        }

        MetadataImage image = broker.Image;
        Receipt?[]? known = null;
        TopicId? allowed = null;
        for (int i = 0; i < request.Receipts.Count; i++)
        {
            if (request.Receipts[i]?.Partition.Topic is not { } id || id == allowed)
            {
                continue;
            }

            if (!image.TryGetTopic(id, out TopicImage? topic))
            {
                (known ??= [.. request.Receipts])[i] = null;
                continue;
            }

            if (access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, topic.Name) is { } denied)
            {
                return access.IsVisible(http, ResourceKind.Topic, topic.Name)
                    ? denied
                    : denied with
                    {
                        Detail = $"{http.Caller()} may not consume the topic of receipt {i + 1}",
                    };
            }

            allowed = id;
        }

        request = known is null ? request : request with { Receipts = known };
        return null;
    }

    /// <summary>In reverse order, because releasing a message revokes the later leases of its key.</summary>
    private async ValueTask<Error> WithdrawAsync(string group, PollResult polled)
    {
        Receipt?[] receipts =
        [
            .. polled.Partitions.SelectMany(partition => partition.Leases.Reverse().Select(lease => (Receipt?)ReceiptOf(partition, lease))),
        ];
        Result<IReadOnlyList<SettleOutcome>> outcomes = await broker.Api.Groups.SettleAsync(
            new SettleRequest(group, Settlement.Withdraw, receipts),
            CancellationToken.None
        );
        return outcomes.IsOk
            ? outcomes
                .Value.FirstOrDefault(static one =>
                    one.Error.Code is not (ErrorCode.None or ErrorCode.LeaseExpired or ErrorCode.UnknownReceipt)
                )
                .Error
            : outcomes.Error;
    }

    private async ValueTask<PollResult> EndExpiredAsync(string group, PollResult polled)
    {
        UnixMillis now = UnixMillis.From(time);
        List<Receipt?> expired = [];
        PolledPartition[] living = [.. polled.Partitions.Select(partition => ExpiredMessages.TakeOut(partition, now, expired))];
        if (expired.Count == 0)
        {
            return polled;
        }

        // If this fails, a later poll expires the messages after their leases end.
        await broker.Api.Groups.SettleAsync(new SettleRequest(group, Settlement.Expire, expired), CancellationToken.None);
        return new PollResult(living) { Received = polled.Received }; // takes ownership of the buffers
    }

    private static Error? Validate(PollRequest request) =>
        request.Member is null && request.Topics is null or []
            ? new Error(
                ErrorCode.InvalidArgument,
                "the request specifies nothing to read: specify a topic, or the member and epoch from the join response"
            )
            : CheckRange("messages", request.MaxMessages, 1, MaxMessages)
                ?? CheckRange("bytes", request.MaxBytes, 1, MaxBytes)
                ?? CheckRange("ms of wait time", request.MaxWait.TotalMilliseconds, 0, MaxWaitMillis)
                ?? CheckRange("ms of visibility timeout", request.Visibility?.TotalMilliseconds ?? 1, 1, TopicSettings.LongestLeaseMillis);

    private static Error? Validate(SettleRequest request) =>
        CheckRange("receipts", request.Receipts.Count, 1, MaxReceipts)
        ?? CheckRange("milliseconds", request.Delay?.TotalMilliseconds ?? 0, 0, TopicSettings.LongestLeaseMillis);

    private static Error? CheckRange(string what, double value, int least, int most) =>
        value >= least && value <= most ? null : new Error(ErrorCode.InvalidArgument, $"{value} {what}: use {least} to {most}");
}
