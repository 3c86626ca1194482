using System.Text;
using GoQueue.Core.Records;
using GoQueue.Testing;

namespace GoQueue.Core.Tests.Records;

public class RecordBatchBuilderTests
{
    private static readonly PlainRecord[] Shapes =
    [
        new(0, 1_700_000_000_000, null, null, []),
        new(1, 1_700_000_000_005, [], [], [("", []), ("a", null)]),
        new(2, 1_600_000_000_000, "k"u8.ToArray(), "v"u8.ToArray(), [("clé", "wert"u8.ToArray()), ("clé", [0, 255])]),
        new(3, 1_700_000_000_001, new byte[300], new byte[70_000], []),
    ];

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void Every_record_shape_reads_back_as_it_was_written(CompressionCodec codec)
    {
        byte[] batch = TestBatches.Encode(Shapes, codec);

        Assert.Equal(codec, new RecordBatchHeader(batch).Compression);
        Assert.Null(RecordBatchValidator.Validate(batch, TestBatches.Limit));
        Assert.Null(RecordBatchValidator.ValidateRecords(batch, RecordReadLimits.Default));
        TestBatches.AssertSame(Shapes, TestBatches.Decode(batch));
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    public void A_finished_batch_is_the_built_one_and_the_next_do_not_touch_it(CompressionCodec codec)
    {
        using RecordBatchBuilder builder = new();
        List<(SharedBuffer Built, SharedBuffer Finished)> batches = [];
        foreach (int length in new[] { 100_000, 90_000, 10, 100_000, 3000 })
        {
            builder.Reset(codec: codec);
            Assert.True(builder.TryAppend(new UnixMillis(1), [], Enumerable.Repeat((byte)batches.Count, length).ToArray(), 1 << 20));
            batches.Add((builder.Build(new ProducerId(7), 1, 0), builder.Finish(new ProducerId(7), 1, 0)));
        }

        foreach ((SharedBuffer built, SharedBuffer finished) in batches)
        {
            Assert.Equal(built.Span, finished.Span);
            built.Release();
            finished.Release();
        }
    }

    [Fact]
    public void The_header_says_what_was_built()
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: PriorityLane.Low, isTransactional: true);
        Assert.True(builder.TryAppend(new UnixMillis(1000), "k"u8, "v"u8, TestBatches.Limit));
        Assert.True(builder.TryAppend(new UnixMillis(900), "k"u8, "v"u8, TestBatches.Limit));
        Assert.True(builder.TryAppend(new UnixMillis(2000), "k"u8, "v"u8, TestBatches.Limit));

        using SharedBuffer batch = builder.Build(new ProducerId(77), 5, 41);
        RecordBatchHeader header = new(batch.Span);

