using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using GoQueue.Core;

namespace GoQueue.Kafka.Protocol;

/// <summary>
/// An answer while it is written, field by field in their order: the counterpart of <see cref="BodyReader"/>. Stored batches are not copied into it but stand between its bytes; it owns their
/// references until it is disposed. One user at a time.
/// </summary>
internal sealed class Answer : IDisposable
{
    private const int SizeBytes = 4;
    private const int UsualBytes = 512;

    /// <summary>Records are given to the connection in pieces: a slow client would be given up within all of them.</summary>
    private const int PieceBytes = 512 << 10;

    /// <summary>Shorter runs of records are copied together, which costs less than a call of the system for each.</summary>
    private const int SmallestPieceBytes = 32 << 10;

    private readonly PooledBytes bytes = new(UsualBytes);
    private readonly List<(int At, BufferSlice Slice)> stored = [];
    private readonly bool isFlexible;
    private int storedBytes;
    private TaskCompletionSource? left;

    /// <param name="correlation">Of the request, so that the client finds what it is the answer to.</param>
    /// <param name="isFlexible">Of this version of the request.</param>
    /// <param name="hasPlainHeader">Of ApiVersions: the client does not know yet what the broker speaks (KIP-511).</param>
    public Answer(int correlation, short version, bool isFlexible, bool hasPlainHeader = false)
    {
        Version = version;
        this.isFlexible = isFlexible;
        bytes.Extend(SizeBytes);
        Int32(correlation);
        if (isFlexible && !hasPlainHeader)
        {
            End();
        }
    }

    /// <summary>Without a header, for the tokens of an old login.</summary>
    public Answer() => bytes.Extend(SizeBytes);

    /// <summary>Data that stands in a message as bytes, in its oldest version, which is written before it.</summary>
    public static byte[] Pack<T>(in T data)
        where T : struct, IMessage<T>
    {
        using Answer part = new();
        part.Int16(part.Version);
        data.Write(part);
        return part.bytes.Span[SizeBytes..].ToArray();
    }

    /// <summary>Of the request; the answer has the same.</summary>
    public short Version { get; }

    /// <summary>Completes when it is sent, or never will be. Asked for by who writes it.</summary>
    public Task Left => (left ??= new TaskCompletionSource()).Task;

    /// <summary>How long the client is held back after it, which the answers to publishes and fetches say.</summary>
    public TimeSpan Throttled { get; set; }

    public int ThrottleMillis => (int)Math.Ceiling(Throttled.TotalMilliseconds);

    /// <summary>How many bytes are sent.</summary>
    public int Length => bytes.Length + storedBytes;

    public void Byte(byte value) => bytes.Extend(1)[0] = value;

    public void Boolean(bool value) => Byte(value ? (byte)1 : (byte)0);

