using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using GoQueue.Core;
using GoQueue.Platform;
using GoQueue.Storage.Directories;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Pending;

/// <summary>
/// A blocked Bloom filter for keys that are already hashes. Each key sets one bit in each of the eight words of a 32-byte block, so a
/// lookup needs one memory access. At 24 bits per key, the false positive rate is one in several thousand.
/// </summary>
/// <remarks>
/// Uses unmanaged memory so that large filters can use huge pages. Access is random, and with small pages the CPU spent more time on
/// address translation than on the block itself.
/// Do not dispose a filter that other threads may still query; leave it to the garbage collector.
/// </remarks>
internal sealed unsafe class KeyFilter : IDisposable
{
    public const int BlockBytes = 32;

    /// <summary>
    /// The keys per huge page in a filter that covers many files. A false positive reads all of them, so it uses 32 bits per key, which
    /// makes that five times rarer.
    /// </summary>
    public const int KeysPerPage = PageBytes * 8 / 32;

    private const int WordsPerBlock = 8;
    public const int BitsPerKey = 24;
    private const int MaxBytes = 1 << 30;
    private const int PageBytes = 2 << 20;

    /// <summary>The prefetch distance, in keys.</summary>
    private const int PrefetchedKeys = 16;

    /// <summary>The size of the buffer for converting to the on-disk byte order.</summary>
    private const int WriteBufferBytes = 1 << 14;

    /// <summary>Odd multipliers that derive eight bit positions from one hash, as in Apache Parquet.</summary>
    private static readonly uint[] Salts = [0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31];

    private static readonly Vector256<uint> SaltVector = Vector256.Create(Salts);

    /// <summary>A filter that matches every key.</summary>
    public static readonly KeyFilter Everything = new(0);

    private readonly int length;
    private readonly Memory memory;
    private readonly uint* words; // Points to length words; valid while this object is alive.

    private KeyFilter(int length)
    {
        this.length = length;
        memory = new Memory((nuint)length * sizeof(uint));
        words = (uint*)memory.DangerousGetHandle();
    }

    /// <summary>The stored size.</summary>
    public int SizeBytes => length * sizeof(uint);

    /// <summary>Creates an empty filter sized for the given number of keys.</summary>
    public static KeyFilter For(long keys) =>
        new((int)Math.Clamp(((keys * BitsPerKey / 8) + BlockBytes - 1) / BlockBytes, 1, MaxBytes / BlockBytes) * WordsPerBlock);

    /// <summary>Creates an empty filter that covers many files. A large one consists of whole huge pages.</summary>
    public static KeyFilter Shared(long keys, out long capacity)
    {
        long unit = keys > KeysPerPage / 2 ? KeysPerPage : WordsPerBlock;
        capacity = (keys + unit - 1) / unit * unit;
        return new((int)Math.Min(capacity, MaxBytes / sizeof(uint)));
    }

    /// <param name="bytes">Whole blocks. Empty input yields a filter equivalent to <see cref="Everything"/>.</param>
    public static KeyFilter Read(ReadOnlySpan<byte> bytes)
    {
        KeyFilter read = new(bytes.Length / sizeof(uint));
        for (int i = 0; i < read.length; i++)
        {
            read.words[i] = BinaryPrimitives.ReadUInt32BigEndian(bytes[(i * sizeof(uint))..]);
        }

        return read;
    }

    /// <summary>Writes the words in big-endian order and returns their CRC-32C.</summary>
    public uint Write(ILogFile file, long position)
    {
        byte[] bytes = ArrayPool<byte>.Shared.Rent(WriteBufferBytes);
        uint checksum = 0;
        for (int next = 0; next < length; )
        {
            ReadOnlySpan<uint> some = new(words + next, Math.Min(WriteBufferBytes / sizeof(uint), length - next));
            Span<byte> stored = bytes.AsSpan(0, some.Length * sizeof(uint));
            for (int i = 0; i < some.Length; i++)
            {
                BinaryPrimitives.WriteUInt32BigEndian(stored[(i * sizeof(uint))..], some[i]);
            }

            file.Write(position + ((long)next * sizeof(uint)), stored);
            checksum = Crc32C.Append(checksum, stored);
            next += some.Length;
        }

        ArrayPool<byte>.Shared.Return(bytes);
        return checksum;
    }

