using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>OpenAPI descriptions of the endpoints under <c>/v1/groups</c>.</summary>
internal static class GroupDocs
{
    private const string Queues = "Queues";
    private const string Groups = "Consumer groups";
    private const string Receipt = "AZq7gR2NdEOpKw3c1v8XhGUAAAACAAAAAAAAACkAAAABf-3qgJ4sbVE";

    public static readonly EndpointDoc Poll = new(
        "Lease messages",
        "Supports long polling for the first message. A message is leased to the caller until it is acknowledged or its lease "
            + "expires; after expiry, it is redelivered. If the caller disconnects before the response, its leases are released.",
        Queues,
        [
            new(
                200,
                typeof(PollAnswer),
                $$"""{"messages":[{"topic":"orders","partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"first","headers":{},"priority":"normal","receipt":"{{Receipt}}","attempt":1,"leaseExpiresAt":1767225630000}],"ranges":[{"topic":"orders","partition":2,"firstOffset":41,"count":1,"receipt":"{{Receipt}}"}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(429),
            Fails(503),
        ]
    )
    {
        Body = new Takes(typeof(PollBody), """{"topic":"orders","max":10,"waitMs":1000}"""),
    };

    public static readonly EndpointDoc Ack = Settles(
        "Acknowledge messages",
        "Marks the messages as processed. After a successful response, they are never redelivered to the group.",
        typeof(AckBody),
        $$"""{"receipts":["{{Receipt}}"]}"""
    );

    public static readonly EndpointDoc Nack = Settles(
        "Negatively acknowledge (nack) messages",
        "The messages are redelivered after a backoff. After the topic's maxAttempts, they are dead-lettered.",
        typeof(NackBody),
        $$"""{"receipts":["{{Receipt}}"],"delayMs":5000,"reason":"the payment service is unavailable"}"""
    );

    public static readonly EndpointDoc Snooze = Settles(
        "Snooze messages",
        "Postpones the messages without using an attempt, for example after an HTTP 429 response.",
        typeof(SnoozeBody),
        $$"""{"receipts":["{{Receipt}}"],"delayMs":30000,"reason":"429 from the mail provider"}"""
    );

    public static readonly EndpointDoc Reject = Settles(
        "Reject messages",
        "Dead-letters the messages immediately, without further retries.",
        typeof(RejectBody),
        $$"""{"receipts":["{{Receipt}}"],"reason":"not an order"}"""
    );

    public static readonly EndpointDoc Visibility = Settles(
        "Change the visibility timeout",
        "Sets the remaining duration of the lease. 0 releases the messages immediately, which does not count as a failure.",
        typeof(VisibilityBody),
        $$"""{"receipts":["{{Receipt}}"],"visibilityMs":60000}"""
    );

    public static readonly EndpointDoc Join = new(
        "Join a group",
        "Joins as a member, which a consumer needs in order to be assigned partitions. The response contains the member id for "
            + "polls, commits and heartbeats.",
        Groups,
        [
            new(
                200,
                typeof(V1.GroupsJoinResponse),
                """{"member":"m-1","epoch":1,"heartbeatMs":3000,"assignment":[{"topic":"orders","partition":0}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(429),
            Fails(503),
        ]
    )
    {
        Body = new Takes(typeof(JoinBody), """{"topics":["orders"],"type":"exclusive"}"""),
    };

    public static readonly EndpointDoc Heartbeat = new(
        "Send a group heartbeat",
        "Send one every heartbeatMs. The response contains the member's assignment. For each partition in revoke, the member must "
            + "stop reading, commit, and omit the partition from owned.",
        Groups,
        [
            new(200, typeof(V1.GroupsHeartbeatResponse), """{"epoch":2,"assignment":[{"topic":"orders","partition":0}],"revoke":[]}"""),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(503),
        ]
    )
    {
        Body = new Takes(typeof(HeartbeatBody), """{"member":"m-1","epoch":2,"owned":[{"topic":"orders","partition":0}]}"""),
    };

    public static readonly EndpointDoc Leave = new(
        "Leave a group",
        "The member's partitions are reassigned immediately.",
        Groups,
        [new(204, null), Fails(404), Fails(409), Fails(503)]
    )
    {
        Body = new Takes(typeof(LeaveBody), """{"member":"m-1"}"""),
    };

    public static readonly EndpointDoc Commit = new(
        "Commit offsets",
        "Marks the messages before the offsets as processed, except the retries of a member. Fails if the member no longer owns the partition.",
        Groups,
        [new(200, typeof(V1.GroupsCommitResponse), "{}"), Fails(400), Fails(404), Fails(409), Fails(416), Fails(503)]
    )
    {
        Body = new Takes(typeof(CommitBody), """{"member":"m-1","epoch":2,"offsets":[{"topic":"orders","partition":0,"offset":42}]}"""),
    };

    public static readonly EndpointDoc List = new(
        "List groups",
        "Returns the groups in ordinal order of their names.",
        Groups,
        [
            new(
                200,
                typeof(V1.GroupsListResponse),
                """{"groups":[{"group":"billing","type":"exclusive","state":"stable","memberCount":2,"isSnsTopic":false}],"nextPageToken":null,"total":1}"""
            ),
            Fails(400),
            Fails(503),
        ]
    )
    {
        Parameters = Pages,
    };

    public static readonly EndpointDoc Describe = new(
        "Get a group",
        "Returns the members, the committed offset and lag of each partition, and the reason for the last rebalance.",
        Groups,
        [
            new(
                200,
                typeof(V1.GroupsDescribeResponse),
                """
                {"group":"billing","type":"exclusive","state":"stable","epoch":2,"assignor":"sticky","order":"none","start":"earliest","coordinator":"n1","lastRebalance":"member m-1 joined","lastRebalanceMs":1767225600000,
                 "members":[{"member":"m-1","instanceId":null,"clientHost":"10.0.0.7","epoch":2,"topics":["orders"],"assignment":[{"topic":"orders","partition":0}],"client":"goqueue-dotnet/0.1.0","clientId":null}],
                 "partitions":[{"topic":"orders","partition":0,"member":"m-1","committed":40,"end":42,"lag":2,"lagSeconds":1.5,"inFlight":0,"lost":0,"lagIsEstimate":false,"throttledBy":null,"error":null}]}
                """
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Leases = new(
        "List in-flight messages",
        "Returns the leased messages of a group, with their consumers and remaining lease times.",
        Groups,
        [
            new(
                200,
                typeof(LeasesAnswer),
                """{"leases":[{"topic":"orders","partition":0,"offset":41,"messages":1,"consumer":"c7","attempt":3,"msLeft":12000,"receipt":"AZq7gR2NdEOpKw3c1v8XhGUAAAACAAAAAAAAACkAAAABf-3qgJ4sbVE"}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Delete = new(
        "Delete a group",
        "Deletes the group and its committed offsets. Fails while the group has members.",
        Groups,
        [new(204, null), Fails(404), Fails(409), Fails(503)]
    )
    {
        Parameters = [new("allowSnsTopic", "boolean", "Delete the group even if it is an SNS topic.", "true")],
    };

    public static readonly EndpointDoc ResetOffsets = new(
        "Reset the offsets of a group",
        "Resets the offsets in a topic to the start, the end, an offset or a time. dryRun only returns the changes, and planned "
            + "applies exactly those changes. A group with members requires such a plan: the group is paused during the reset, and its "
            + "members resume from the new offsets.",
        Groups,
        [
            new(200, typeof(V1.GroupsResetOffsetsResponse), """{"partitions":[{"partition":0,"from":42,"to":0}]}"""),
            Fails(400),
            Fails(404),
            Fails(409),
            Fails(412),
            Fails(416),
            Fails(503),
        ]
    )
    {
        Body = new Takes(typeof(ResetOffsetsBody), """{"topic":"orders","to":"earliest","dryRun":true}"""),
    };

    public static readonly EndpointDoc Pause = new(
        "Pause or resume a group",
        "A paused group receives no messages. Messages that are already leased can still be settled.",
        Groups,
        [new(204, null), Fails(404), Fails(503)]
    )
    {
        Body = new Takes(typeof(PauseBody), """{"resume":false}"""),
    };

    public static readonly EndpointDoc Reliability = new(
        "Get delivery statistics",
        "Returns the waiting, leased and dead-lettered message counts of each topic that groups consume.",
        Queues,
        [
            new(
                200,
                typeof(ReliabilityAnswer),
                """{"topics":[{"topic":"orders","ready":10,"inFlight":2,"deadLetters":1,"groups":[{"group":"billing","ready":10,"inFlight":2}]}]}"""
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters = [new("topic", "string", "Only this topic.", "orders")],
    };

    public static readonly EndpointDoc Priority = new(
        "Priorities",
        "Returns the waiting and leased message counts and the delivery rate of each priority, by partition and group. If no group "
            + "consumes a partition, group is null and all messages count as waiting.",
        Queues,
        [
            new(
                200,
                typeof(V1.GroupsPriorityStatsResponse),
                """
                {"partitions":[{"topic":"orders","partition":0,"group":"billing","error":null,"priorities":[{"priority":"critical","ready":3,"inFlight":1,"deliveredPerSecond":12.5},{"priority":"high","ready":0,"inFlight":0,"deliveredPerSecond":0},
                 {"priority":"normal","ready":4711,"inFlight":10,"deliveredPerSecond":3.8},{"priority":"low","ready":0,"inFlight":0,"deliveredPerSecond":0},{"priority":"background","ready":0,"inFlight":0,"deliveredPerSecond":0}]}]}
                """
            ),
            Fails(400),
            Fails(404),
            Fails(503),
        ]
    )
    {
        Parameters =
        [
            new("topic", "string", "Only this topic. Default: all topics except dead-letter topics.", "orders"),
            new("group", "string", "Only this group.", "billing"),
        ],
    };

    private static EndpointDoc Settles(string summary, string description, Type body, string example) =>
        new(
            summary,
            description + " Returns 207 if only some of the receipts are valid.",
            Queues,
            [
                new(200, typeof(SettleAnswer), $$"""{"results":[{"receipt":"{{Receipt}}"}],"failed":0}"""),
                new(207, typeof(SettleAnswer)),
                Fails(400),
                Fails(404),
                Fails(409),
                Fails(503),
            ]
        )
        {
            Body = new Takes(body, example),
        };
}
