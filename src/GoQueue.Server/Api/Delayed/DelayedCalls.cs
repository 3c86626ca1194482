using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Delayed;

/// <summary>The calls for delayed messages. REST publishes them through the ordinary publish routes.</summary>
internal sealed class DelayedCalls(DelayedService delayed, DelayedEndpoints rest, DelayStatsEndpoint stats) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<DelayedService>();
        services.AddSingleton<DelayedEndpoints>();
        services.AddSingleton<DelayStatsEndpoint>();
    }

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.DelayedPublishRequest, V1.DelayedPublishResponse>(delayed.PublishAsync)
            .Publishes()
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .NeedsTransaction();

        calls
            .Unary<V1.DelayedListRequest, V1.DelayedListResponse>(delayed.ListAsync)
            .Needs(AccessActions.Consume, ResourceKind.Topic)
            .Rest("GET /v1/topics/{topic}/delayed", DelayedDocs.List, rest.ListAsync);

        UnaryCall<V1.DelayedGetRequest, V1.DelayedGetResponse> get = calls
            .Unary<V1.DelayedGetRequest, V1.DelayedGetResponse>(delayed.GetAsync)
            .Needs(AccessActions.Consume, ResourceKind.Topic);

        get.Rest("GET /v1/topics/{topic}/delayed/{partition}/{offset}", DelayedDocs.Get, rest.GetAsync);

        get.Rest("GET /v1/topics/{topic}/delayed/{scheduleKey}", DelayedDocs.GetByKey, rest.GetAsync);

        UnaryCall<V1.DelayedMoveRequest, V1.DelayedMoveResponse> move = calls
            .Unary<V1.DelayedMoveRequest, V1.DelayedMoveResponse>(delayed.MoveAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .NeedsTransactionInGrpc()
            .Audited(isFrequent: true);

        move.Rest("PATCH /v1/topics/{topic}/delayed/{partition}/{offset}", DelayedDocs.Move, status: 204)
            .FromBody(DelayedJson.Strict.MoveDelayedBody, DelayedEndpoints.ReadMove)
            .From(rest.ReadPath);

        move.Rest("PATCH /v1/topics/{topic}/delayed/{scheduleKey}", DelayedDocs.MoveByKey, status: 204)
            .FromBody(DelayedJson.Strict.MoveDelayedBody, DelayedEndpoints.ReadMove)
            .From(rest.ReadPath);

        UnaryCall<V1.DelayedCancelRequest, V1.DelayedCancelResponse> cancel = calls
            .Unary<V1.DelayedCancelRequest, V1.DelayedCancelResponse>(delayed.CancelAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .NeedsTransactionInGrpc()
            .Audited(isFrequent: true);

        cancel.Rest("DELETE /v1/topics/{topic}/delayed/{partition}/{offset}", DelayedDocs.Cancel, status: 204).From(rest.ReadPath);

        cancel.Rest("DELETE /v1/topics/{topic}/delayed/{scheduleKey}", DelayedDocs.CancelByKey, status: 204).From(rest.ReadPath);

        calls
            .Unary<V1.DelayedDescribeRequest, V1.DelayedDescribeResponse>(delayed.DescribeAsync)
            .Needs(AccessActions.Describe, ResourceKind.Topic);

        calls.Rest("GET /v1/delay/stats", DelayedDocs.Stats, stats.HandleAsync).NeedsNoRight();
    }
}