    public void Int16(short value) => BinaryPrimitives.WriteInt16BigEndian(bytes.Extend(sizeof(short)), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(bytes.Extend(sizeof(int)), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64BigEndian(bytes.Extend(sizeof(long)), value);

    public void Uuid(Guid value) => value.TryWriteBytes(bytes.Extend(16), bigEndian: true, out _);

    public void Error(KafkaError error) => Int16((short)error);

    public void Text(string? text)
    {
        int length = text is null ? -1 : Encoding.UTF8.GetByteCount(text);
        if (isFlexible)
        {
            Varint((uint)(length + 1));
        }
        else
        {
            Int16((short)length);
        }

        if (length > 0)
        {
            Encoding.UTF8.GetBytes(text, bytes.Extend(length));
        }
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Size(value.Length);
        value.CopyTo(bytes.Extend(value.Length));
    }

    public void NullableBytes(byte[]? value)
    {
        if (value is null)
        {
            Size(-1);
            return;
        }

        Bytes(value);
    }

    /// <summary>A text that is the whole answer, with no length of its own.</summary>
    public void Raw(string text) => Encoding.UTF8.GetBytes(text, bytes.Extend(Encoding.UTF8.GetByteCount(text)));

    /// <summary>Items that follow; -1 for null.</summary>
    public void Count(int count) => Size(count);

    public void Int32s(IReadOnlyCollection<int> values)
    {
        Count(values.Count);
        foreach (int value in values)
        {
            Int32(value);
        }
    }

    public void Texts(string[]? values)
    {
        Count(values?.Length ?? -1);
        foreach (string value in values ?? [])
        {
            Text(value);
        }
    }

    public void Array<T>(T[]? items)
        where T : struct, IMessage<T>
    {
        Count(items?.Length ?? -1);
        foreach (ref readonly T item in items.AsSpan())
        {
            item.Write(this);
        }
    }

    /// <summary>Of a request.</summary>
    public void Records(in ReadOnlySequence<byte> value)
    {
        Size((int)value.Length);
        value.CopyTo(bytes.Extend((int)value.Length));
    }

    /// <summary>Whole record batches, never null: clients repeat their request for ever then. Takes over the references.</summary>
    public void Records(IReadOnlyList<BufferSlice> slices)
    {
        int length = slices.Sum(static slice => slice.Length);
        Size(length);
        foreach (BufferSlice slice in slices)
        {
            stored.Add((bytes.Length, slice));
        }

        storedBytes += length;
    }

    /// <summary>The end of a struct: there are no tagged fields.</summary>
    public void End()
    {
        if (isFlexible)
        {
            Byte(0);
        }
    }

    /// <summary>The end of a struct that has tagged fields: each is written between <see cref="BeginTag"/> and <see cref="EndTag"/>, in the order of their numbers.</summary>
    public void Tags(int count)
    {
        if (isFlexible)
        {
            Varint((uint)count);
        }
    }

    /// <returns>Where the field begins.</returns>
    public int BeginTag(uint tag)
    {
        Varint(tag);
        return bytes.Length;
    }

    /// <summary>Puts the length of the field before it.</summary>
    public void EndTag(int at)
    {
        int length = bytes.Length - at;
        Varint((uint)length);
        int size = bytes.Length - at - length;
        Span<byte> end = bytes.Span[at..];
        Span<byte> moved = stackalloc byte[size];
        end[length..].CopyTo(moved);
        end[..length].CopyTo(end[size..]);
        moved.CopyTo(end);
    }

    /// <summary>Gives everything to the connection, with its length before it.</summary>
    /// <param name="patience">Runs out when the client takes nothing for <paramref name="longest"/>.</param>
    public async ValueTask SendAsync(PipeWriter to, ITimer patience, TimeSpan longest, CancellationToken cancellationToken)
    {
        BinaryPrimitives.WriteInt32BigEndian(bytes.Span, Length - SizeBytes);
        int sent = 0;
        foreach ((int at, BufferSlice slice) in stored)
        {
            to.Write(bytes.Span[sent..at]);
            sent = at;
            if (slice.Length < SmallestPieceBytes && to.UnflushedBytes < PieceBytes)
            {
                to.Write(slice.Span);
                continue;
            }

            for (ReadOnlyMemory<byte> left = slice.Memory; !left.IsEmpty; left = left[Math.Min(PieceBytes, left.Length)..])
            {
                patience.Change(longest, Timeout.InfiniteTimeSpan);
                await to.WriteAsync(left[..Math.Min(PieceBytes, left.Length)], cancellationToken);
            }
        }

        to.Write(bytes.Span[sent..]);
        patience.Change(longest, Timeout.InfiniteTimeSpan);
        await to.FlushAsync(cancellationToken);
        patience.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        bytes.Dispose();
        foreach ((_, BufferSlice slice) in stored)
        {
            slice.Buffer.Release();
        }

        stored.Clear();
        left?.TrySetResult();
    }

    private void Size(int count)
    {
        if (isFlexible)
        {
            Varint((uint)(count + 1));
        }
        else
        {
            Int32(count);
        }
    }

    private void Varint(uint value)
    {
        while (value >= 0x80)
        {
            Byte((byte)(value | 0x80));
            value >>= 7;
        }

        Byte((byte)value);
    }
}
