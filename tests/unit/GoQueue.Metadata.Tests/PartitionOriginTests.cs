using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

/// <summary>Where the keys of added partitions came from (Z2).</summary>
public sealed class PartitionOriginTests
{
    [Fact]
    public void An_added_partition_names_its_parent_until_whose_end_it_has_to_wait()
    {
        MetadataState state = StateAfter(
            new CreateTopicCommand(Id(1), "a", TopicSettings.Default, PartitionLayout.Equal(2, new NodeId("n1")), Created)
        );
        Add(state, 2, position: 1);
        Add(state, 1, position: 2);
        Assert.Equal([null, null, 0, 1, 0], Parents(state));

        // another leadership
        Assert.Equal(
            ErrorCode.PreconditionFailed,
            state.Apply(new EndSplitCommand(new(Id(1), new(0)), new(1), new Offset(7), 5), 3).Error?.Code
        );
        // nobody waits for it
        Assert.Equal(
            ErrorCode.PreconditionFailed,
            state.Apply(new EndSplitCommand(new(Id(1), new(2)), new(0), new Offset(7), 5), 4).Error?.Code
        );
        // of a leader that has not heard of any of them
        Assert.Equal(
            ErrorCode.PreconditionFailed,
            state.Apply(new EndSplitCommand(new(Id(1), new(0)), new(0), new Offset(7), 2), 5).Error?.Code
        );
        Assert.Null(state.Apply(new EndSplitCommand(new(Id(1), new(0)), new(0), new Offset(7), 5), 6).Error);

        Assert.Equal(
            [Offset.None, new Offset(7), Offset.None, new Offset(7)],
            [Offset.None, .. Topic(state).Partitions.Skip(2).Select(partition => partition.Origin!.Value.End)]
        );
        Assert.Equal(state.Snapshot(), MetadataState.ReadSnapshot(state.Snapshot()).Value.Snapshot());
        Assert.Equal(Topic(state).ToText(), Topic(MetadataState.ReadSnapshot(state.Snapshot()).Value).ToText());
    }

    private static void Add(MetadataState state, int count, int position)
    {
        TopicImage topic = Topic(state);
        (IReadOnlyList<HashRange> ranges, IReadOnlyList<NarrowedRange> narrowed) = PartitionSplits.Split(topic.Partitions, count);
        PartitionImage[] added =
        [
            .. ranges.Select(
                (range, i) => PartitionImage.New(new PartitionIndex(topic.Partitions.Count + i), range, NodeList.Of(new NodeId("n1")))
            ),
        ];
        Assert.Null(state.Apply(new AddPartitionsCommand(Id(1), topic.Version, narrowed, added) { AddedAt = Created }, position).Error);
    }

    private static TopicImage Topic(MetadataState state) => state.Image.Topics.Single();

    private static IEnumerable<int?> Parents(MetadataState state) =>
        Topic(state).Partitions.Select(partition => partition.Origin?.Parent.Value);
}
