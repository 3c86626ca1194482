using System.Text;

namespace GoQueue.Cli.Output;

/// <summary>
/// Standard output on a terminal. Everything passes through <see cref="TerminalText"/>; each write holds whole characters.
/// </summary>
internal sealed class TerminalStream(Stream terminal) : Stream
{
    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>
    /// Returns the stream for the CLI's own styles and for the literal text of a format, which may contain escape sequences.
    /// </summary>
    public static Stream Unfiltered(Stream output) => output is TerminalStream filtered ? filtered.Terminal : output;

    private Stream Terminal => terminal;

    public override void Write(ReadOnlySpan<byte> buffer) =>
        terminal.Write(Encoding.UTF8.GetBytes(TerminalText.Of(Encoding.UTF8.GetString(buffer))));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => terminal.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
