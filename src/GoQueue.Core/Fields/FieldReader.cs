using System.Buffers.Binary;
using System.Text;

namespace GoQueue.Core.Fields;

/// <summary>
/// Reads big-endian fields from untrusted bytes, with bounds checks. The first invalid field permanently marks the reader as broken, and
/// all later reads return zero. A caller therefore checks only at the end, and before it allocates memory for a count.
/// <see cref="FieldWriter"/> writes the same fields.
/// </summary>
/// <param name="bytes">The input, which must not change while the reader is in use. Blobs and the remainder are slices of it.</param>
public ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    private const long MaxNumber = long.MaxValue / 4;

    private ReadOnlySpan<byte> rest = bytes;

    /// <summary>Whether a field was truncated or invalid.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Whether all fields were valid and no bytes remain.</summary>
    public readonly bool IsAtEnd => !IsBroken && rest.IsEmpty;

    /// <summary>One byte.</summary>
    public byte ReadByte() => Take(1) is { IsEmpty: false } field ? field[0] : (byte)0;

    /// <summary>Reads a byte that must be 0 or 1. Any other value breaks the reader.</summary>
    public bool ReadBoolean()
    {
        byte value = ReadByte();
        if (value > 1)
        {
            Break();
        }

        return value == 1;
    }

    /// <summary>Two bytes.</summary>
    public short ReadInt16() => Take(sizeof(short)) is { IsEmpty: false } field ? BinaryPrimitives.ReadInt16BigEndian(field) : (short)0;

    /// <summary>Four bytes.</summary>
    public int ReadInt32() => Take(sizeof(int)) is { IsEmpty: false } field ? BinaryPrimitives.ReadInt32BigEndian(field) : 0;

    /// <summary>Four bytes.</summary>
    public uint ReadUInt32() => unchecked((uint)ReadInt32());

    /// <summary>Eight bytes.</summary>
    public long ReadInt64() => Take(sizeof(long)) is { IsEmpty: false } field ? BinaryPrimitives.ReadInt64BigEndian(field) : 0;

    /// <summary>
    /// Reads an eight-byte index, term, position or count. The value must be non-negative and small enough that adding to it cannot
    /// overflow.
    /// </summary>
    public long ReadNumber()
    {
        long value = ReadInt64();
        if (value is < 0 or > MaxNumber)
        {
            Break();
        }

        return IsBroken ? 0 : value;
    }

    /// <summary>Reads a 16-byte GUID in the byte order of its text form.</summary>
    public Guid ReadGuid() => Take(16) is { IsEmpty: false } field ? new Guid(field, bigEndian: true) : default;

    /// <summary>
    /// Reads a two-byte length and that many ASCII characters, at most <paramref name="maxLength"/>. Returns an empty string if the reader
    /// is broken.
    /// </summary>
    public string ReadName(int maxLength)
    {
        int length = ReadInt16();
        if (length < 0 || length > maxLength)
        {
            Break();
        }

        ReadOnlySpan<byte> field = Take(length);
        if (!Ascii.IsValid(field))
        {
            Break();
        }

        return IsBroken ? string.Empty : Encoding.ASCII.GetString(field);
    }

    /// <summary>
    /// Reads a four-byte length and that many bytes, at most <paramref name="maxLength"/>. Returns an empty span if the reader is broken.
    /// </summary>
    public ReadOnlySpan<byte> ReadBlob(int maxLength)
    {
        int length = ReadInt32();
        if (length < 0 || length > maxLength)
        {
            Break();
        }

        return Take(length);
    }

    /// <summary>
    /// Reads a count of items of at least <paramref name="itemSize"/> bytes each, and checks it against the remaining bytes. Returns 0 if
    /// the reader is broken.
    /// </summary>
    public int ReadCount(int itemSize, int maxCount)
    {
        int count = ReadInt32();
        if (count < 0 || count > maxCount || count > rest.Length / itemSize)
        {
            Break();
        }

        return IsBroken ? 0 : count;
    }

    /// <summary>Reads all remaining bytes.</summary>
    public ReadOnlySpan<byte> ReadRest()
    {
        ReadOnlySpan<byte> all = rest;
        rest = default;
        return all;
    }

    /// <summary>Marks the reader as broken, for a caller that finds a value invalid.</summary>
    public void Break()
    {
        IsBroken = true;
        rest = default;
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        if (IsBroken || rest.Length < length)
        {
            Break();
            return default;
        }

        ReadOnlySpan<byte> field = rest[..length];
        rest = rest[length..];
        return field;
    }
}
