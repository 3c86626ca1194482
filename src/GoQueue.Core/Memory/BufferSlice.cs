namespace GoQueue.Core;

/// <summary>A part of a <see cref="SharedBuffer"/>. Code that passes a slice must document who owns the reference.</summary>
public readonly record struct BufferSlice(SharedBuffer Buffer, int Start, int Length)
{
    /// <summary>Copies the bytes into a new buffer, whose single reference the caller owns.</summary>
    public static BufferSlice CopyOf(ReadOnlySpan<byte> bytes) => new(SharedBuffer.CopyOf(bytes), 0, bytes.Length);

    public ReadOnlySpan<byte> Span => Buffer.Span.Slice(Start, Length);

    public ReadOnlyMemory<byte> Memory => Buffer.Memory.Slice(Start, Length);
}
