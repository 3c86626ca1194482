using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The arguments of a handler in the <see cref="OperationTable"/>.</summary>
internal readonly record struct OperationCall(PartitionLoop Partition, PartitionOperation Operation, CancellationToken Cancellation)
{
    /// <summary>If set, the operation takes effect when this transaction commits.</summary>
    public ProducerIdentity? Transaction { get; init; }

    public ReadOnlySpan<byte> Body => Operation.Body.Span;

    /// <summary>The response to an unknown operation or a malformed body.</summary>
    public ValueTask<OperationReply> RejectAsync() =>
        new(
            OperationReply.Refused(
                ErrorCode.MalformedRequest,
                $"operation {Operation.Kind} with {Operation.Body.Length} bytes is not supported by this node"
            )
        );
}
