using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>Encodes the request and response for a partition's delayed-message statistics.</summary>
internal static class DelayDescription
{
    public static readonly PartitionOperation Query = new(OperationKind.DescribeDelays, default) { IsIdempotent = true };

    public static OperationReply Reply(long pending, long delivered, LatenessHistogram lateness)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(pending);
        to.WriteInt64(delivered);
        lateness.Write(to);
        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Parses the response and merges its lateness into the given histogram. Returns null if it is malformed.</summary>
    public static (long Pending, long Delivered)? Read(ReadOnlySpan<byte> body, LatenessHistogram lateness)
    {
        FieldReader from = new(body);
        (long Pending, long Delivered) counts = (from.ReadNumber(), from.ReadNumber());
        lateness.Merge(ref from);
        return from.IsAtEnd ? counts : null;
    }
}
