using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Storage.Tests;

public sealed class TieredRangeTests
{
    private const int DataBytes = 138;

    private static readonly TopicPartition Partition = new(
        new TopicId(new Guid("000102030405060708090a0b0c0d0e0f")),
        new PartitionIndex(2)
    );

    private static readonly byte[] Golden =
    [
        .. File.ReadAllLines(Path.Join(GoldenFileTests.FindTests(), "Golden", "range-v1.hex"))
            .SelectMany(static line => Convert.FromHexString(line)),
    ];

    private static readonly TieredRange First = new()
    {
        Number = 1,
        First = Offset.Zero,
        End = new Offset(10),
        Generation = 0,
        Epoch = new LeaderEpoch(3),
        DataBytes = 700,
        FooterBytes = 100,
        Checksum = 0xabcdef01,
        TotalBytes = 700,
        ArrivedAt = new UnixMillis(1000),
        MaxTimestamp = new UnixMillis(900),
        RunningMaxTimestamp = new UnixMillis(900),
    };

    [Fact]
    public void A_range_is_written_and_read_as_in_the_golden_file()
    {
        AbortedRange aborted = new(new ProducerId(7), new Offset(9), new Offset(13), new Offset(14));
        using SharedBuffer batches = SharedBuffer.CopyOf(Golden.AsSpan(0, DataBytes));
        using RangeBuilder builder = new(
            Partition,
            TierManifest.Empty.With(First, new Offset(2)),
            First.End,
            new EpochStart(First.Epoch, new Offset(6))
        );
        builder.Add(new BufferSlice(batches, 0, DataBytes));
        using RangeObject built = builder.Build(1, new LeaderEpoch(5), new UnixMillis(3000), [aborted]);

        Assert.Equal(Golden, built.Parts.SelectMany(static part => part.Span.ToArray()));
        Assert.Equal(
            "data/000102030405060708090a0b0c0d0e0f/2/00000000000000000010-00000000000000000012-1-5-772e6281.range",
            built.Range.KeyOf(Partition)
        );
        RangeFooter footer = RangeFooter.Read(Golden.AsSpan(DataBytes))!;
        Assert.True(footer.Describes(Partition, built.Range));
        Assert.False(footer.Describes(Partition with { Partition = new PartitionIndex(1) }, built.Range));
        Assert.Equal([aborted], footer.Aborted);
        Assert.Equal([First], footer.Previous.Ranges);
    }

    [Fact]
    public void A_truncated_footer_is_rejected()
    {
        for (int end = DataBytes; end < Golden.Length; end++)
        {
            Assert.Null(RangeFooter.Read(Golden.AsSpan(DataBytes..end)));
        }
    }

    [Fact]
    public void The_manifest_keeps_at_most_16_ranges_for_each_power_of_16()
    {
        TierManifest manifest = TierManifest.Empty;
        for (int number = 1; number < 65_536; number++)
        {
            manifest = manifest.With(First with { Number = number, First = manifest.End, End = manifest.End + 10 }, Offset.Zero);
            Assert.True(manifest.Ranges.Count <= 4 * 16);
        }
    }
}
