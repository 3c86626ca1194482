using GoQueue.Broker.Operations;
using GoQueue.Testing;

namespace GoQueue.Fuzz.Targets;

/// <summary>No reader of a leader operation throws. The first byte selects the kind.</summary>
internal sealed class OperationTarget : IFuzzTarget
{
    public string Name => "operations";

    public IEnumerable<byte[]> Seeds =>
        from line in OperationCodecs.Golden
        from body in new[] { line.Request, line.Response }
        select body.Prepend((byte)line.Kind).ToArray();

    public void Run(ReadOnlySpan<byte> input)
    {
        if (input is [var kind, .. var body] && Enum.IsDefined((OperationKind)kind))
        {
            _ = OperationCodecs.RewriteRequest((OperationKind)kind, body.ToArray());
            OperationCodecs.RewriteResponse((OperationKind)kind, body.ToArray())?.Dispose();
        }
    }
}
