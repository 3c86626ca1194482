using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Reading.Rest;

/// <summary>
/// <c>GET /v1/topics/{topic}/partitions/{partition}/messages</c>: reads a range of a partition, with optional long polling. The response is
/// streamed instead of buffered. A client that stops reading is disconnected (<c>http.write-timeout</c>).
/// </summary>
internal sealed class MessagesEndpoint(RestContext rest, LongPolls polls, ResponseMemory memory)
{
    /// <summary>The number of bytes buffered before waiting for the client to read. One batch may exceed it.</summary>
    private const int FlushBytes = 64 << 10;

    /// <summary>
    /// After this many reads that find only state records or expired messages, an empty response returns the next offset.
    /// </summary>
    private const int MaxEmptyReads = 64;

    public async Task HandleAsync(HttpContext context)
    {
        if (
            !rest.PartitionOf(context).TryGet(out (TopicImage Topic, TopicPartition Partition) target, out Error error)
            || !MessagesQuery.Read(context.Request.Query).TryGet(out MessagesQuery? query, out error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        if (query.Topic is { } known && known != target.Topic.Id)
        {
            if (
                !(await rest.Topics.DescribeAsync(target.Topic.Name, known, context.RequestAborted)).TryGet(
                    out TopicImage? topic,
                    out error
                )
            )
            {
                await Problem.WriteAsync(
                    context,
                    error,
                    extra: error.Code == ErrorCode.LogTruncated ? json => WriteDivergence(json, Offset.Zero, LeaderEpoch.None) : null
                );
                return;
            }

            target = (topic, new TopicPartition(topic.Id, target.Partition.Partition)); // this node's metadata was stale
        }

        Result<Offset> from = await StartOfAsync(target.Partition, query, context.RequestAborted);
        if (!from.IsOk)
        {
            await Problem.WriteAsync(context, from.Error);
            return;
        }

        bool waits = query.Wait > TimeSpan.Zero && polls.TryEnter(context.Caller().Tenant);
        try
        {
            await ReadAsync(context, target, query, from.Value, waits ? query.Wait : TimeSpan.Zero);
        }
        finally
        {
            if (waits)
            {
                polls.Leave(context.Caller().Tenant);
            }
        }
    }

    private async ValueTask<Result<Offset>> StartOfAsync(TopicPartition partition, MessagesQuery query, CancellationToken cancellationToken)
    {
        if (query.From is { } asked)
        {
            return asked;
        }

        if (!query.FromEnd && query.FromTime is null)
        {
            return await rest.Partitions.LogStartAsync(partition, cancellationToken);
        }

        if (query.FromTime is { } time)
        {
            Result<Offset> found = await rest.Partitions.OffsetForTimeAsync(partition, time, cancellationToken);
            if (!found.IsOk || !found.Value.IsNone)
            {
                return found;
            }
        }

        Result<PartitionOffsets> offsets = await rest.Partitions.OffsetsAsync(partition, cancellationToken);
        return !offsets.IsOk ? offsets.Error
            : query.MayReadUncommitted ? offsets.Value.HighWatermark
            : offsets.Value.LastStable;
    }

    private async Task ReadAsync(
        HttpContext context,
        (TopicImage Topic, TopicPartition Partition) target,
        MessagesQuery query,
        Offset from,
        TimeSpan timeout
    )
    {
        query = query with { MaxBytes = rest.Quotas.LimitRead(context, query.MaxBytes) };
        using CancellationTokenSource gone = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, rest.Node.Draining);
        using Utf8JsonWriter json = new(context.Response.BodyWriter, JsonReply.WriterOptions);
        TopicPartition partition = target.Partition;
        bool isCompacted = target.Topic.Settings.CleanupPolicy.Compacts();
        MessageWriter messages = new(
            json,
            partition.Partition.Value,
            from,
            rest.Now,
            query.Limit,
            query.MaxBytes,
            isCompacted,
            query.ValueLimit
        );
        long started = rest.Time.GetTimestamp();
        LeaderEpoch? last = query.LastEpoch;
        for (int reads = 1; ; reads++)
        {
            Offset at = messages.Next;
            TimeSpan left = timeout - rest.Time.GetElapsedTime(started);
            using FetchResult read = await FetchAsync(
                new FetchRequest(partition, at, Math.Min(query.MaxBytes, memory.MaxReadBytes), left > TimeSpan.Zero ? left : TimeSpan.Zero)
                {
                    LastEpoch = last,
                    MayReadUncommitted = query.MayReadUncommitted,
                },
                gone.Token
            );
            if (rest.Access.Reauthorize(context) is { } denied)
            {
                await Problem.WriteAsync(context, denied);
                return;
            }

            if (!read.IsOk)
            {
                await RefuseAsync(context, read);
                return;
            }

            long bytes = read.Slices.Sum(static slice => (long)slice.Length);
            bool isAdmitted = memory.TryHold(context, 2 * bytes, static http => http.Abort(), out IDisposable? hold);
            using IDisposable? held = hold;
            if (!isAdmitted)
            {
                await Problem.WriteAsync(context, ResponseMemory.Rejection);
                return;
            }

            // The response can contain only a part of the batches.
            long before = json.BytesCommitted + json.BytesPending;
            Error? damage = await WriteAsync(context, json, messages, read.Slices);
            await rest.Quotas.ChargeReadAsync(context, Math.Min(bytes, json.BytesCommitted + json.BytesPending - before));
            if (damage is { } error && messages.Count == 0)
            {
                await Problem.WriteAsync(context, error);
                return;
            }

            last =
                messages.Next > at ? messages.LastEpoch
                : read.LastEpoch.Value >= 0 ? read.LastEpoch
                : last;

            // If a corrupt batch follows valid ones, return those; the next read reports the error.
            bool isDone = messages.Count > 0 || damage is not null || gone.IsCancellationRequested || reads == MaxEmptyReads;
            bool hasMore = messages.Next > at && messages.Next < read.HighWatermark;
            if (isDone || (!hasMore && rest.Time.GetElapsedTime(started) >= timeout))
            {
                messages.Finish(read.HighWatermark, read.LogStartOffset, last, target.Topic.Id);
                json.Flush();
                await FlushAsync(context);
                return;
            }
        }
    }

    private async ValueTask<Error?> WriteAsync(
        HttpContext context,
        Utf8JsonWriter json,
        MessageWriter messages,
        IReadOnlyList<BufferSlice> slices
    )
    {
        long flushed = json.BytesCommitted;
        foreach (BufferSlice slice in slices)
        {
            for (int at = 0; at < slice.Length && !messages.IsFull; )
            {
                if (messages.WriteFirst(slice.Span[at..], out int length) is { } damage)
                {
                    return damage;
                }

                at += length;
                if (json.BytesCommitted + json.BytesPending - flushed > FlushBytes)
                {
                    json.Flush();
                    flushed = json.BytesCommitted;
                    await FlushAsync(context);
                }
            }
        }

        return null;
    }

    private async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await rest.Partitions.FetchAsync(request, cancellationToken);
        }
        catch (OperationCanceledException) when (rest.Node.Draining.IsCancellationRequested)
        {
            // The node began stopping during the wait. Return what is available now.
            return await rest.Partitions.FetchAsync(request with { MaxWait = TimeSpan.Zero }, default);
        }
    }

    private static Task RefuseAsync(HttpContext context, FetchResult read) =>
        Problem.WriteAsync(
            context,
            read.Error,
            extra: read.Error.Code switch
            {
                ErrorCode.OffsetOutOfRange => json => WriteRange(json, read),
                ErrorCode.LogTruncated => json => WriteDivergence(json, read.NextOffset, read.LastEpoch),
                _ => null,
            }
        );

    private static void WriteRange(Utf8JsonWriter json, FetchResult read)
    {
        json.WriteNumber("logStartOffset"u8, read.LogStartOffset.Value);
        json.WriteNumber("highWatermark"u8, read.HighWatermark.Value);
    }

    private static void WriteDivergence(Utf8JsonWriter json, Offset offset, LeaderEpoch epoch)
    {
        json.WriteNumber("divergingOffset"u8, offset.Value);
        json.WriteNumber("divergingEpoch"u8, epoch.Value);
    }

    private async ValueTask FlushAsync(HttpContext context)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.ContentType = "application/json";
        }

        await SlowCaller.WaitForWriteAsync(
            context,
            context.Response.BodyWriter.FlushAsync(context.RequestAborted),
            rest.Limits.WriteTimeout,
            rest.Time
        );
    }
}