    /// <summary>Frees the memory. No thread may query the filter afterwards.</summary>
    public void Dispose() => memory.Dispose();

    public void Add(ReadOnlySpan<long> hashes)
    {
        for (int i = 0; i < hashes.Length && length > 0; i++)
        {
            if (i + PrefetchedKeys < hashes.Length)
            {
                ProcessorCache.Prefetch(ref words[BlockOf(hashes[i + PrefetchedKeys])]);
            }

            Add(hashes[i]);
        }

        GC.KeepAlive(this);
    }

    private void Add(long hash)
    {
        uint* block = words + BlockOf(hash);
        if (Avx2.IsSupported)
        {
            (Vector256.Load(block) | BitsOf(hash)).Store(block);
            return;
        }

        for (int i = 0; i < WordsPerBlock; i++)
        {
            block[i] |= BitOf(hash, i);
        }
    }

    /// <summary>Sets the mark of each hash that may be present.</summary>
    public void MayHold(ReadOnlySpan<long> hashes, Span<bool> marks)
    {
        for (int i = 0; i < hashes.Length; i++)
        {
            if (i + PrefetchedKeys < hashes.Length && length > 0)
            {
                ProcessorCache.Prefetch(ref words[BlockOf(hashes[i + PrefetchedKeys])]);
            }

            marks[i] |= Holds(hashes[i]);
        }

        GC.KeepAlive(this);
    }

    public bool MayHold(long hash)
    {
        bool mayHold = Holds(hash);
        GC.KeepAlive(this);
        return mayHold;
    }

    private bool Holds(long hash)
    {
        if (length == 0)
        {
            return true;
        }

        // Test all eight words without branching: this runs for every new id and every file.
        uint* block = words + BlockOf(hash);
        if (Avx2.IsSupported)
        {
            return Vector256.AndNot(BitsOf(hash), Vector256.Load(block)) == Vector256<uint>.Zero;
        }

        uint missing = 0;
        for (int i = 0; i < WordsPerBlock; i++)
        {
            missing |= BitOf(hash, i) & ~block[i];
        }

        return missing == 0;
    }

    /// <summary>The high half of the hash chooses the block, the low half the bits.</summary>
    private int BlockOf(long hash) => (int)(((ulong)hash >> 32) * (ulong)(length / WordsPerBlock) >> 32) * WordsPerBlock;

    /// <summary>One bit in each word.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<uint> BitsOf(long hash) =>
        Avx2.ShiftLeftLogicalVariable(Vector256<uint>.One, (Vector256.Create((uint)hash) * SaltVector) >>> 27);

    private static uint BitOf(long hash, int word) => 1u << (int)((uint)hash * Salts[word] >> 27);

    /// <summary>Zeroed native memory, backed by huge pages if it fills at least one.</summary>
    private sealed class Memory : SafeHandleZeroOrMinusOneIsInvalid
    {
        public Memory(nuint bytes)
            : base(ownsHandle: true)
        {
            bool isLarge = bytes >= PageBytes;
            void* start = NativeMemory.AlignedAlloc(bytes, (nuint)(isLarge ? PageBytes : BlockBytes));
            SetHandle((nint)start);
            if (isLarge)
            {
                NativeFiles.WantLargePages(handle, (nint)bytes);
            }

            NativeMemory.Clear(start, bytes);
        }

        protected override bool ReleaseHandle()
        {
            NativeMemory.AlignedFree((void*)handle);
            return true;
        }
    }
}
