using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The response to a <see cref="PartitionOperation"/>. Owns references to its slices until disposed.</summary>
/// <param name="Body">The operation-specific payload; empty on error.</param>
/// <param name="Slices">Whole record batches as stored.</param>
public sealed record OperationReply(Error Error, ReadOnlyMemory<byte> Body, IReadOnlyList<BufferSlice> Slices) : IDisposable
{
    public static OperationReply Refused(Error error) => new(error, default, []);

    public static OperationReply Refused(ErrorCode code, string detail) => Refused(new Error(code, detail));

    public static OperationReply Of(ReadOnlyMemory<byte> body) => new(default, body, []);

    /// <summary>Returns the slices with an additional reference each, which the caller owns.</summary>
    internal BufferSlice[] RetainSlices()
    {
        foreach (BufferSlice slice in Slices)
        {
            slice.Buffer.Retain();
        }

        return [.. Slices];
    }

    public void Dispose()
    {
        foreach (BufferSlice slice in Slices)
        {
            slice.Buffer.Release();
        }
    }
}
