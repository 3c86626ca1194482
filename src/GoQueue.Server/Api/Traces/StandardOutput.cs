namespace GoQueue.Server.Api.Traces;

/// <summary>Recorded steps as lines on standard output, for whoever collects the output of containers. Logs go to standard error.</summary>
internal sealed class StandardOutput() : TraceOutput("traces-stdout")
{
    private readonly Stream output = Console.OpenStandardOutput();

    protected override void Write(byte[] lines)
    {
        output.Write(lines);
        output.Flush();
        Pass(lines.AsSpan().Count((byte)'\n'));
    }
}
