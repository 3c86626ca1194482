using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>The calls that purge topics and groups.</summary>
internal sealed class PurgeCalls(PurgeService purges) : IFeature
{
    private const string Example = """{"partitions":[{"partition":0,"beforeOffset":120,"messages":100,"delayedMessages":3}]}""";

    private const string Planning =
        " With dryRun, only counts them. Send the partitions of that response as planned to keep the messages published since.";

    private static readonly EndpointDoc GroupDoc = new(
        "Purge the backlog of a group",
        "Discards the group's unsettled and delayed messages in one topic." + Planning,
        "Consumer groups",
        [new(200, typeof(V1.GroupsPurgeResponse), Example), Fails(400), Fails(404), Fails(409), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.GroupsPurgeRequest), """{"topic":"orders","dryRun":true}"""),
    };

    private static readonly EndpointDoc TopicDoc = new(
        "Purge a topic",
        "Permanently deletes all messages, including leased and delayed messages." + Planning,
        "Topics",
        [new(200, typeof(V1.GroupsPurgeTopicResponse), Example), Fails(400), Fails(404), Fails(412), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.GroupsPurgeTopicRequest), """{"dryRun":true}"""),
    };

    public static void AddServices(IServiceCollection services) => services.AddSingleton<PurgeService>();

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.GroupsPurgeRequest, V1.GroupsPurgeResponse>(purges.PurgeGroupAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("POST /v1/groups/{group}/purge", GroupDoc)
            .AcceptsDryRunOnly()
            .FromBody()
            .From(static (request, http) => RestContext.CheckRouteValue(http, "group", request.Group))
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"));
        calls
            .Unary<V1.GroupsPurgeTopicRequest, V1.GroupsPurgeTopicResponse>(purges.PurgeTopicAsync)
            .Needs(AccessActions.Delete, ResourceKind.Topic)
            .Rest("POST /v1/topics/{topic}/purge", TopicDoc)
            .AcceptsDryRunOnly()
            .FromBody()
            .From(static (request, http) => RestContext.CheckRouteValue(http, "topic", request.Topic))
            .FromRoute("topic", static (request, value) => request.Topic = value)
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"));
    }
}
