using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Pending;

namespace GoQueue.Storage.Tests;

/// <summary>The files of long-pending state against a sorted dictionary.</summary>
public sealed class PendingFilesTests
{
    private const short Part = 3;

    private static readonly Func<PendingKey, bool> NothingIsGone = static _ => false;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void What_was_written_is_read_in_order_however_the_files_were_joined(int seed)
    {
        Random random = new(seed);
        VirtualDisk disk = new(seed);
        SortedDictionary<PendingKey, byte[]> expected = [];
        PendingFiles files = Open(disk);
        for (int seal = 1; seal <= 100; seal++)
        {
            files.Write(Seal(seal, random, expected));
            if (random.Next(4) == 0)
            {
                TidyAll(files, seal, NothingIsGone);
            }

            if (random.Next(10) == 0)
            {
                files.Dispose();
                files = Open(disk);
            }
        }

        Assert.Equal(expected.Select(Text), Read(files, PendingKey.Lowest, PendingKey.Highest));
        TidyAll(files, 100, NothingIsGone);
        Assert.InRange(files.Count, 1, 12); // 64, 32 in four, 4 alone
        PendingKey after = expected.Keys.ElementAt(expected.Count / 3);
        PendingKey upTo = expected.Keys.ElementAt(expected.Count / 2);
        Assert.Equal(expected.Where(entry => entry.Key > after && entry.Key <= upTo).Select(Text), Read(files, after, upTo));
        Assert.True(files.FirstAfter(after) <= expected.Keys.First(key => key > after)); // a removed one may stand before it
    }

    [Fact]
    public void Files_whose_entries_are_all_left_behind_are_deleted_and_the_others_lose_them_when_they_are_joined()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        for (int seal = 1; seal <= 8; seal++)
        {
            files.Write(new SealedEntries(seal, [Entry(seal, "near"), Entry(100 + seal, "far")]));
        }

        TidyAll(files, 8, key => key.First <= 4);
        Assert.Equal(["5=near", "6=near", "7=near", "8=near", "101=far"], Read(files, PendingKey.Lowest, PendingKey.Highest)[..5]);
        Assert.Equal(1, files.Count);

