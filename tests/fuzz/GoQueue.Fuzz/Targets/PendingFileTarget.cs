using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Pending;

namespace GoQueue.Fuzz.Targets;

/// <summary>
/// Arbitrary bytes as a file of pending entries, and the same with the checksums made right: refused, or read in order and joined with
/// another.
/// </summary>
internal sealed class PendingFileTarget : IFuzzTarget
{
    private const string Name1 = "3-0000000001-0000000001.pending";

    public string Name => "pending-file";

    public IEnumerable<byte[]> Seeds { get; } = [Seed(1), Seed(40)];

    public long MaxAllocatedBytes => 64 << 20;

    public void Run(ReadOnlySpan<byte> input)
    {
        Check(input);
        if (input.Length >= PendingLayout.HeaderSize + PendingLayout.BlockSize)
        {
            Check(Repaired(input.ToArray(), version: 1));
            Check(Repaired(input.ToArray(), PendingLayout.PackedVersion));
        }
    }

    /// <summary>One block from the header to the list, which is at the end.</summary>
    private static byte[] Repaired(byte[] file, byte version)
    {
        int listAt = file.Length - PendingLayout.BlockSize;
        Span<byte> list = file.AsSpan(listAt);
        BinaryPrimitives.WriteInt32BigEndian(list, listAt - PendingLayout.HeaderSize);
        BinaryPrimitives.WriteUInt32BigEndian(
            list[4..],
            Crc32C.Compute(file.AsSpan(PendingLayout.HeaderSize, listAt - PendingLayout.HeaderSize))
        );
        "GQ\u0001\u000e"u8.CopyTo(file);
        file[2] = version;
        BinaryPrimitives.WriteInt64BigEndian(file.AsSpan(32), listAt);
        BinaryPrimitives.WriteInt32BigEndian(file.AsSpan(40), 1);
        file.AsSpan(44, 8).Clear(); // no filter
        uint place = FramedFile.ChecksumSeed(SeedLog.Identity, Name1);
        BinaryPrimitives.WriteUInt32BigEndian(
            file.AsSpan(4),
            Crc32C.Append(Crc32C.Append(Crc32C.Append(place, file.AsSpan(0, 4)), file.AsSpan(8, PendingLayout.HeaderSize - 8)), list)
        );
        return file;
    }

    private static void Check(ReadOnlySpan<byte> input)
    {
        VirtualDisk disk = new();
        using (ILogFile file = disk.Root.Create(Name1))
        {
            file.Write(0, input);
        }

        try
        {
            using PendingFiles files = new(new LogFolder(disk.Root, SeedLog.Identity), 3, isSearched: true, MemoryBudget.Unlimited.Filters);
            PendingKey last = PendingKey.Lowest;
            files.Read(PendingKey.Lowest, PendingKey.Highest, entries =>
            {
                last = PendingKey.Lowest;
                foreach (PendingEntry entry in entries)
                {
                    Invariant.Check(entry.Key > last, "entries are read in order");
                    last = entry.Key;
                }

                return true;
            });
            files.MayHold(last.Second);
            Invariant.Check(last == PendingKey.Lowest || files.MayHold(last.Second), "a filter holds every key");
            files.Find([last]);
        }
        catch (Exception refusal) when (refusal is NewerFormatException or DamagedPendingException)
        {
            // as it should be
        }
    }

    private static byte[] Seed(int count)
    {
        VirtualDisk disk = new();
        using PendingFiles files = new(new LogFolder(disk.Root, SeedLog.Identity), 3, isSearched: true, MemoryBudget.Unlimited.Filters);
        files.Write(
            new SealedEntries(
                1,
                [
                    .. Enumerable
                        .Range(0, count)
                        .Select(static i => new PendingEntry(
                            new PendingKey(i, i * 2),
                            i % 3 == 0 ? (ReadOnlyMemory<byte>?)null : new byte[i]
                        )),
                ]
            )
        );
        using ILogFile file = disk.Root.Open(Name1, writable: false);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }
}
