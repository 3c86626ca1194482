using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using GoQueue.Core;

namespace GoQueue.Kafka.Protocol;

/// <summary>
/// Serializes a response field by field; the counterpart of <see cref="BodyReader"/>. Stored batches are referenced instead of copied, and
/// the response owns those references until it is disposed. Not thread-safe.
/// </summary>
internal sealed class ResponseWriter : IDisposable
{
    /// <summary>The limit on a response without its record batches. Kafka clients accept about as much by default.</summary>
    public const int MaxBytes = 100 << 20;

    private const int SizeBytes = 4;
    private const int InitialBytes = 512;

    /// <summary>The chunk size for writing records to the connection. A single large write could make a slow client time out.</summary>
    private const int ChunkBytes = 512 << 10;

    /// <summary>Smaller record slices are copied into one buffer, which is cheaper than a system call for each.</summary>
    private const int MinChunkBytes = 32 << 10;

    private readonly PooledBytes bytes = new(InitialBytes);
    private readonly List<(int At, BufferSlice Slice)> stored = [];
    private readonly bool isFlexible;
    private int storedBytes;
    private int arrayDepth;
    private TaskCompletionSource? sentSignal;

    /// <param name="correlation">The correlation ID of the request.</param>
    /// <param name="isFlexible">Whether the request version is flexible.</param>
    /// <param name="hasPlainHeader">True for ApiVersions, because the client does not yet know the supported versions (KIP-511).</param>
    public ResponseWriter(int correlation, short version, bool isFlexible, bool hasPlainHeader = false)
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

    /// <summary>Creates a response without a header, for legacy SASL tokens.</summary>
    public ResponseWriter() => bytes.Extend(SizeBytes);

    /// <summary>Serializes an embedded structure in its oldest version, prefixed with the version number.</summary>
    public static byte[] Pack<T>(in T data)
        where T : struct, IMessage<T>
    {
        using ResponseWriter part = new();
        part.Int16(part.Version);
        data.Write(part);
        return part.bytes.Span[SizeBytes..].ToArray();
    }

    /// <summary>The API version of the request and the response.</summary>
    public short Version { get; }

    /// <summary>
    /// Completes when the response has been sent or discarded. Only the handler that writes the response reads this property.
    /// </summary>
    public Task Sent => (sentSignal ??= new TaskCompletionSource()).Task;

    /// <summary>The throttle time that applies after this response. Produce and Fetch responses report it.</summary>
    public TimeSpan Throttled { get; set; }

    public int ThrottleMillis => (int)Math.Ceiling(Throttled.TotalMilliseconds);

    /// <summary>The first error code in the response, at any depth.</summary>
    public KafkaError FirstError { get; private set; }

    /// <summary>Whether an entry of an array has the error code None.</summary>
    public bool HasSuccessfulEntry { get; private set; }

    /// <summary>The total size in bytes.</summary>
    public int Length => bytes.Length + storedBytes;

    public void Byte(byte value) => bytes.Extend(1)[0] = value;

    public void Boolean(bool value) => Byte(value ? (byte)1 : (byte)0);

    public void Int16(short value) => BinaryPrimitives.WriteInt16BigEndian(bytes.Extend(sizeof(short)), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(bytes.Extend(sizeof(int)), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64BigEndian(bytes.Extend(sizeof(long)), value);

    public void Float64(double value) => Int64(BitConverter.DoubleToInt64Bits(value));

    public void Uuid(Guid value) => value.TryWriteBytes(bytes.Extend(16), bigEndian: true, out _);

    public void Error(KafkaError error)
    {
        FirstError = FirstError == KafkaError.None ? error : FirstError;
        HasSuccessfulEntry |= error == KafkaError.None && arrayDepth > 0;
        Int16((short)error);
    }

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

    /// <summary>Writes a string as the entire response, without its own length prefix.</summary>
    public void Raw(string text) => Encoding.UTF8.GetBytes(text, bytes.Extend(Encoding.UTF8.GetByteCount(text)));

    /// <summary>Writes an array length; -1 for null.</summary>
    public void Count(int count) => Size(count);

    public void Int64s(long[] values)
    {
        Count(values.Length);
        foreach (long value in values)
        {
            Int64(value);
        }
    }

    public void Int32s(IReadOnlyCollection<int>? values)
    {
        Count(values?.Count ?? -1);
        foreach (int value in values ?? [])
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
        arrayDepth++;
        foreach (ref readonly T item in items.AsSpan())
        {
            item.Write(this);
            if (bytes.Length > MaxBytes)
            {
                throw new ResponseTooLargeException();
            }
        }

        arrayDepth--;
    }

    /// <summary>Writes the records of a request.</summary>
    public void Records(in ReadOnlySequence<byte> value)
    {
        Size((int)value.Length);
        value.CopyTo(bytes.Extend((int)value.Length));
    }

    /// <summary>
    /// Writes whole record batches and takes ownership of their references. Never writes null, which would make clients retry forever.
    /// </summary>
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

    /// <summary>Ends a struct that has no tagged fields.</summary>
    public void End()
    {
        if (isFlexible)
        {
            Byte(0);
        }
    }

    /// <summary>
    /// Starts the tagged fields at the end of a struct. Write each between <see cref="BeginTag"/> and <see cref="EndTag"/>, in tag order.
    /// </summary>
    public void Tags(int count)
    {
        if (isFlexible)
        {
            Varint((uint)count);
        }
    }

    /// <returns>The start position of the field.</returns>
    public int BeginTag(uint tag)
    {
        Varint(tag);
        return bytes.Length;
    }

    /// <summary>Inserts the length prefix of a tagged field.</summary>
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

    /// <summary>Writes the length-prefixed response to the connection.</summary>
    /// <param name="timeout">Fires when the client reads nothing for <paramref name="longest"/>.</param>
    public async ValueTask SendAsync(PipeWriter to, ITimer timeout, TimeSpan longest, CancellationToken cancellationToken)
    {
        BinaryPrimitives.WriteInt32BigEndian(bytes.Span, Length - SizeBytes);
        int sent = 0;
        foreach ((int at, BufferSlice slice) in stored)
        {
            to.Write(bytes.Span[sent..at]);
            sent = at;
            if (slice.Length < MinChunkBytes && to.UnflushedBytes < ChunkBytes)
            {
                to.Write(slice.Span);
                continue;
            }

            for (ReadOnlyMemory<byte> left = slice.Memory; !left.IsEmpty; left = left[Math.Min(ChunkBytes, left.Length)..])
            {
                timeout.Change(longest, Timeout.InfiniteTimeSpan);
                await to.WriteAsync(left[..Math.Min(ChunkBytes, left.Length)], cancellationToken);
            }
        }

        to.Write(bytes.Span[sent..]);
        timeout.Change(longest, Timeout.InfiniteTimeSpan);
        await to.FlushAsync(cancellationToken);
        timeout.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        bytes.Dispose();
        foreach ((_, BufferSlice slice) in stored)
        {
            slice.Buffer.Release();
        }

        stored.Clear();
        sentSignal?.TrySetResult();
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