        Assert.Equal(3, builder.Count);
        Assert.Equal(batch.Length, builder.EstimatedSize);
        Assert.Equal(batch.Length, header.TotalSize);
        Assert.Equal(new Offset(0), header.BaseOffset);
        Assert.Equal(LeaderEpoch.None, header.LeaderEpoch);
        Assert.Equal(2, header.LastOffsetDelta);
        Assert.Equal(3, header.RecordCount);
        Assert.Equal(new UnixMillis(1000), header.BaseTimestamp);
        Assert.Equal(new UnixMillis(2000), header.MaxTimestamp);
        Assert.Equal(new ProducerId(77), header.ProducerId);
        Assert.Equal(5, header.ProducerEpoch);
        Assert.Equal(41, header.BaseSequence);
        Assert.Equal(PriorityLane.Low, header.Lane);
        Assert.True(header.IsTransactional);
        Assert.False(header.IsControl);
        Assert.False(header.HasLogAppendTime);
    }

    [Fact]
    public void A_record_beyond_the_limit_is_refused_and_changes_nothing()
    {
        using RecordBatchBuilder builder = new();
        byte[] value = new byte[100];
        Assert.True(builder.TryAppend(new UnixMillis(1), [], value, maxBatchBytes: 200));
        int size = builder.EstimatedSize;

        Assert.False(builder.TryAppend(new UnixMillis(1), [], value, maxBatchBytes: 200));
        Assert.Equal(size, builder.EstimatedSize);
        Assert.Equal(1, builder.Count);

        int room = 200 - size - 8; // length (2 bytes from 64 on, 1 below), attributes, deltas, key, value length, headers
        Assert.True(builder.TryAppend(new UnixMillis(1), [], value.AsSpan(0, room + 1), maxBatchBytes: 200));
        Assert.Equal(200, builder.EstimatedSize);
    }

    [Fact]
    public void A_reset_builder_starts_an_empty_batch_with_nothing_left_of_the_last()
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: PriorityLane.Critical, isTransactional: true);
        Assert.True(builder.TryAppend(new UnixMillis(5_000), "old"u8, "old"u8, TestBatches.Limit));
        builder.Reset();
        Assert.Equal(0, builder.Count);
        Assert.True(builder.TryAppend(new UnixMillis(7), "new"u8, "new"u8, TestBatches.Limit));

        using SharedBuffer batch = builder.Build();
        RecordBatchHeader header = new(batch.Span);

        Assert.Equal(0, header.Attributes);
        Assert.Equal(new UnixMillis(7), header.MaxTimestamp);
        Assert.Equal(ProducerId.None, header.ProducerId);
        Assert.Equal("new", Encoding.UTF8.GetString(Assert.Single(TestBatches.Decode(batch.Span)).Key!));
    }

    [Fact]
    public void The_same_records_can_be_built_under_two_identities()
    {
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(new UnixMillis(1), "k"u8, "v"u8, TestBatches.Limit));
        using SharedBuffer first = builder.Build(new ProducerId(1), 0, 0);
        using SharedBuffer second = builder.Build(new ProducerId(2), 1, 9);

        Assert.Equal(new ProducerId(1), new RecordBatchHeader(first.Span).ProducerId);
        Assert.Equal(new ProducerId(2), new RecordBatchHeader(second.Span).ProducerId);
        TestBatches.AssertSame(TestBatches.Decode(first.Span), TestBatches.Decode(second.Span));
    }

    [Fact]
    public void Records_that_do_not_shrink_are_left_plain()
    {
        byte[] noise = new byte[1000];
        new Random(1).NextBytes(noise);
        byte[] batch = TestBatches.Encode([new PlainRecord(0, 1, null, noise, [])], CompressionCodec.Gzip);

        Assert.Equal(CompressionCodec.None, new RecordBatchHeader(batch).Compression);
    }

    [Fact]
    public void Control_batches_carry_typed_state_records()
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        Assert.True(builder.TryAppendControl(new UnixMillis(3), new ControlRecordKey(0, 101), "body"u8, TestBatches.Limit));
        using SharedBuffer batch = builder.Build();

        Assert.True(new RecordBatchHeader(batch.Span).IsControl);
        Assert.Null(RecordBatchValidator.Validate(batch.Span, TestBatches.Limit, RecordBatchKinds.Control));
        foreach (Record record in RecordBatchReader.Open(batch.Span, RecordReadLimits.Default, out _))
        {
            Assert.True(ControlRecordKey.TryRead(record.Key, out ControlRecordKey key));
            Assert.Equal(new ControlRecordKey(0, 101), key);
            Assert.Equal("body"u8.ToArray(), record.Value.ToArray());
        }
    }

    [Fact]
    public void A_batch_says_whether_a_record_has_a_fairness_key_also_when_it_is_copied()
    {
        using RecordBatchBuilder builder = new();
        builder.TryAppend(new UnixMillis(1), "k"u8, "v"u8, TestBatches.Limit);
        using SharedBuffer plain = builder.Build();
        builder.TryAppend(
            new UnixMillis(1),
            default,
            true,
            "v"u8,
            false,
            [RecordHeader.OfText(FairnessKey.HeaderName, "acme")],
            TestBatches.Limit
        );
        using SharedBuffer fair = builder.Build();
        Assert.Equal((false, true), (new RecordBatchHeader(plain.Span).HasFairnessKeys, new RecordBatchHeader(fair.Span).HasFairnessKeys));

        builder.Reset();
        using RecordBatchReader reader = RecordBatchReader.Open(fair.Span, RecordReadLimits.Default, out _);
        List<bool> keyed = [];
        foreach (Record record in reader)
        {
            builder.TryAppendCopy(new UnixMillis(2), record, "h"u8, "v"u8, TestBatches.Limit);
            using SharedBuffer copy = builder.Build();
            keyed.Add(new RecordBatchHeader(copy.Span).HasFairnessKeys);
        }

        Assert.Equal([false, true], keyed);
    }

    [Fact]
    public void A_single_record_is_found_and_copied_without_its_value()
    {
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < 100; i++)
        {
            byte[] key = Encoding.ASCII.GetBytes($"{i}");
            Assert.True(
                builder.TryAppend(
                    new UnixMillis(1000 + i),
                    key,
                    keyIsNull: i % 3 == 0,
                    new byte[i * 2],
                    valueIsNull: i % 7 == 0,
                    [RecordHeader.OfText("h", $"{i}")],
                    TestBatches.Limit
                )
            );
        }

        using SharedBuffer batch = builder.Build();
        using RecordBatchReader reader = RecordBatchReader.Open(batch.Span, RecordReadLimits.Default, out _);
        RecordPlaces places = RecordPlaces.Of(batch.Span);
        int index = 0;
        foreach (Record record in reader)
        {
            Assert.Equal(record.Offset, RecordBatchReader.RecordAt(batch.Span, index, places).Offset);
            Record found = RecordBatchReader.RecordAt(batch.Span, index++);
            Assert.Equal((record.Offset, record.Timestamp, record.Value.Length), (found.Offset, found.Timestamp, found.Value.Length));

            builder.Reset();
            Assert.True(builder.TryAppendCopy(found.Timestamp, found.AsTombstone(), [], [], TestBatches.Limit));
            using SharedBuffer copy = builder.Build();
            Record copied = RecordBatchReader.RecordAt(copy.Span, 0);
            Assert.Equal((true, record.KeyIsNull, record.Timestamp), (copied.ValueIsNull, copied.KeyIsNull, copied.Timestamp));
            Assert.True(
                copied.Key.SequenceEqual(record.Key)
                    && copied.Headers.TryGetLast("h"u8, out RecordHeaderView header)
                    && header.Value.SequenceEqual(Encoding.ASCII.GetBytes($"{index - 1}"))
            );
        }

        Assert.Equal(100, index);
    }

    [Fact]
    public void Appending_allocates_nothing_once_the_builder_has_grown()
    {
        using RecordBatchBuilder builder = new();
        RecordHeader[] headers = [RecordHeader.OfText("trace", "abc")];
        Assert.Equal(
            0,
            Allocated.By(() =>
            {
                builder.Reset();
                Fill(builder, headers);
            })
        );
    }

    private static void Fill(RecordBatchBuilder builder, RecordHeader[] headers)
    {
        for (int i = 0; i < 500; i++)
        {
            builder.TryAppend(
                new UnixMillis(1000 + i),
                "key"u8,
                keyIsNull: false,
                "value"u8,
                valueIsNull: false,
                headers,
                TestBatches.Limit
            );
        }
    }
}
