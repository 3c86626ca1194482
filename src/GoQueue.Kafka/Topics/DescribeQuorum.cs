using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Kafka.Topics;

/// <remarks>Only the quorum's leader knows the progress of the other members. Other nodes report it as unknown.</remarks>
internal sealed partial class DescribeQuorumRequest
{
    private const string MetadataTopic = "__cluster_metadata";

    public void Write(ResponseWriter to, IKafkaBroker broker, IKafkaClient client, ClusterNodes nodes, TimeProvider time)
    {
        KafkaError error =
            client.Authorize(AccessActions.Describe, ResourceKind.Cluster) is not null ? KafkaError.ClusterAuthorizationFailed
            : Topics is not [{ Name: MetadataTopic, Partitions: [{ Index: 0 }] }] ? KafkaError.UnknownTopicOrPartition
            : KafkaError.None;
        if (error != KafkaError.None)
        {
            new DescribeQuorumResponse { Error = error }.Write(to);
            return;
        }

        QuorumStatus quorum = broker.Cluster.Info().Quorum;
        long now = UnixMillis.From(time).Value;
        DescribeQuorumResponse.Partition partition = new()
        {
            Error = quorum.Leader is null ? KafkaError.NotLeaderOrFollower : KafkaError.None,
            Leader = nodes.NumberOf(quorum.Leader),
            LeaderEpoch = int.CreateSaturating(quorum.Term),
            HighWatermark = quorum.CommitIndex,
            Voters = [.. quorum.Members.Where(static one => one.Role == QuorumRole.Voter).Select(ReplicaOf)],
            Observers = [.. quorum.Members.Where(static one => one.Role != QuorumRole.Voter).Select(ReplicaOf)],
        };
        new DescribeQuorumResponse
        {
            Topics = [new() { Name = MetadataTopic, Partitions = [partition] }],
            Nodes = [.. quorum.Members.Where(static one => one.Role == QuorumRole.Voter).Select(one => NodeOf(one.Member))],
        }.Write(to);

        DescribeQuorumResponse.Replica ReplicaOf(QuorumMemberStatus status)
        {
            bool hasCommitted = status.Member.Node == quorum.Leader || status.Member.Node == broker.Self;
            long contact =
                status.SinceLastContact is { } since ? now - (long)since.TotalMilliseconds
                : hasCommitted ? now
                : -1;
            return new()
            {
                Number = nodes.NumberOf(status.Member.Node),
                DirectoryId = status.Member.Incarnation,
                LogEnd = status.MatchIndex ?? (hasCommitted ? quorum.CommitIndex : -1),
                FetchedAt = contact,
                CaughtUpAt = status.IsCaughtUp || hasCommitted ? contact : -1,
            };
        }

        DescribeQuorumResponse.Node NodeOf(QuorumMember member) =>
            new()
            {
                Number = nodes.NumberOf(member.Node),
                Listeners = client.IsExternal
                    ? [] // the peer port has no external address
                    :
                    [
                        new()
                        {
                            Name = "CONTROLLER",
                            Host = member.Host,
                            Port = unchecked((short)member.Port),
                        },
                    ],
            };
    }
}
