using GoQueue.Metadata.Access;
using GoQueue.Server.Api.Publishing.Grpc;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Publishing;

/// <summary>The calls that publish messages. They are hot paths with their own parsers and writers.</summary>
internal sealed class PublishCalls(PublishMethods grpc, PublishEndpoint single, BatchEndpoint batch, ProducerService producers) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<PublishMethods>();
        services.AddSingleton<PublishEndpoint>();
        services.AddSingleton<BatchEndpoint>();
        services.AddSingleton<ProducerService>();
        services.AddSingleton<PartitionChooser>();
        services.AddSingleton<TransactionLookup>();
        services.AddSingleton(static _ => PublishScratch.CreatePool());
    }

    public void Declare(CallTable calls)
    {
        GrpcCall publish = calls
            .Grpc<V1.PublishRequest>(grpc.Publish)
            .Publishes()
            .Needs(AccessActions.Publish, ResourceKind.Topic, NeedsAttribute.Handler, inRest: "topic");

        publish.Rest("POST /v1/topics/{topic}/publish", PublishDocs.Publish, single.HandleAsync);

        publish.Rest("POST /v1/topics/{topic}/batch", PublishDocs.Batch, batch.HandleAsync);

        calls
            .Grpc<V1.PublishSequenceRequest>(grpc.PublishSequence)
            .Publishes()
            .Needs(AccessActions.Publish, ResourceKind.Topic, NeedsAttribute.Handler);
        calls
            .Grpc<V1.PublishStreamRequest>(grpc.PublishStream)
            .Publishes()
            .Needs(AccessActions.Publish, ResourceKind.Topic, NeedsAttribute.Handler);

        calls
            .Unary<V1.InitProducerRequest, V1.InitProducerResponse>((_, http, token) => producers.InitAsync(http, token))
            .NeedsNoRight()
            .Rest("POST /v1/producers", PublishDocs.Producers, SendProducerAsync);
    }

    private async Task SendProducerAsync(HttpContext http)
    {
        long producer = (await producers.InitAsync(http, http.RequestAborted)).OrThrowRpc().ProducerId;
        await JsonReply.SendAsync(http, StatusCodes.Status200OK, producer, static (json, in id) =>
        {
            json.WriteStartObject();
            json.WriteNumber("producer"u8, id);
            json.WriteEndObject();
        });
    }
}
