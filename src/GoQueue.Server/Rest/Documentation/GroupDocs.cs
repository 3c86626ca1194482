using GoQueue.Server.Rest.Groups;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Rest.Documentation;

/// <summary>The description of everything below <c>/v1/groups</c>.</summary>
internal static class GroupDocs
{
    private const string Queues = "Queues";
    private const string Groups = "Consumer groups";
    private const string Receipt = "AZq7gR2NdEOpKw3c1v8XhGUAAAACAAAAAAAAACkAAAABf-3qgJ4sbVE";

    public static readonly EndpointDoc Poll = new(
        "Lease messages",
        "Waits for the first message when asked to. A leased message is the caller's until it is acknowledged or its lease is over; then somebody else gets it. A caller that goes away before the answer leaves no leases.",
        Queues,
        [
            new(200, typeof(PollAnswer), $$"""{"messages":[{"topic":"orders","partition":2,"offset":41,"timestamp":1767225600000,"key":"customer-17","value":"first","headers":{},"priority":"normal","receipt":"{{Receipt}}","attempt":1,"leaseExpiresAt":1767225630000}],"ranges":[{"topic":"orders","partition":2,"firstOffset":41,"count":1,"receipt":"{{Receipt}}"}]}"""),
            Fails(400), Fails(404), Fails(409), Fails(429), Fails(503),
        ])
    {
        Body = new Takes(typeof(PollBody), """{"topic":"orders","max":10,"waitMs":1000}"""),
    };

    public static readonly EndpointDoc Ack = Settles(
        "Acknowledge messages", "They are done. Once this is answered they are never delivered to the group again.", typeof(AckBody), $$"""{"receipts":["{{Receipt}}"]}""");

    public static readonly EndpointDoc Nack = Settles(
        "Return messages that failed",
        "They are delivered again after a pause, up to the maxAttempts of the topic; then they go to the dead letters.",
        typeof(NackBody),
        $$"""{"receipts":["{{Receipt}}"],"delayMs":5000,"reason":"the payment service does not answer"}""");

    public static readonly EndpointDoc Reject = Settles(
        "Reject messages", "They will never work, and go to the dead letters now.", typeof(RejectBody), $$"""{"receipts":["{{Receipt}}"],"reason":"not an order"}""");

    public static readonly EndpointDoc Visibility = Settles(
        "Change leases", "The lease lasts so long from now on; 0 gives the messages back at once, which does not count as a failure.", typeof(VisibilityBody), $$"""{"receipts":["{{Receipt}}"],"visibilityMs":60000}""");

    public static readonly EndpointDoc Join = new(
        "Join a group",
        "For who wants partitions of its own. The answer names the member; it polls with that name, commits, and sends heartbeats.",
        Groups,
        [new(200, typeof(V1.GroupsJoinResponse), """{"member":"m-1","epoch":1,"heartbeatMs":3000,"assignment":[{"topic":"orders","partition":0}]}"""), Fails(400), Fails(404), Fails(409), Fails(429), Fails(503)])
    {
        Body = new Takes(typeof(JoinBody), """{"topics":["orders"],"type":"exclusive"}"""),
    };

    public static readonly EndpointDoc Heartbeat = new(
        "Stay in a group",
        "Every heartbeatMs. Tells what the member is to read; what is in revoke it stops reading, commits, and leaves out of owned from then on.",
        Groups,
        [new(200, typeof(V1.GroupsHeartbeatResponse), """{"epoch":2,"assignment":[{"topic":"orders","partition":0}],"revoke":[]}"""), Fails(400), Fails(404), Fails(409), Fails(503)])
    {
        Body = new Takes(typeof(HeartbeatBody), """{"member":"m-1","epoch":2,"owned":[{"topic":"orders","partition":0}]}"""),
    };

    public static readonly EndpointDoc Leave = new("Leave a group", "Its partitions go to the others at once.", Groups, [new(204, null), Fails(404), Fails(409), Fails(503)])
    {
        Body = new Takes(typeof(LeaveBody), """{"member":"m-1"}"""),
    };

    public static readonly EndpointDoc Commit = new(
        "Commit offsets",
        "Everything before them is done. Refused for a member that lost the partition.",
        Groups,
        [new(200, typeof(V1.GroupsCommitResponse), "{}"), Fails(400), Fails(404), Fails(409), Fails(416), Fails(503)])
    {
        Body = new Takes(typeof(CommitBody), """{"member":"m-1","epoch":2,"offsets":[{"topic":"orders","partition":0,"offset":42}]}"""),
    };

    public static readonly EndpointDoc List = new(
        "List groups", "In ordinal order of their names.", Groups, [new(200, typeof(V1.GroupsListResponse), """{"groups":[{"group":"billing","type":"exclusive","state":"stable","memberCount":2}],"nextPageToken":null,"total":1}"""), Fails(400), Fails(503)])
    {
        Parameters = RestDocs.Pages,
    };

