namespace GoQueue.ObjectStores;

/// <summary>
/// Reads the buffers of a put. Reads fail after disposal, so a put that outlives its deadline cannot store bytes from reused buffers.
/// </summary>
internal sealed class ContentStream(IReadOnlyList<ReadOnlyMemory<byte>> parts) : Stream
{
    private readonly Lock gate = new();
    private bool isDisposed;
    private int part;
    private long partStart;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length { get; } = parts.Sum(static buffer => (long)buffer.Length);

    public override long Position { get; set; }

    public override int Read(Span<byte> buffer)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            if (Position < partStart)
            {
                (part, partStart) = (0, 0);
            }

            int filled = 0;
            while (filled < buffer.Length && Position < Length)
            {
                while (Position >= partStart + parts[part].Length)
                {
                    partStart += parts[part++].Length;
                }

                ReadOnlySpan<byte> rest = parts[part].Span[(int)(Position - partStart)..];
                int count = Math.Min(rest.Length, buffer.Length - filled);
                rest[..count].CopyTo(buffer[filled..]);
                filled += count;
                Position += count;
            }

            return filled;
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = origin switch
        {
            SeekOrigin.Begin => offset,
            SeekOrigin.Current => Position + offset,
            _ => Length + offset,
        };

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        lock (gate)
        {
            isDisposed = true;
        }

        base.Dispose(disposing);
    }
}
