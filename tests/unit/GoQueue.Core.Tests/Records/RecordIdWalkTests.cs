using GoQueue.Core.Records;

namespace GoQueue.Core.Tests.Records;

public sealed class RecordIdWalkTests
{
    [Fact]
    public void Ids_are_found_alone_and_among_other_headers_and_records_without_one_are_passed_over()
    {
        RecordHeader other = RecordHeader.OfText("other", "goqueue-message-id");
        using RecordBatchBuilder builder = new();
        builder.TryAppend(new UnixMillis(1), "key"u8, false, new byte[300], false, [], int.MaxValue, "a"u8);
        builder.TryAppend(new UnixMillis(2), default, true, "none"u8, false, [], int.MaxValue);
        builder.TryAppend(new UnixMillis(3), default, true, "none"u8, false, [other], int.MaxValue);
        builder.TryAppend(new UnixMillis(90_000), default, true, default, true, [other], int.MaxValue, "b"u8);
        using SharedBuffer batch = builder.Build();
        RecordBatchHeader.Stamp(batch.Span, new Offset(10), new LeaderEpoch(1));

        List<(Offset, IdHash)> found = [];
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch.Span);
        foreach ((Offset, IdHash) id in reader.Ids())
        {
            found.Add(id);
        }

        Assert.Equal([(new Offset(10), IdHash.Of("a"u8)), (new Offset(13), IdHash.Of("b"u8))], found);
    }
}
