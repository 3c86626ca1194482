using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Api.Publishing.Rest;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Grpc.Core;
using Microsoft.Extensions.ObjectPool;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>
/// Implements the three publish methods. One pooled object is both request and response, and returns to its pool after the
/// response is written.
/// </summary>
internal sealed class PublishMethods(
    ITopicRequests topics,
    StaleMetadataGuard stale,
    Authorizer authorizer,
    IPartitionRoutes partitions,
    IMetadataView metadata,
    PartitionChooser chooser,
    GrpcLimits limits,
    CallWatchdog watchdog,
    ResponseMemory memory,
    QuotaGate quotas,
    PublishRecorder recorder,
    TimeProvider time
)
{
    private const int PooledPublishes = 64;
    private const int PooledBatches = 1024;

    private readonly ObjectPool<UnaryPublish> publishes = new DefaultObjectPool<UnaryPublish>(
        new DefaultPooledObjectPolicy<UnaryPublish>(),
        PooledPublishes
    );
    private readonly ObjectPool<PendingBatch> batches = new DefaultObjectPool<PendingBatch>(
        new DefaultPooledObjectPolicy<PendingBatch>(),
        PooledBatches
    );
    private readonly MessageRerouter moved = new(partitions, metadata, time);

    public ServerServiceDefinition Publish =>
        ServerServiceDefinition
            .CreateBuilder()
            .AddMethod(HotMethod.Of<UnaryPublish, UnaryPublish>(MethodType.Unary, "Publish", Read, Write), PublishAsync)
            .Build();

    public ServerServiceDefinition PublishSequence =>
        ServerServiceDefinition
            .CreateBuilder()
            .AddMethod(
                HotMethod.Of<UnaryPublish, UnaryPublish>(MethodType.DuplexStreaming, "PublishSequence", Read, Write),
                PublishSequenceAsync
            )
            .Build();

    public ServerServiceDefinition PublishStream =>
        ServerServiceDefinition
            .CreateBuilder()
            .AddMethod(
                HotMethod.Of<PendingBatch, PendingBatch>(MethodType.DuplexStreaming, "PublishStream", ReadBatch, WriteBatch),
                PublishStreamAsync
            )
            .Build();

    private UnaryPublish Read(DeserializationContext message)
    {
        UnaryPublish publish = publishes.Get();
        publish.Take(message.PayloadAsReadOnlySequence());
        return publish;
    }

    private void Write(UnaryPublish publish, SerializationContext message)
    {
        PublishResponseWriter.Write(publish, message);
        Return(publish);
    }

    private async Task<UnaryPublish> PublishAsync(UnaryPublish publish, ServerCallContext call)
    {
        try
        {
            StreamAccess? access = authorizer.IsOn ? new StreamAccess(authorizer, call.GetHttpContext(), AccessActions.Publish) : null;
            Error? invalid = publish.Prepare(topics, access, limits, chooser, UnixMillis.From(time));
            if (invalid is { } missing && await stale.WasOutdatedAsync(call.GetHttpContext(), missing))
            {
                invalid = publish.Prepare(topics, access, limits, chooser, UnixMillis.From(time));
            }

            if (invalid is { } rejection)
            {
                throw GrpcErrors.Of(rejection);
            }

            if (
                quotas.IsOn
                && await quotas.EnterAsync(call.GetHttpContext(), QuotaResource.PublishRate, publish.RequestBytes) is { } exceeded
            )
            {
                throw GrpcErrors.Of(exceeded);
            }

            long started = recorder.Now;
            bool hasDeadline = call.Deadline != DateTime.MaxValue;
            publish.Send(partitions, mayBeLeft: hasDeadline);
            await publish.ReceiveAsync(moved, hasDeadline ? call.CancellationToken : CancellationToken.None);
            if (PublishResponseWriter.CommonError(publish) is { } common)
            {
                throw GrpcErrors.Of(common, isRecognised: false);
            }

            if (access is not null)
            {
                publish.HideNames(access);
            }

            recorder.Record(PublishRecorder.Grpc, publish.Topic, started, PublishResponseWriter.FirstError(publish));
            return publish;
        }
        catch
        {
            PublishRecorder.SetTopic(call.GetHttpContext(), publish.Topic);
            Return(publish);
            throw;
        }
    }

    private async Task PublishSequenceAsync(
        IAsyncStreamReader<UnaryPublish> requests,
        IServerStreamWriter<UnaryPublish> stream,
        ServerCallContext call
    )
    {
        HttpContext http = call.GetHttpContext();
        GrpcResponseStream<UnaryPublish> responses = new(stream, call, new WriteTimeout(http, limits, watchdog, memory));
        await responses.StartAsync([]);
        while (await requests.MoveNext(call.CancellationToken))
        {
            if ((stale.Admit(http) ?? await quotas.AdmitAsync(http)) is { } rejection)
            {
                Return(requests.Current);
                throw GrpcErrors.Of(rejection);
            }

            responses.Write(await PublishAsync(requests.Current, call));
            await responses.FlushAsync();
        }
    }

    private void Return(UnaryPublish publish)
    {
        publish.Reset();
        publishes.Return(publish);
    }

    private PendingBatch ReadBatch(DeserializationContext message)
    {
        PendingBatch batch = batches.Get();
        return batch.TryRead(message.PayloadAsReadOnlySequence())
            ? batch
            : throw GrpcErrors.Of(ErrorCode.MalformedRequest, "the request is not a valid PublishStreamRequest");
    }

    private void WriteBatch(PendingBatch batch, SerializationContext message)
    {
        PublishStreamResponseWriter.Write(batch, message);
        batch.Reset();
        batches.Return(batch);
    }

    private Task PublishStreamAsync(
        IAsyncStreamReader<PendingBatch> requests,
        IServerStreamWriter<PendingBatch> responses,
        ServerCallContext call
    ) =>
        new PublishStreamCall(
            new GrpcResponseStream<PendingBatch>(responses, call, new WriteTimeout(call.GetHttpContext(), limits, watchdog, memory)),
            topics,
            stale,
            new StreamAccess(authorizer, call.GetHttpContext(), AccessActions.Publish),
            partitions,
            quotas,
            recorder,
            call.GetHttpContext(),
            limits
        ).RunAsync(requests, call.CancellationToken);
}
