using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Pending;

/// <summary>
/// A Bloom filter in blocks of 32 bytes: each key sets one bit in each of the eight words of one block, so asking costs one look into the memory. With 24 bits for each key, one key in some thousands that
/// is not there seems to be. Keys are hashes already.
/// </summary>
/// <remarks>
/// Its memory is not of the managed heap, so that large ones can have large pages. Every key is somewhere else in it: with small pages the processor spent more time on finding the memory of a block than on the block.
/// Whoever is done with a filter that others may still ask leaves it to the collector.
/// </remarks>
internal sealed unsafe class KeyFilter : IDisposable
{
    public const int BlockBytes = 32;

    /// <summary>Of a filter of many files, all of which are read for a key that only seems to be there: with 32 bits for each, that is five times as rare.</summary>
    public const int KeysPerPage = PageBytes * 8 / 32;

    private const int WordsPerBlock = 8;
    private const int BitsPerKey = 24;
    private const int MaxBytes = 1 << 30;
    private const int PageBytes = 2 << 20;

    /// <summary>So many keys before one is added, the processor is told where.</summary>
    private const int PrefetchedKeys = 16;

    /// <summary>Bytes that are turned into their order on the disk at once.</summary>
    private const int WrittenAtOnce = 1 << 14;

    /// <summary>Odd numbers that draw eight bits from one hash, as in Apache Parquet.</summary>
    private static readonly uint[] Salts = [0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31];

    private static readonly Vector256<uint> SaltVector = Vector256.Create(Salts);

    /// <summary>Of no keys in particular: rules nothing out.</summary>
    public static readonly KeyFilter Everything = new(0);

    private readonly int length;
    private readonly Memory memory;
    private readonly uint* words; // so many; good as long as this object is alive

    private KeyFilter(int length)
    {
        this.length = length;
        memory = new Memory((nuint)length * sizeof(uint));
        words = (uint*)memory.DangerousGetHandle();
    }

    /// <summary>As it is stored.</summary>
    public int SizeBytes => length * sizeof(uint);

    /// <summary>An empty one with room for so many keys.</summary>
    public static KeyFilter For(long keys) => new((int)Math.Clamp(((keys * BitsPerKey / 8) + BlockBytes - 1) / BlockBytes, 1, MaxBytes / BlockBytes) * WordsPerBlock);

    /// <summary>An empty one of so many large pages.</summary>
    public static KeyFilter OfPages(long pages) => new((int)Math.Min(pages * PageBytes, MaxBytes) / sizeof(uint));

    /// <param name="bytes">Whole blocks. Of none: <see cref="Everything"/>.</param>
    public static KeyFilter Read(ReadOnlySpan<byte> bytes)
    {
        KeyFilter read = new(bytes.Length / sizeof(uint));
        for (int i = 0; i < read.length; i++)
        {
            read.words[i] = BinaryPrimitives.ReadUInt32BigEndian(bytes[(i * sizeof(uint))..]);
        }

        return read;
    }

    /// <summary>Stores the words, big-endian; answers their CRC-32C.</summary>
    public uint Write(ILogFile file, long position)
    {
        byte[] bytes = ArrayPool<byte>.Shared.Rent(WrittenAtOnce);
        uint checksum = 0;
        for (int next = 0; next < length;)
        {
            ReadOnlySpan<uint> some = new(words + next, Math.Min(WrittenAtOnce / sizeof(uint), length - next));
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

    /// <summary>Nobody asks it any more.</summary>
    public void Dispose() => memory.Dispose();

    public void Add(ReadOnlySpan<long> hashes)
    {
        for (int i = 0; i < hashes.Length; i++)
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

    /// <summary>Marks those of many that may be there.</summary>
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

        // All eight words at once, without a branch for each: it is asked for every new id, of every file.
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
    private static Vector256<uint> BitsOf(long hash) => Avx2.ShiftLeftLogicalVariable(Vector256<uint>.One, (Vector256.Create((uint)hash) * SaltVector) >>> 27);

    private static uint BitOf(long hash, int word) => 1u << (int)((uint)hash * Salts[word] >> 27);

    /// <summary>Zeros, in large pages when they fill one.</summary>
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
                Posix.WantLargePages(handle, (nint)bytes);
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
