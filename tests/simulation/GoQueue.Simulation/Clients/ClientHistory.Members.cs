using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Clients.Groups;

namespace GoQueue.Simulation.Clients;

/// <summary>What members of the exclusive group asked and were told.</summary>
internal sealed partial class ClientHistory
{
    /// <summary>The group whose members have partitions of their own.</summary>
    public const string ExclusiveGroup = "members";

    public RecordedCall Subscribe(int client, IEnumerable<TopicImage> wanted) =>
        Begin(
            client,
            Operation.Subscribe,
            new SubscribeValue { Group = ExclusiveGroup, Topics = [.. wanted.Select(static topic => Name(topic.Id))] }
        );

    /// <summary>A member was told what it owns.</summary>
    public void Assigned(int client, MemberView member, IEnumerable<TopicPartition> partitions) =>
        list.Record(
            ProcessOf(client),
            EventType.Ok,
            Operation.Assignment,
            new AssignmentValue
            {
                Group = ExclusiveGroup,
                Generation = member.Epoch,
                Member = member.Id,
                Partitions = [.. partitions.Select(static partition => Position(partition, null))],
            }
        );

    public RecordedCall PollAsMember(int client, MemberView member) =>
        Begin(
            client,
            Operation.Poll,
            new PollValue
            {
                Partitions = [],
                Group = ExclusiveGroup,
                Generation = member.Epoch,
                Member = member.Id,
            }
        );

    /// <summary>
    /// Where a partition begins again, because its leases went with a leader or an answer, the member goes back, as readers may. Forwards
    /// it may not leave anything out, but for what it committed itself without an answer.
    /// </summary>
    public OperationValue Polled(OperationValue asked, MemberView member, IEnumerable<LeasedMessage> messages) =>
        (PollValue)asked with
        {
            Partitions =
            [
                .. messages
                    .GroupBy(static message => message.Partition)
                    .Select(each => new GoQueue.History.Events.PolledPartition
                    {
                        Topic = Name(each.Key.Topic),
                        Partition = each.Key.Partition.Value,
                        From = member.GoesOn(each.Key, each.First().Offset) ? null : each.First().Offset.Value,
                        Records =
                        [
                            .. each.Select(message =>
                                Record(message.Offset.Value, message.Value, topics[message.Partition.Topic].Cleanup == TopicCleanup.Compact)
                            ),
                        ],
                    }),
            ],
        };

    public RecordedCall Commit(int client, MemberView member, IEnumerable<CommittedPosition> positions) =>
        Begin(
            client,
            Operation.Commit,
            new GroupOffsetsValue
            {
                Group = ExclusiveGroup,
                Generation = member.Epoch,
                Member = member.Id,
                Offsets = [.. positions.Select(static position => Position(position.Partition, position.Next))],
            }
        );

    public RecordedCall AskCommitted(int client) =>
        Begin(client, Operation.Committed, new GroupOffsetsValue { Group = ExclusiveGroup, Offsets = [] });

    /// <summary>A group that has begun at the start of a partition and committed nothing there stands at 0.</summary>
    public static OperationValue Committed(OperationValue asked, GroupDescription group) =>
        (GroupOffsetsValue)asked with
        {
            Offsets =
            [
                .. group
                    .Partitions.Where(static partition => partition.Error.Code == ErrorCode.None)
                    .Select(static partition => Position(partition.Partition, partition.Committed.Value > 0 ? partition.Committed : null)),
            ],
        };

    /// <summary>After healing: who has what of the topics that all members together read.</summary>
    public void Stands(GroupDescription group, IEnumerable<TopicImage> read) =>
        list.Observe(
            Operation.GroupState,
            new GroupStateValue
            {
                Group = ExclusiveGroup,
                Generation = group.Epoch,
                Members =
                [
                    .. group.Members.Select(static member => new MemberState
                    {
                        Member = member.Member,
                        Partitions = [.. member.Assignment.Select(static partition => Position(partition, null))],
                    }),
                ],
                Partitions =
                [
                    .. read.SelectMany(static topic =>
                        topic.Partitions.Select(partition => Position(new TopicPartition(topic.Id, partition.Index), null))
                    ),
                ],
            }
        );

    private static PartitionPosition Position(TopicPartition partition, Offset? offset) =>
        new()
        {
            Topic = Name(partition.Topic),
            Partition = partition.Partition.Value,
            Offset = offset?.Value,
        };
}
