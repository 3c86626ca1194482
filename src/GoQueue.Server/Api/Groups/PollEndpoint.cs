using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// <c>POST /v1/groups/{group}/poll</c>: leases messages, with optional long polling. The leases are released if the response cannot be
/// delivered.
/// </summary>
internal sealed class PollEndpoint(
    RestContext rest,
    MessageLeasing leasing,
    PollAcknowledgements pollAcks,
    TimeProvider time,
    LongPolls polls,
    ResponseMemory memory
)
{
    private const int DefaultMessages = 10;
    private const int DefaultBytes = 1 << 20;

    /// <summary>The number of bytes buffered before waiting for the client to read. One batch may exceed it.</summary>
    private const int FlushBytes = 64 << 10;

    public async Task HandleAsync(HttpContext context)
    {
        if (await rest.ReadAsync(context, GroupJson.Strict.PollBody) is not { } body)
        {
            return;
        }

        IReadOnlyList<string> ackTexts = body.AckReceipts ?? [];
        Receipt?[] acks = SettleEndpoints.Parse(ackTexts);
        if (!ToRequest(context, body, acks).TryGet(out PollRequest? request, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        long arrived = time.GetTimestamp();
        Result<IReadOnlyList<SettleOutcome>> acked = await pollAcks.SettleAsync(context, request.Group, acks, context.RequestAborted);
        request = request with { Age = time.GetElapsedTime(arrived) };
        Result<PollResult> result =
            !acked.IsOk ? acked.Error
            : PollAcknowledgements.AllSucceeded(acked.Value)
                ? await rest.Stale.ServeAsync(context, (Endpoint: this, context, request), static call => new ValueTask<Result<PollResult>>(
                    call.Endpoint.PollAsync(call.context, call.request)
                ))
            : new PollResult([]) { Received = request.Received ?? ReceivedDeliveries.Nothing };
        if (!result.TryGet(out PollResult? polled, out error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        using (polled)
        {
            try
            {
                await WriteAsync(context, polled, isMember: request.Member is not null, ackTexts, acked.Value);
            }
            catch (Exception)
            {
                await leasing.ReleaseAsync(request.Group, polled);
                throw;
            }
        }
    }

    private static Result<PollRequest> ToRequest(HttpContext context, PollBody body, Receipt?[] acks)
    {
        List<string> wrong = [];
        GroupStart? start = EnumText.Read<GroupStart>("start", body.Start, wrong);
        GroupOrder? order = EnumText.Read<GroupOrder>("order", body.Order, wrong);
        if (body.Topic is not null && body.Topics is not null)
        {
            wrong.Add("topic and topics are mutually exclusive");
        }

        if (body.Member is null != body.Epoch is null)
        {
            wrong.Add("member and epoch must be specified together");
        }

        if (body.Member is null && (body.Resume == true || body.Received is not null))
        {
            wrong.Add("received and resume apply only to group members; other consumers get a redelivery when a lease expires");
        }

        ReceivedDeliveries? received = null;
        if (body.Received is { } text && !ReceivedDeliveries.TryParse(text, out received))
        {
            wrong.Add(MessageLeasing.NotReceived.Detail);
        }

        if (wrong.Count > 0)
        {
            return new Error(ErrorCode.InvalidArgument, string.Join("; ", wrong));
        }

        return new PollRequest(
            RestContext.GroupOf(context),
            body.Member is not null ? null
                : body.Topic is { } topic ? [topic]
                : body.Topics?.Select(static name => name ?? string.Empty).ToArray(),
            body.Max ?? DefaultMessages,
            body.MaxBytes ?? DefaultBytes,
            PollAcknowledgements.LimitWait(TimeSpan.FromMilliseconds(body.WaitMs ?? 0), acks),
            body.VisibilityMs is { } visibility ? TimeSpan.FromMilliseconds(visibility) : null
        )
        {
            Start = start ?? GroupStart.Earliest,
            Order = order,
            Consumer = body.Consumer ?? GroupMapping.HostOf(context),
            IsResumed = body.Resume ?? false,
            Received = received,
            Acknowledged = PollAcknowledgements.CountMessages(acks),
            Member = body.Member is { } member ? new MemberIdentity(member, body.Epoch!.Value) : null,
        };
    }

    /// <summary>Leases messages within the node's limit on waiting polls. The caller disposes the result.</summary>
    public async Task<Result<PollResult>> PollAsync(HttpContext context, PollRequest request)
    {
        int weight = LongPolls.WeightOf(request.Topics ?? []);
        bool waits = request.MaxWait > TimeSpan.Zero && polls.TryEnter(context.Caller().Tenant, weight);
        using CancellationTokenSource gone = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, rest.Node.Draining);
        try
        {
            return await leasing.PollAsync(
                context,
                waits || request.MaxWait < TimeSpan.Zero ? request : request with { MaxWait = TimeSpan.Zero },
                sendsHeaders: false,
                gone.Token
            );
        }
        catch (OperationCanceledException)
            when (rest.Node.Draining.IsCancellationRequested && !context.RequestAborted.IsCancellationRequested)
        {
            return new PollResult([]); // the node is stopping; the next poll goes to another node
        }
        finally
        {
            if (waits)
            {
                polls.Leave(context.Caller().Tenant, weight);
            }
        }
    }

    private async Task WriteAsync(
        HttpContext context,
        PollResult polled,
        bool isMember,
        IReadOnlyList<string> acks,
        IReadOnlyList<SettleOutcome> acked
    )
    {
        using IDisposable? held = memory.Hold(context, 2 * MessageLeasing.SizeOf(polled), static http => http.Abort());
        context.Response.ContentType = "application/json";
        using Utf8JsonWriter json = new(context.Response.BodyWriter, JsonReply.WriterOptions);
        long flushed = 0;
        json.WriteStartObject();
        json.WriteStartArray("messages"u8);
        foreach (PolledPartition partition in polled.Partitions)
        {
            LeasedMessagesWriter messages = new(json, partition with { Topic = context.ToExternal(partition.Topic) });
            foreach (BufferSlice slice in partition.Slices)
            {
                for (int at = 0; at < slice.Length; )
                {
                    at += messages.WriteFirst(slice.Span[at..]);
                    if (json.BytesCommitted + json.BytesPending - flushed > FlushBytes)
                    {
                        json.Flush();
                        flushed = json.BytesCommitted;
                        await FlushAsync(context);
                    }
                }
            }
        }

        json.WriteEndArray();
        WriteRanges(context, json, polled);
        if (acks.Count > 0)
        {
            SettleEndpoints.WriteResults(json, "ackResults"u8, acks, acked);
        }

        if (polled.Warning is { } warning)
        {
            json.WriteString("warning"u8, warning);
        }

        if (isMember)
        {
            json.WriteString("received"u8, polled.Received.ToString());
        }

        json.WriteEndObject();
        json.Flush();
        await FlushAsync(context);
    }

    /// <summary>Writes an additional receipt for each consecutive leased range, which settles the whole range.</summary>
    private static void WriteRanges(HttpContext context, Utf8JsonWriter json, PollResult polled)
    {
        json.WriteStartArray("ranges"u8);
        foreach (PolledPartition partition in polled.Partitions)
        {
            string topic = context.ToExternal(partition.Topic);
            foreach (LeasedRange lease in partition.Leases)
            {
                json.WriteStartObject();
                json.WriteString("topic"u8, topic);
                json.WriteNumber("partition"u8, partition.Partition.Partition.Value);
                json.WriteNumber("firstOffset"u8, lease.First.Value);
                json.WriteNumber("count"u8, lease.Count);
                json.WriteString("receipt"u8, partition.ReceiptOf(lease).ToString());
                json.WriteEndObject();
            }
        }

        json.WriteEndArray();
    }

    private ValueTask FlushAsync(HttpContext context) =>
        SlowCaller.WaitForWriteAsync(
            context,
            context.Response.BodyWriter.FlushAsync(context.RequestAborted),
            rest.Limits.WriteTimeout,
            rest.Time
        );
}
