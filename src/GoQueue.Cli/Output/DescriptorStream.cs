using GoQueue.Platform;

namespace GoQueue.Cli.Output;

/// <summary>
/// Writes directly to a file descriptor. The .NET console stream hides a closed pipe, so <c>consume --follow | head</c> would never exit. A
/// FileStream tracks its own position, so it would overwrite what standard error writes to the same file.
/// </summary>
/// <remarks>A closed pipe is a <see cref="BrokenPipeException"/>; any other failure an <see cref="IOException"/>.</remarks>
internal sealed class DescriptorStream(int descriptor) : Stream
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

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (!NativeProcess.TryWrite(descriptor, buffer))
        {
            throw new BrokenPipeException();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        // This stream is unbuffered.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
