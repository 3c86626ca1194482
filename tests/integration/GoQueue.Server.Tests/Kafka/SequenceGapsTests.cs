using GoQueue.Core;
using GoQueue.Kafka.Records;

namespace GoQueue.Server.Tests.Kafka;

public sealed class SequenceGapsTests
{
    private readonly SequenceGaps gaps = new();

    [Fact]
    public void Pipelined_batches_get_the_retriable_error_of_their_predecessor_once()
    {
        Assert.Equal(ErrorCode.NotEnoughReplicas, Report(10, ErrorCode.NotEnoughReplicas));
        Assert.Equal(ErrorCode.NotEnoughReplicas, Report(15, ErrorCode.OutOfOrderSequence));
        Assert.Equal(ErrorCode.NotEnoughReplicas, Report(20, ErrorCode.OutOfOrderSequence));
        Assert.Equal(ErrorCode.OutOfOrderSequence, Report(15, ErrorCode.OutOfOrderSequence));
    }

    [Theory]
    [InlineData(ErrorCode.MessageTooLarge, 15, 7)]
    [InlineData(ErrorCode.NotLeader, 16, 7)]
    [InlineData(ErrorCode.NotLeader, 15, 8)]
    public void Other_gaps_are_sequence_errors(ErrorCode earlier, int first, int producer)
    {
        Assert.Equal(earlier, Report(10, earlier));
        Assert.Equal(ErrorCode.OutOfOrderSequence, Report(first, ErrorCode.OutOfOrderSequence, producer));
    }

    private ErrorCode Report(int first, ErrorCode error, int producer = 7) =>
        gaps.Report(default, new BatchSequence(new ProducerId(producer), 0, first, first + 5), error);
}