        TidyAll(files, 8, key => key.First <= 108);
        Assert.Equal(0, files.Count);
        Assert.Empty(disk.Root.List());
    }

    [Fact]
    public void Files_that_a_snapshot_may_need_are_not_joined()
    {
        using PendingFiles files = Open(new VirtualDisk());
        for (int seal = 1; seal <= 16; seal++)
        {
            files.Write(new SealedEntries(seal, [Entry(seal, "x")]));
        }

        TidyAll(files, 9, NothingIsGone);

        Assert.Equal(9, files.Count);
        files.KeepUpTo(12);
        Assert.Equal(Enumerable.Range(1, 12).Select(key => $"{key}=x"), Read(files, PendingKey.Lowest, PendingKey.Highest));
        Assert.NotNull(files.Describe(8));
        Assert.Null(files.Describe(5)); // joined with later ones
    }

    /// <summary>
    /// Goal: whatever cuts a write or a join, the entries of the seals that were finished are all there, once. Method: the disk dies at
    /// every counted operation; what was not durable is kept, lost or torn.
    /// </summary>
    [Theory]
    [InlineData(CrashMode.KeepAll)]
    [InlineData(CrashMode.DropUnflushed)]
    [InlineData(CrashMode.Tear)]
    [Trait("Speed", "Slow")]
    public void A_crash_at_any_operation_loses_nothing_that_was_written_before(CrashMode mode)
    {
        long operations = Run(new VirtualDisk(5), out _);
        for (long at = 1; at <= operations; at++)
        {
            VirtualDisk disk = new(5) { CrashAtOperation = at };
            Assert.Throws<VirtualCrashException>(() => Run(disk, out _));
            int finished = written;
            disk.Crash(mode);

            using PendingFiles files = Open(disk);
            files.KeepUpTo(finished); // the snapshot that a restart finds counts on no more
            string[] expected = [.. Expected(finished)];
            Assert.Equal(expected, Read(files, PendingKey.Lowest, PendingKey.Highest));
            TidyAll(files, finished, NothingIsGone);
            Assert.Equal(expected, Read(files, PendingKey.Lowest, PendingKey.Highest));
        }
    }

    [Fact]
    public void Without_room_nothing_changes()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        files.Write(new SealedEntries(1, [Entry(1, "a")]));
        for (int room = 0; ; room++)
        {
            disk.Capacity = disk.Capacity == long.MaxValue ? long.MaxValue - disk.Root.AvailableBytes : disk.Capacity + 1;
            try
            {
                files.Write(new SealedEntries(2, [Entry(2, "b")]));
                break;
            }
            catch (DiskFullException)
            {
                Assert.Equal(["1=a"], Read(files, PendingKey.Lowest, PendingKey.Highest));
                Assert.InRange(room, 0, 500);
            }
        }

        Assert.Equal(["1=a", "2=b"], Read(files, PendingKey.Lowest, PendingKey.Highest));
    }

    [Fact]
    public void Every_flipped_byte_is_found_and_a_file_of_another_log_is_not_taken_for_its_own()
    {
        VirtualDisk disk = new();
        using (PendingFiles files = Open(disk))
        {
            files.Write(new SealedEntries(1, [Entry(1, "value"), new PendingEntry(new PendingKey(2, 0), null)]));
        }

        string name = Assert.Single(disk.Root.List()).Name;
        using ILogFile file = disk.Root.Open(name, writable: true);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        for (int at = 0; at < bytes.Length; at++)
        {
            file.Write(at, [(byte)(bytes[at] ^ 0x20)]);
            Assert.ThrowsAny<IOException>(() => Read(Open(disk), PendingKey.Lowest, PendingKey.Highest));
            file.Write(at, [bytes[at]]);
        }

        Assert.Equal(["1=value"], Read(Open(disk), PendingKey.Lowest, PendingKey.Highest));
        PendingFiles other = new(
            new LogFolder(disk.Root, new LogIdentity(Guid.NewGuid(), 0)),
            Part,
            isSearched: false,
            MemoryBudget.Unlimited.Filters
        );
        Assert.Throws<DamagedPendingException>(() => Read(other, PendingKey.Lowest, PendingKey.Highest));
    }

    [Fact]
    public void A_file_that_disappears_counts_as_corrupt()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        files.Write(new SealedEntries(1, [Entry(1, "a")]));

        disk.Root.Delete(Assert.Single(disk.Root.List()).Name);

        Assert.Throws<DamagedPendingException>(() => Read(files, PendingKey.Lowest, PendingKey.Highest));
        Assert.Throws<DamagedPendingException>(() => files.FirstAfter(PendingKey.Lowest));
    }

    [Theory]
    [InlineData(1, true)] // deleted as obsolete
    [InlineData(2, false)]
    [InlineData(3, true)] // newer than the snapshot
    public void A_restart_reports_a_missing_file_only_if_the_snapshot_depends_on_it(int missing, bool isIntact)
    {
        VirtualDisk disk = new();
        using (PendingFiles written = Open(disk))
        {
            written.MayCreateList = static () => true;
            Enumerable.Range(1, 3).ToList().ForEach(seal => written.Write(new SealedEntries(seal, [Entry(seal, "a")])));
            TidyAll(written, 2, static key => key <= Entry(1, "a").Key);
        }

        string name = new PendingFileName(Part, missing, missing).ToString();
        disk.Root.Delete(name);

        for (int restart = 0; restart < 2; restart++)
        {
            using PendingFiles files = Open(disk);
            files.KeepUpTo(2);
            Assert.Equal(isIntact ? [] : [$"{disk.Root.Path}/{name}"], files.DamagedPaths);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)] // no such file
    public void Without_its_list_every_seal_needs_a_file(int missing)
    {
        VirtualDisk disk = new();
        using (PendingFiles written = Open(disk))
        {
            Enumerable.Range(1, 3).ToList().ForEach(seal => written.Write(new SealedEntries(seal, [Entry(seal, "a")])));
        }

        string name = new PendingFileName(Part, missing, missing).ToString();
        disk.Root.Delete(name);

        using PendingFiles files = Open(disk);
        files.KeepUpTo(3);
        Assert.Empty(files.DamagedPaths);
        files.RequireList();
        Assert.Equal(missing > 3 ? [] : [$"{disk.Root.Path}/{name}"], files.DamagedPaths);
    }

    [Fact]
    public void A_repeated_transfer_of_a_corrupt_file_reports_it()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        List<DamagedPendingException> reported = [];
        files.OnDamage = reported.Add;
        files.Write(new SealedEntries(1, [Entry(1, "a")]));
        PendingFileDescription described = Assert.Single(files.Describe(1)!);
        byte[] bytes = new byte[described.SizeBytes];
        Assert.True(files.TryReadBytes(described, 0, bytes));
        Assert.True(files.TryReadBytes(described, 0, bytes));

        disk.Root.FlipBit(described.Name.ToString(), PendingLayout.HeaderSize + 3, 0);

        Assert.False(files.TryReadBytes(described, 0, bytes));
        Assert.Single(reported);
    }

    [Fact]
    public void A_file_whose_reads_keep_failing_counts_as_corrupt()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        files.Write(new SealedEntries(1, [Entry(1, "a")]));

        Assert.Throws<IOException>(FailingRead);
        Assert.Throws<IOException>(FailingRead);
        Assert.Throws<DamagedPendingException>(FailingRead);

        void FailingRead()
        {
            disk.FailRead = disk.Reads + 1;
            Read(files, PendingKey.Lowest, PendingKey.Highest);
        }
    }

    [Fact]
    public void A_file_goes_to_another_replica_whole_or_not_at_all()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        files.Write(new SealedEntries(1, [Entry(1, "a"), Entry(2, "b")]));
        PendingFileDescription described = Assert.Single(files.Describe(1)!);
        byte[] bytes = new byte[described.SizeBytes];
        Assert.True(files.TryReadBytes(described, 0, bytes));

        VirtualDisk there = new();
        foreach (bool isDamaged in new[] { true, false })
        {
            using IncomingPendingFile incoming = new(there.Root, Batches.Log, described);
            incoming.Write(bytes.AsSpan(0, 20));
            byte[] rest = bytes[20..];
            rest[30] ^= (byte)(isDamaged ? 1 : 0);
            incoming.Write(rest);
            Assert.Equal(!isDamaged, incoming.TryComplete());
            Assert.Equal(!isDamaged, IncomingPendingFile.Exists(there.Root, Batches.Log, described));
        }

        Assert.Equal(["1=a", "2=b"], Read(Open(there), PendingKey.Lowest, PendingKey.Highest));
    }

    /// <summary>
    /// Goal: single keys are found, and most of those that are not there cost no read. Method: hashes in files that are joined, and other
    /// hashes.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public void Single_keys_are_found_and_the_filter_rules_out_nearly_all_others()
    {
        VirtualDisk disk = new();
        Random random = new(1);
        PendingKey[] keys =
        [
            .. Enumerable.Range(0, 40_000).Select(i => new PendingKey(i / 10_000, random.NextInt64(long.MinValue, long.MaxValue))),
        ];
        using PendingFiles files = Open(disk, isSearched: true);
        for (int seal = 0; seal < 64; seal++)
        {
            files.Write(
                new SealedEntries(
                    seal + 1,
                    [
                        .. keys.Skip(seal * 625)
                            .Take(625)
                            .Order()
                            .Select(static key => new PendingEntry(key, BitConverter.GetBytes(key.Second))),
                    ]
                )
            );
        }

        Check(files);
        TidyAll(files, 64, NothingIsGone);
        Assert.Equal(1, files.Count);
        Check(files);
        using PendingFiles again = Open(disk, isSearched: true);
        Check(again);

        void Check(PendingFiles searched)
        {
            foreach (PendingKey key in keys.Where(static (_, i) => i % 97 == 0))
            {
                Assert.True(searched.MayHold(key.Second));
                Assert.Equal(BitConverter.GetBytes(key.Second), searched.Find([new PendingKey(9, key.Second), key])!.Value.ToArray());
            }

            long before = disk.Reads;
            int wrong = Enumerable.Range(0, 100_000).Count(_ => searched.MayHold(random.NextInt64(long.MinValue, long.MaxValue)));
            Assert.InRange(wrong, 0, 2000); // each file has a filter of its own at first
            Assert.Equal(before, disk.Reads);
            Assert.Null(searched.Find([new PendingKey(0, 4711)]));
        }
    }

    /// <summary>Goal: a key costs the read of the file that has it, however many others could have it by their order.</summary>
    [Fact]
    public void A_key_is_looked_for_only_where_a_filter_says_that_it_may_be()
    {
        VirtualDisk disk = new();
        Random random = new(2);
        PendingKey[][] seals =
        [
            .. Enumerable
                .Range(0, 12)
                .Select(_ =>
                    Enumerable
                        .Range(0, 1000)
                        .Select(_ => new PendingKey(1, random.NextInt64(long.MinValue, long.MaxValue)))
                        .Order()
                        .ToArray()
                ),
        ];
        using (PendingFiles written = Open(disk, isSearched: true))
        {
            for (int seal = 0; seal < seals.Length; seal++)
            {
                written.Write(
                    new SealedEntries(seal + 1, [.. seals[seal].Select(static key => new PendingEntry(key, Array.Empty<byte>()))])
                );
            }
        }

        using PendingFiles files = Open(disk, isSearched: true);
        Assert.True(files.MayHold(seals[0][500].Second)); // the filters are read
        long before = disk.Reads;
        Assert.All(seals, keys => Assert.NotNull(files.Find([keys[500]])));
        Assert.InRange(disk.Reads - before, seals.Length, seals.Length + 2);
    }

    [Fact]
    public void Hashes_with_offsets_and_times_take_about_half_of_their_size_and_are_all_found()
    {
        Random random = new(3);
        PendingEntry[] ids =
        [
            .. Enumerable
                .Range(0, 5000)
                .Select(i => new PendingEntry(
                    new PendingKey((7L << 32) | (uint)random.Next(), random.NextInt64()),
                    Convert.FromHexString($"{1_000_000 + i:x16}{1_700_000_000_000 + (i / 10):x16}")
                ))
                .Order(PendingEntry.ByKey),
        ];
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk, isSearched: true);
        files.Write(new SealedEntries(1, ids));

        using ILogFile file = disk.Root.Open("3-0000000001-0000000001.pending", writable: false);
        Assert.InRange(file.Length / ids.Length, 12, 21); // 39 as they come, with the filter
        Assert.All(ids, id => Assert.Equal(id.Value!.Value.ToArray(), files.Find([id.Key])?.ToArray()));
    }

    [Fact]
    public void A_searched_file_of_the_first_version_is_read()
    {
        const string Name = "3-0000000001-0000000001.pending";
        VirtualDisk disk = new();
        PendingEntry entry = new(new PendingKey(1, 2), "stored"u8.ToArray());
        (ArrayBufferWriter<byte> block, ArrayBufferWriter<byte> list) = (new(), new());
        byte[] filter = [.. Enumerable.Repeat((byte)0xff, KeyFilter.BlockBytes)];
        PendingLayout.WriteEntry(block, entry);
        PendingLayout.WriteBlock(
            list,
            new PendingBlock(PendingLayout.HeaderSize, block.WrittenCount, Crc32C.Compute(block.WrittenSpan), entry.Key)
        );
        PendingHeader described = new(1, entry.Key, PendingLayout.HeaderSize + block.WrittenCount, 1)
        {
            FilterBytes = filter.Length,
            FilterChecksum = Crc32C.Compute(filter),
        };
        byte[] header = PendingLayout.WriteHeader(FramedFile.ChecksumSeed(Batches.Log, Name), described, list.WrittenSpan);
        Assert.Equal(1, header[2]);
        using (ILogFile file = disk.Root.Create(Name))
        {
            file.Write(0, [.. header, .. block.WrittenSpan, .. list.WrittenSpan, .. filter]);
        }

        using PendingFiles files = Open(disk, isSearched: true);
        Assert.Equal("stored"u8.ToArray(), files.Find([entry.Key])?.ToArray());
    }

    /// <summary>
    /// Made from docs/internals/formats/pending-files.md by a separate encoder, which compresses nothing: Snappy's own choices differ from
    /// processor to processor.
    /// </summary>
    [Fact]
    public void The_golden_file_holds_what_is_written_today()
    {
        byte[] golden = Convert.FromHexString(
            string.Concat(File.ReadAllText(Path.Join(FindTests(), "Golden", "pending-v1.hex")).Where(char.IsAsciiHexDigit))
        );
        VirtualDisk disk = new();
        using (ILogFile file = disk.Root.Create("3-0000000001-0000000001.pending"))
        {
            file.Write(0, golden);
        }

        PendingEntry[] entries =
        [
            new PendingEntry(new PendingKey(-6, 1_700_000_000_000), Array.Empty<byte>()),
            new PendingEntry(new PendingKey(-3, 1_700_000_000_500), null),
            new PendingEntry(new PendingKey(1_700_000_000_000, 5), "a message"u8.ToArray()),
            new PendingEntry(new PendingKey(1_700_000_000_500, 2), null),
        ];
        VirtualDisk today = new();
        using (PendingFiles files = Open(today))
        {
            files.Write(new SealedEntries(1, entries));
        }

        Assert.Equal(
            entries.Select(Show),
            Open(disk).Read(PendingKey.Lowest, PendingKey.Highest, static found => found.Select(Show).ToArray())
        );
        Assert.Equal(
            entries.Select(Show),
            Open(today).Read(PendingKey.Lowest, PendingKey.Highest, static found => found.Select(Show).ToArray())
        );

        static string Show(PendingEntry entry) => $"{entry.Key} {(entry.Value is { } value ? Convert.ToHexString(value.Span) : "removed")}";
    }

    [Fact]
    public void What_waits_takes_less_room_than_it_has_bytes()
    {
        VirtualDisk disk = new();
        using PendingFiles files = Open(disk);
        files.Write(
            new SealedEntries(
                1,
                [
                    .. Enumerable
                        .Range(0, 1000)
                        .Select(static i => Entry(i, $"{{\"order\":{i},\"customer\":\"somebody\",\"state\":\"waiting for its payment\"}}")),
                ]
            )
        );
        Assert.InRange(files.SizeBytes, 1000, 40_000);
    }

    private static string FindTests([System.Runtime.CompilerServices.CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;

    private int written;

    /// <summary>Twenty seals, each of which removes what the one before brought, with joins between them.</summary>
    private long Run(VirtualDisk disk, out PendingFiles files)
    {
        written = 0;
        files = Open(disk);
        for (int seal = 1; seal <= 20; seal++)
        {
            files.Write(
                new SealedEntries(
                    seal,
                    [new PendingEntry(new PendingKey(seal - 1, 0), null), Entry(seal, "next"), Entry(1000 + seal, "stays")]
                )
            );
            written = seal;
            TidyAll(files, seal, NothingIsGone);
        }

        return disk.Operations;
    }

    private static IEnumerable<string> Expected(int seals) =>
        seals == 0 ? [] : [$"{seals}=next", .. Enumerable.Range(1, seals).Select(seal => $"{1000 + seal}=stays")];

    private static PendingFiles Open(VirtualDisk disk, bool isSearched = false) =>
        new(new LogFolder(disk.Root, Batches.Log), Part, isSearched, MemoryBudget.Unlimited.Filters);

    private static void TidyAll(PendingFiles files, long seals, Func<PendingKey, bool> isGone)
    {
        while (files.Tidy(seals, new PendingLimits((key, _) => isGone(key), default), 100)) { }
    }

    private static SealedEntries Seal(int number, Random random, SortedDictionary<PendingKey, byte[]> expected)
    {
        SortedDictionary<PendingKey, PendingEntry> entries = [];
        for (int i = random.Next(1, 60); i > 0; i--)
        {
            PendingKey key =
                expected.Count > 0 && random.Next(3) == 0
                    ? expected.Keys.ElementAt(random.Next(expected.Count))
                    : new PendingKey(random.Next(-1000, 1000), random.Next(5));
            if (random.Next(3) == 0)
            {
                entries[key] = new PendingEntry(key, null);
                expected.Remove(key);
            }
            else
            {
                byte[] value = Encoding.UTF8.GetBytes(
                    $"{number}" + new string('v', random.Next(4) == 0 ? random.Next(30_000) : random.Next(20))
                );
                entries[key] = new PendingEntry(key, value);
                expected[key] = value;
            }
        }

        return new SealedEntries(number, [.. entries.Values]);
    }

    private static PendingEntry Entry(long key, string value) => new(new PendingKey(key, 0), Encoding.UTF8.GetBytes(value));

    private static string[] Read(PendingFiles files, PendingKey after, PendingKey upTo) =>
        files.Read(after, upTo, static entries =>
            entries
                .Where(static entry => !entry.IsRemoved)
                .Select(static entry => Text(new(entry.Key, entry.Value!.Value.ToArray())))
                .ToArray()
        );

    private static string Text(KeyValuePair<PendingKey, byte[]> entry) =>
        $"{(entry.Key.Second == 0 ? entry.Key.First : entry.Key)}={Encoding.UTF8.GetString(entry.Value)}";
}
