using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>The calls that manage topics.</summary>
internal sealed class TopicCalls(
    TopicService topics,
    TopicDeletion deletion,
    TopicEndpoints rest,
    TopicStatsCall stats,
    TopicStatsEndpoint statsRest
) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<TopicService>();
        services.AddSingleton<TopicDeletion>();
        services.AddSingleton<TopicEndpoints>();
        services.AddSingleton<TopicStatsCall>();
        services.AddSingleton<TopicStatsEndpoint>();
        services.AddSingleton<TopicChanges>();
        services.AddSingleton<TopicStatsCollector>();
        services.AddSingleton<MetadataPoll>();
    }

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.CreateTopicRequest, V1.CreateTopicResponse>(topics.CreateTopicAsync)
            .Needs(AccessActions.Create, ResourceKind.Topic, "name")
            .Rest("POST /v1/topics", TopicDocs.CreateTopic, rest.CreateAsync);

        calls
            .Unary<V1.ListTopicsRequest, V1.ListTopicsResponse>(topics.ListTopics)
            .NeedsNoRight()
            .Rest("GET /v1/topics", TopicDocs.ListTopics, rest.ListAsync);

        calls
            .Unary<V1.GetTopicRequest, V1.GetTopicResponse>(topics.GetTopic)
            .Needs(AccessActions.Describe, ResourceKind.Topic, "name", inRest: "topic")
            .Rest("GET /v1/topics/{topic}", TopicDocs.GetTopic, rest.GetAsync);

        calls
            .Unary<V1.AlterTopicRequest, V1.AlterTopicResponse>(topics.AlterTopicAsync)
            .Needs(AccessActions.Alter, ResourceKind.Topic, "name", inRest: "topic")
            .Rest("PATCH /v1/topics/{topic}", TopicDocs.AlterTopic, rest.AlterAsync);

        calls
            .Unary<V1.DeleteTopicRequest, V1.DeleteTopicResponse>(deletion.DeleteAsync)
            .Needs(AccessActions.Delete, ResourceKind.Topic, "name", inRest: "topic")
            .Rest("DELETE /v1/topics/{topic}", TopicDocs.DeleteTopic, rest.DeleteAsync)
            .AcceptsDryRunOnly();

        calls
            .Unary<V1.ListDeletedTopicsRequest, V1.ListDeletedTopicsResponse>(_ => topics.ListDeleted())
            .NeedsNoRight()
            .Rest("GET /v1/deleted-topics", TopicDocs.ListDeletedTopics);

        calls
            .Unary<V1.RestoreTopicRequest, V1.RestoreTopicResponse>(topics.RestoreTopicAsync)
            .Needs(AccessActions.Delete, ResourceKind.Topic)
            .Needs(AccessActions.Create, ResourceKind.Topic, NeedsAttribute.Handler)
            .Rest("POST /v1/deleted-topics/{topic}/restore", TopicDocs.RestoreTopic, rest.RestoreAsync);

        calls
            .Unary<V1.AddPartitionsRequest, V1.AddPartitionsResponse>(topics.AddPartitionsAsync)
            .Needs(AccessActions.Alter, ResourceKind.Topic, "name", inRest: "topic")
            .Rest("POST /v1/topics/{topic}/partitions", TopicDocs.AddPartitions, rest.AddPartitionsAsync);

        calls
            .Unary<V1.ListTopicStatsRequest, V1.ListTopicStatsResponse>((request, http, _) => stats.HandleAsync(request, http))
            .NeedsNoRight()
            .Rest("GET /v1/topic/stats", TopicDocs.Stats, statsRest.HandleAsync);

        calls.Unary<V1.GetMetadataRequest, V1.GetMetadataResponse>(topics.GetMetadataAsync).NeedsNoRight().EndsWithTheNode();
    }
}
