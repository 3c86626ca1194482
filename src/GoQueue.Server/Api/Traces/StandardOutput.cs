namespace GoQueue.Server.Api.Traces;

/// <summary>Writes trace events as lines to standard output, for container log collectors. Logs go to standard error.</summary>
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
