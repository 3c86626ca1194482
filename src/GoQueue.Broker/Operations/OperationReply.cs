using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The answer to a <see cref="PartitionOperation"/>. Owns references on its slices until disposed.</summary>
/// <param name="Body">As the kind defines it; empty with a refusal.</param>
/// <param name="Slices">Whole record batches as stored.</param>
public sealed record OperationReply(Error Error, ReadOnlyMemory<byte> Body, IReadOnlyList<BufferSlice> Slices) : IDisposable
{
    public static OperationReply Refused(Error error) => new(error, default, []);

    public static OperationReply Refused(ErrorCode code, string detail) => Refused(new Error(code, detail));

    public static OperationReply Of(ReadOnlyMemory<byte> body) => new(default, body, []);

    public void Dispose()
    {
        foreach (BufferSlice slice in Slices)
        {
            slice.Buffer.Release();
        }
    }
}
