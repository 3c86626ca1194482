using System.Runtime.CompilerServices;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Storage.Directories;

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

    /// <summary>Adds a handler that counts messages up to the high watermark, which is too low on a new leader.</summary>
    public void AddCounting(OperationKind kind, Func<OperationCall, ValueTask<OperationReply>> handler) =>
        Add(kind, async call =>
            await call.Partition.ConfirmEndAsync() is { Code: not ErrorCode.None } error
                ? OperationReply.Refused(error)
                : await handler(call)
        );

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<OperationReply> HandleAsync(OperationCall call)
    {
        try
        {
            return handlers.TryGetValue(call.Operation.Kind, out Func<OperationCall, ValueTask<OperationReply>>? handler)
                ? await handler(call)
                : await call.RejectAsync();
        }
        catch (DamagedPendingException)
        {
            string cause = $"a file of the leader of partition {call.Partition.Partition} is corrupt";
            return call.Partition.Options.Topic.ReplicationFactor > 1
                ? OperationReply.Refused(ErrorCode.OffsetNotAvailable, $"{cause}; retry when another replica leads")
                : OperationReply.Refused(ErrorCode.CorruptLog, cause);
        }
    }
}
