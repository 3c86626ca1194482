using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>The client side of the group membership requests.</summary>
internal static class KafkaGroupRequests
{
    public const string Group = "billing";

    /// <summary>Joins as a static member.</summary>
    public static Task<JoinGroupResponse> JoinAsync(
        this KafkaWire client,
        string[] topics,
        string member = "",
        string type = "consumer",
        string protocol = "range",
        string instance = "pod"
    ) =>
        client.AskAsync<JoinGroupRequest, JoinGroupResponse>(
            ApiKey.JoinGroup,
            9,
            new()
            {
                Group = Group,
                SessionMillis = 45_000,
                RebalanceMillis = 300_000,
                MemberId = member,
                InstanceId = instance,
                ProtocolType = type,
                Offers = [new() { Name = protocol, Metadata = ResponseWriter.Pack(new Subscription { Topics = topics }) }],
            }
        );

    public static Task<SyncGroupResponse> SyncAsync(
        this KafkaWire client,
        JoinGroupResponse joined,
        params (string Member, byte[] Assignment)[] assignments
    ) =>
        client.AskAsync<SyncGroupRequest, SyncGroupResponse>(
            ApiKey.SyncGroup,
            5,
            new()
            {
                Assignments =
                [
                    .. assignments.Select(static one => new SyncGroupRequest.Assignment
                    {
                        MemberId = one.Member,
                        Partitions = one.Assignment,
                    }),
                ],
                Group = Group,
                Generation = joined.Generation,
                MemberId = joined.MemberId,
                InstanceId = "pod",
            }
        );

    public static Task<HeartbeatResponse> HeartbeatAsync(this KafkaWire client, JoinGroupResponse joined) =>
        client.AskAsync<HeartbeatRequest, HeartbeatResponse>(
            ApiKey.Heartbeat,
            4,
            new()
            {
                Group = Group,
                Generation = joined.Generation,
                MemberId = joined.MemberId,
                InstanceId = "pod",
            }
        );

    /// <summary>Joins with the consumer protocol or, with an epoch, changes the subscription.</summary>
    public static Task<ConsumerGroupHeartbeatResponse> SubscribeAsync(
        this KafkaWire client,
        string member,
        string[]? topics,
        string? pattern = null,
        int epoch = 0,
        short version = 1
    ) =>
        client.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            ApiKey.ConsumerGroupHeartbeat,
            version,
            new()
            {
                Group = Group,
                MemberId = member,
                Epoch = epoch,
                RebalanceMillis = epoch == 0 ? 300_000 : -1,
                Topics = topics,
                Pattern = pattern,
                Owned = null,
            }
        );

    /// <summary>Sends a heartbeat that reports no change.</summary>
    public static async Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(this KafkaWire client, ConsumerGroupHeartbeatResponse last)
    {
        ConsumerGroupHeartbeatResponse response = await client.SubscribeAsync(last.MemberId!, null, epoch: last.Epoch);
        Assert.Equal(KafkaError.None, response.Error);
        return response;
    }

    public static int CountPartitions(this ConsumerGroupHeartbeatResponse response) =>
        response.Assigned!.Value.Topics.Sum(static topic => topic.Partitions.Length);

    public static async Task<ConsumerGroupDescribeResponse.Group> DescribeConsumerGroupAsync(this KafkaWire client) =>
        (
            await client.AskAsync<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
                ApiKey.ConsumerGroupDescribe,
                1,
                new() { Groups = [Group] }
            )
        ).Groups[0];

    public static byte[] AssignmentOf(string topic, params int[] partitions) =>
        ResponseWriter.Pack(new Assignment { Topics = [new() { Name = topic, Partitions = partitions }] });

    /// <summary>Commits an offset of the topic <c>orders</c> with leader epoch 7.</summary>
    public static async Task<KafkaError> CommitAsync(
        this KafkaWire client,
        long offset,
        (string Id, int Generation)? member = null,
        string group = Group,
        string? metadata = null,
        string? instance = null
    ) => (
            await client.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(
                ApiKey.OffsetCommit,
                9,
                new()
                {
                    Group = group,
                    MemberId = member?.Id ?? string.Empty,
                    Generation = member?.Generation ?? -1,
                    InstanceId = instance,
                    Topics =
                    [
                        new()
                        {
                            Name = "orders",
                            Partitions =
                            [
                                new()
                                {
                                    Offset = offset,
                                    LeaderEpoch = 7,
                                    Note = metadata,
                                },
                            ],
                        },
                    ],
                }
            )
        ).Topics[0].Partitions[0].Error;

    public static async Task<OffsetFetchResponse.Partition> CommittedAsync(
        this KafkaWire client,
        string group = Group,
        string topic = "orders"
    ) => (
            await client.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(
                ApiKey.OffsetFetch,
                7,
                new()
                {
                    Group = group,
                    IsStable = true,
                    Topics = [new() { Name = topic, Partitions = [0] }],
                }
            )
        ).Topics[0].Partitions[0];
}