    public static readonly EndpointDoc Describe = new(
        "Get a group",
        "Its members, its place in each partition, how far it is behind, and why partitions were last moved.",
        Groups,
        [
            new(200, typeof(V1.GroupsDescribeResponse), """
                {"group":"billing","type":"exclusive","state":"stable","epoch":2,"assignor":"sticky","order":"none","coordinator":"n1","lastRebalance":"member m-1 joined","lastRebalanceMs":1767225600000,
                 "members":[{"member":"m-1","instanceId":null,"clientHost":"10.0.0.7","epoch":2,"topics":["orders"],"assignment":[{"topic":"orders","partition":0}],"client":"goqueue-dotnet/0.1.0"}],
                 "partitions":[{"topic":"orders","partition":0,"member":"m-1","committed":40,"end":42,"lag":2,"lagSeconds":1.5,"inFlight":0,"error":null}]}
                """),
            Fails(400), Fails(404), Fails(503),
        ]);

    public static readonly EndpointDoc Leases = new(
        "Messages in work",
        "Who has leased which messages of a group, and how long yet.",
        Groups,
        [new(200, typeof(LeasesAnswer), """{"leases":[{"topic":"orders","partition":0,"offset":41,"messages":1,"consumer":"c7","attempt":3,"msLeft":12000,"receipt":"AZq7gR2NdEOpKw3c1v8XhGUAAAACAAAAAAAAACkAAAABf-3qgJ4sbVE"}]}"""), Fails(400), Fails(404), Fails(503)]);

    public static readonly EndpointDoc Delete = new("Delete a group", "With its positions. Refused while it has members.", Groups, [new(204, null), Fails(404), Fails(409), Fails(503)]);

    public static readonly EndpointDoc ResetOffsets = new(
        "Move a group in a topic",
        "To the start, the end, an offset or a time. With dryRun it only says what would change, and planned does that and nothing else. A group with members needs such a plan: it is paused meanwhile, and they go on from there.",
        Groups,
        [new(200, typeof(V1.GroupsResetOffsetsResponse), """{"partitions":[{"partition":0,"from":42,"to":0}]}"""), Fails(400), Fails(404), Fails(409), Fails(412), Fails(416), Fails(503)])
    {
        Body = new Takes(typeof(ResetOffsetsBody), """{"topic":"orders","to":"earliest","dryRun":true}"""),
    };

    public static readonly EndpointDoc Pause = new(
        "Pause or resume a group", "A paused group gets no messages; what is leased can still be settled.", Groups, [new(204, null), Fails(404), Fails(503)])
    {
        Body = new Takes(typeof(PauseBody), """{"resume":false}"""),
    };

    public static readonly EndpointDoc Reliability = new(
        "Deliveries under way",
        "For each topic that groups read: what waits for them, what is leased, and what is in its dead letters.",
        Queues,
        [new(200, typeof(ReliabilityAnswer), """{"topics":[{"topic":"orders","ready":10,"inFlight":2,"deadLetters":1,"groups":[{"group":"billing","ready":10,"inFlight":2}]}]}"""), Fails(503)]);

    public static readonly EndpointDoc Priority = new(
        "Priorities",
        "What waits of each priority, what is leased, and how fast it is delivered, by partition and group. Where no group reads, group is null and all messages wait.",
        Queues,
        [
            new(200, typeof(V1.GroupsPriorityStatsResponse), """
                {"partitions":[{"topic":"orders","partition":0,"group":"billing","error":null,"priorities":[{"priority":"critical","ready":3,"inFlight":1,"deliveredPerSecond":12.5},{"priority":"high","ready":0,"inFlight":0,"deliveredPerSecond":0},
                 {"priority":"normal","ready":4711,"inFlight":10,"deliveredPerSecond":3.8},{"priority":"low","ready":0,"inFlight":0,"deliveredPerSecond":0},{"priority":"background","ready":0,"inFlight":0,"deliveredPerSecond":0}]}]}
                """),
            Fails(400), Fails(404), Fails(503),
        ])
    {
        Parameters = [new("topic", "string", "Only of this topic. Default: all but dead letters.", "orders"), new("group", "string", "Only for this group.", "billing")],
    };

    private static EndpointDoc Settles(string summary, string description, Type body, string example) => new(
        summary,
        description + " 207 when some receipts hold and some do not.",
        Queues,
        [new(200, typeof(SettleAnswer), $$"""{"results":[{"receipt":"{{Receipt}}"}],"failed":0}"""), new(207, typeof(SettleAnswer)), Fails(400), Fails(404), Fails(409), Fails(503)])
    {
        Body = new Takes(body, example),
    };

    private static Returns Fails(int status) => new(status, typeof(ProblemAnswer));
}
