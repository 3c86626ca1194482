using System.Buffers;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions;

namespace GoQueue.Broker.Positions;

/// <summary>
/// Finds the offset to report for a committed offset that points to state records. It selects the same messages, but its distance from the
/// end offset does not count those records as lag (docs/adr/0085).
/// </summary>
internal static class StateRecordSkip
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Errors: those of <see cref="IPartitionRequests.OperateAsync"/>.</summary>
    public static async ValueTask<Result<Offset>> AskAsync(
        IPartitionRoutes routes,
        TopicPartition partition,
        Offset committed,
        CancellationToken cancellationToken
    )
    {
        PartitionOperation query = new(OperationKind.SkipStateRecords, Encode(committed)) { IsIdempotent = true, Timeout = Timeout };
        using OperationReply reply = await routes.OperateAsync(partition, query, cancellationToken);
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : Decode(reply.Body.Span) is { } offset ? offset
            : new Error(ErrorCode.Internal, $"the leader of {partition} returned an unexpected response to a request for an offset");
    }

    public static void AddOperation(OperationTable operations) =>
        operations.Add(OperationKind.SkipStateRecords, static call =>
            Decode(call.Body) is { } committed ? HandleAsync(call.Partition, committed, call.Cancellation) : call.RejectAsync()
        );

    private static async ValueTask<OperationReply> HandleAsync(
        PartitionLoop partition,
        Offset committed,
        CancellationToken cancellationToken
    )
    {
        Offset end = partition.Status.ReadableEnd;
        Result<Offset> next = committed > end ? committed : await partition.InspectAsync(state => Skip(state, committed, end));
        if (next is { IsOk: true, Value.IsNone: true })
        {
            Result<PartitionOffsets> range = await PartitionRequests.MessageRangeAsync(partition, cancellationToken);

            // A message that has arrived meanwhile must not be skipped.
            next = range.IsOk ? Offset.Min(range.Value.HighWatermark, end) : range.Error;
        }

        return next.IsOk ? OperationReply.Of(Encode(next.Value)) : OperationReply.Refused(next.Error);
    }

    /// <summary>Returns None if the offset is in the state records at the end of the log.</summary>
    private static Offset Skip(PartitionState state, Offset committed, Offset end)
    {
        Offset trailing = state.Cursors.EndOfMessages(end);
        Offset next = trailing < end && committed >= trailing ? Offset.None : Offset.Min(state.Cursors.SkipHidden(committed), end);

        // A read-uncommitted consumer receives aborted messages.
        return next != committed && state.Transactions.Aborted.Exists(one => one.First <= committed && committed < one.Marker)
            ? committed
            : next;
    }

    private static ReadOnlyMemory<byte> Encode(Offset offset)
    {
        ArrayBufferWriter<byte> to = new(sizeof(long));
        to.WriteInt64(offset.Value);
        return to.WrittenMemory;
    }

    private static Offset? Decode(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        Offset offset = new(from.ReadNumber());
        return from.IsAtEnd ? offset : null;
    }
}
