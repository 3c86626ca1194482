using System.Text;

namespace GoQueue.Cli.Output;

/// <summary>Standard error. Everything passes through <see cref="TerminalText"/>, because a log file ends up on a terminal too.</summary>
internal sealed class TerminalWriter(TextWriter unfiltered) : TextWriter
{
    public override Encoding Encoding => unfiltered.Encoding;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void Write(ReadOnlySpan<char> buffer) => unfiltered.Write(TerminalText.Of(buffer));

    public override void WriteLine(string? value) => unfiltered.WriteLine(TerminalText.Of(value));

    public override void Flush() => unfiltered.Flush();
}
