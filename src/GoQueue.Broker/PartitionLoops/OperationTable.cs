using GoQueue.Broker.Operations;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Maps each <see cref="OperationKind"/> to its handler. Features add their handlers before the node accepts requests. After that, the
/// table is read-only and thread-safe.
/// </summary>
internal sealed class OperationTable
{
    private readonly Dictionary<OperationKind, Func<OperationCall, ValueTask<OperationReply>>> handlers = [];

    public IEnumerable<OperationKind> Kinds => handlers.Keys;

    public void Add(OperationKind kind, Func<OperationCall, ValueTask<OperationReply>> handler) => handlers.Add(kind, handler);

    public ValueTask<OperationReply> HandleAsync(OperationCall call) =>
        handlers.TryGetValue(call.Operation.Kind, out Func<OperationCall, ValueTask<OperationReply>>? handler)
            ? handler(call)
            : call.RejectAsync();
}
