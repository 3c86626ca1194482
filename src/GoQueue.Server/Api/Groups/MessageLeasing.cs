using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// Leases and settles messages for REST and gRPC. Validates and authorizes requests, and releases the leases of responses that are not
/// sent.
/// </summary>
internal sealed class MessageLeasing(BrokerPorts broker, Authorizer access, QuotaGate quotas, ResponseMemory memory, TimeProvider time)
{
    public const int MaxMessages = 10_000;
    public const int MaxReceipts = 10_000;
    public const int MaxBytes = 32 << 20;
    public const int MaxWaitMillis = 30_000;

    /// <summary>
    /// A poll that returns sooner sends its headers with the response, which saves a write. The delay uses the system clock, because the
    /// clock of a test broker can stand still.
    /// </summary>
    private static readonly TimeSpan HeaderDelay = TimeSpan.FromMilliseconds(50);

    public static readonly Error NotReceived = new(
        ErrorCode.InvalidArgument,
        "received is malformed: send the value from the poll response unchanged"
    );

    /// <summary>Leases messages. The caller disposes the result. Codes: InvalidArgument and those of the broker.</summary>
    /// <param name="sendsHeaders">Whether the response headers are sent while the poll waits.</param>
    public async ValueTask<Result<PollResult>> PollAsync(
        HttpContext http,
        PollRequest request,
        bool sendsHeaders,
        CancellationToken callerGone
    )
    {
        if (await GroupAccess.AuthorizeMemberAsync(http, request.Group, request.Member?.Member, MemberUse.Act) is { } foreign)
        {
            return foreign;
        }

        if (await quotas.EnterAsync(http, QuotaResource.ReadRate, 0) is { } exceeded)
        {
            return exceeded;
        }

        request = request.Topics is { Count: > 1 } named ? request with { Topics = [.. named.Distinct(StringComparer.Ordinal)] } : request;
        Func<string, bool>? skipped = request.Member is { } member
            ? access.SkippedTopics(http.Caller(), broker.Image, request.Group, member.Member)
            : access.SkippedTopics(http.Caller(), request.Topics ?? []);
        request = skipped is null ? request : request with { SkipsTopic = skipped };
        if (Validate(request) is { } invalid)
        {
            return invalid;
        }

        if (quotas.IsOn)
        {
            request = request with { MaxBytes = quotas.LimitRead(http, request.MaxBytes) };
        }

        ValueTask<Result<PollResult>> polling = broker.Api.Groups.PollAsync(request, callerGone);
        Result<PollResult> polled = await (sendsHeaders && !polling.IsCompleted ? SendHeadersDuringAsync(http, polling.AsTask()) : polling);
        long bytes = polled.IsOk ? SizeOf(polled.Value) : 0;
        await quotas.ChargeReadAsync(http, bytes > 0 && quotas.IsOn ? polled.Value.Partitions.Sum(LeasedBytesOf) : 0);
        if (!polled.TryGet(out PollResult? found, out _))
        {
            return polled;
        }

        // The credential or an ACL can end during the wait. A member also receives the topics of its group, which it may have no right to.
        Error? rejection = access.Reauthorize(http, AccessActions.Consume, ResourceKind.Group, request.Group);
        foreach (PolledPartition partition in found.Partitions)
        {
            if (rejection is null && access.Reauthorize(http, AccessActions.Consume, ResourceKind.Topic, partition.Topic) is { } denied)
            {
                bool mayName = denied.Code != ErrorCode.PermissionDenied || access.IsVisible(http, ResourceKind.Topic, partition.Topic);
                rejection = mayName
                    ? denied
                    : denied with
                    {
                        Detail = $"{http.Caller()} may not consume a topic of group '{request.Group}'",
                    };
            }
        }

        rejection ??= 2 * bytes < TransferMemory.MinBytes || memory.HasRoom(http, 2 * bytes) ? null : ResponseMemory.Rejection;
        if (rejection is null && !callerGone.IsCancellationRequested)
        {
            return polled;
        }

        found.Dispose();
        await ReleaseAsync(ToWithdraw(request.Group, found.ToReceipts()));
        return rejection ?? throw new OperationCanceledException(callerGone);
    }

