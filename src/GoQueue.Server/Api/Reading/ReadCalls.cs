using GoQueue.Metadata.Access;
using GoQueue.Server.Api.Reading.Grpc;
using GoQueue.Server.Api.Reading.Rest;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading;

/// <summary>The calls that read or truncate one partition. Fetch and subscribe are hot paths with their own writers.</summary>
internal sealed class ReadCalls(ReadMethods grpc, MessagesEndpoint messages, OffsetService offsets, OffsetsEndpoint offsetsRest) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<ReadMethods>();
        services.AddSingleton<MessagesEndpoint>();
        services.AddSingleton<OffsetService>();
        services.AddSingleton<OffsetsEndpoint>();
        services.AddSingleton<SubscriptionLimiter>();
        services.AddSingleton<MessageRemoval>();
    }

    public void Declare(CallTable calls)
    {
        calls
            .Grpc<V1.FetchRequest>(grpc.Fetch)
            .Needs(AccessActions.Consume, ResourceKind.Topic, NeedsAttribute.Handler, inRest: "topic")
            .EndsWithTheNode()
            .Rest("GET /v1/topics/{topic}/partitions/{partition}/messages", ReadDocs.Messages, messages.HandleAsync);

        calls
            .Grpc<V1.SubscribeRequest>(grpc.Subscribe)
            .Needs(AccessActions.Consume, ResourceKind.Topic, NeedsAttribute.Handler)
            .EndsWithTheNode();

        calls
            .Unary<V1.GetOffsetsRequest, V1.GetOffsetsResponse>(offsets.GetOffsetsAsync)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("GET /v1/topics/{topic}/partitions/{partition}/offsets", ReadDocs.Offsets, offsetsRest.HandleAsync);

        calls
            .Unary<V1.DeleteMessagesRequest, V1.DeleteMessagesResponse>(offsets.DeleteMessagesAsync)
            .Needs(AccessActions.Delete, ResourceKind.Topic)
            .Rest("DELETE /v1/topics/{topic}/partitions/{partition}/messages", ReadDocs.DeleteMessages)
            .From(offsetsRest.ReadPartition)
            .FromQuery(["before"], OffsetsEndpoint.ReadBefore);
    }
}