    public static long SizeOf(PollResult polled) =>
        polled.Partitions.Sum(static partition => partition.Slices.Sum(static slice => (long)slice.Length));

    /// <summary>Estimates the share of the leased messages in their batches.</summary>
    private static long LeasedBytesOf(PolledPartition polled)
    {
        long bytes = 0;
        foreach (BufferSlice slice in polled.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                long leased = 0;
                foreach (LeasedRange lease in polled.Leases)
                {
                    leased += Math.Max(
                        0,
                        Offset.Min(header.NextOffset, new Offset(lease.First.Value + lease.Count))
                            - Offset.Max(header.BaseOffset, lease.First)
                    );
                }

                bytes += batch.Length * Math.Min(leased, header.RecordCount) / Math.Max(1, header.RecordCount);
            }
        }

        return bytes;
    }

    /// <summary>Computes the redelivery delay of nacked messages. Codes: InvalidArgument if both a delay and a time are given.</summary>
    /// <param name="delayMillis">The delay, or null.</param>
    /// <param name="deliverAt">The delivery time on this node's clock, or null.</param>
    /// <returns>Null for the backoff of the topic.</returns>
    public Result<TimeSpan?> RedeliveryDelayOf(long? delayMillis, UnixMillis? deliverAt) =>
        delayMillis is not null && deliverAt is not null
            ? new Error(ErrorCode.InvalidArgument, "a delay and a delivery time are mutually exclusive: specify only one")
        : deliverAt is { } at ? TimeFields.DurationOf(Math.Max(0, Math.Max(0, at.Value) - UnixMillis.From(time).Value))
        : delayMillis is { } delay ? TimeFields.DurationOf(delay)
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

    /// <summary>Builds the request for a new visibility timeout. Codes: InvalidArgument.</summary>
    /// <param name="isUnstarted">
    /// Whether the consumer releases messages that it has not started, so that the delivery does not count.
    /// </param>
    public Result<SettleRequest> ToSetVisibility(string group, IReadOnlyList<Receipt?> receipts, long visibilityMillis, bool isUnstarted) =>
        !isUnstarted ? new SettleRequest(group, Settlement.Extend, receipts, TimeFields.DurationOf(visibilityMillis))
        : visibilityMillis == 0 ? ToWithdraw(group, receipts)
        : new Error(ErrorCode.InvalidArgument, "unstarted releases the messages, so it requires a visibility timeout of 0");

    /// <summary>Releases the leases of a response that was written only in part, without counting a failure.</summary>
    public ValueTask ReleaseAsync(string group, PollResult polled) =>
        ReleaseAsync(new SettleRequest(group, Settlement.Extend, polled.ToReceipts(), TimeSpan.Zero));

    /// <summary>Sends the response headers if the poll waits.</summary>
    public async ValueTask<Result<PollResult>> SendHeadersDuringAsync(HttpContext http, Task<Result<PollResult>> polling)
    {
        await ((Task)polling.WaitAsync(HeaderDelay)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            if (!polling.IsCompleted && !http.Response.HasStarted)
            {
                await http.Response.BodyWriter.FlushAsync(CancellationToken.None);
            }
        }
        catch (InvalidOperationException)
        {
            // The call has reached its deadline. The caller must still get the result, to release its leases.
        }

        return await polling;
    }

    private SettleRequest ToWithdraw(string group, IReadOnlyList<Receipt?> receipts) =>
        SettleRequest.ToWithdraw(group, receipts, broker.Image.Level);

    private async ValueTask ReleaseAsync(SettleRequest release)
    {
        if (release.Receipts.Count > 0)
        {
            // If this fails, the messages are redelivered when their leases expire.
            await broker.Api.Groups.SettleAsync(release, CancellationToken.None);
        }
    }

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
        ?? CheckRange(
            "milliseconds",
            request.Delay?.TotalMilliseconds ?? 0,
            0,
            request.Settlement is Settlement.Return or Settlement.Snooze
                ? GroupSettings.LongestRetryMillis
                : TopicSettings.LongestLeaseMillis
        );

    private static Error? CheckRange(string what, double value, int least, int most) =>
        value >= least && value <= most ? null : new Error(ErrorCode.InvalidArgument, $"{value} {what}: use {least} to {most}");
}
