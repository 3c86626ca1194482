using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>Implements <c>Fetch</c> and <c>Subscribe</c>, with generated request types and hand-written response serialization.</summary>
internal sealed class ReadMethods(
    ITopicRequests topics,
    StaleMetadataGuard stale,
    Authorizer authorizer,
    IPartitionRoutes partitions,
    GrpcLimits limits,
    SubscriptionLimiter limiter,
    QuotaGate quotas,
    CallWatchdog watchdog,
    ResponseMemory memory,
    TimeProvider time
)
{
    public ServerServiceDefinition Fetch =>
        ServerServiceDefinition
            .CreateBuilder()
            .AddMethod(
                HotMethod.Of<V1.FetchRequest, FetchCall>(
                    MethodType.Unary,
                    "Fetch",
                    static message => V1.FetchRequest.Parser.ParseFrom(message.PayloadAsReadOnlySequence()),
                    static (response, message) => response.WriteTo(message)
                ),
                FetchAsync
            )
            .Build();

    public ServerServiceDefinition Subscribe =>
        ServerServiceDefinition
            .CreateBuilder()
            .AddMethod(
                HotMethod.Of<V1.SubscribeRequest, ISubscriptionWriter>(
                    MethodType.ServerStreaming,
                    "Subscribe",
                    static message => V1.SubscribeRequest.Parser.ParseFrom(message.PayloadAsReadOnlySequence()),
                    static (writer, message) => writer.WriteTo(message)
                ),
                SubscribeAsync
            )
            .Build();

    private async Task<FetchCall> FetchAsync(V1.FetchRequest request, ServerCallContext call)
    {
        ThrowIfDenied(authorizer.Authorize(call.GetHttpContext(), AccessActions.Consume, ResourceKind.Topic, request.Topic));
        ThrowIfDenied(await quotas.EnterAsync(call.GetHttpContext(), QuotaResource.ReadRate, 0));
        PartitionTarget target = await FindAsync(request.Topic, request.TopicId, request.Partition, call);
        request.MaxBytes = LimitOf(request.MaxBytes, call);
        FetchCall fetch = new(request, target, partitions, limits, time);
        try
        {
            await fetch.RunAsync(call.CancellationToken);
            if (fetch.Length >= TransferMemory.MinBytes && !memory.HasRoom(call.GetHttpContext(), fetch.Length))
            {
                throw GrpcErrors.Of(ResponseMemory.Rejection);
            }

            await quotas.ChargeReadAsync(call.GetHttpContext(), fetch.Length);
            ThrowIfDenied(authorizer.Reauthorize(call.GetHttpContext(), AccessActions.Consume, ResourceKind.Topic, request.Topic));
            return fetch;
        }
        catch
        {
            fetch.Dispose();
            throw;
        }
    }

    private async Task SubscribeAsync(
        V1.SubscribeRequest request,
        IServerStreamWriter<ISubscriptionWriter> responses,
        ServerCallContext call
    )
    {
        using IDisposable place = limiter.Enter(call.GetHttpContext());
        StreamAccess access = new(authorizer, call.GetHttpContext(), AccessActions.Consume);
        AccessPolicy? decided = null;
        request.Topic = access.ToInternal(request.Topic);
        ThrowIfDenied(access.Authorize(request.Topic, ref decided));
        PartitionTarget target = await FindAsync(request.Topic, request.TopicId, request.Partition, call);
        request.MaxBytes = LimitOf(request.MaxBytes, call);
        GrpcResponseStream<ISubscriptionWriter> stream = new(
            responses,
            call,
            new WriteTimeout(call.GetHttpContext(), limits, watchdog, memory)
        );
        SubscribeCall subscription = new(request, target, stream, MaySendAsync, partitions, limits, time)
        {
            Forwards = ForwardingHeader.IsSet(call.GetHttpContext()),
        };
        await subscription.RunAsync(call.CancellationToken);

        async ValueTask<TimeSpan> MaySendAsync(long bytes)
        {
            TimeSpan throttled = await quotas.PaceAsync(call.GetHttpContext(), QuotaResource.ReadRate, bytes, call.CancellationToken);
            ThrowIfDenied(access.Authorize(request.Topic, ref decided));
            return throttled;
        }
    }

    /// <summary>Applies the default size of a response, the memory limit and the read quota.</summary>
    private int LimitOf(int maxBytes, ServerCallContext call) =>
        quotas.LimitRead(call.GetHttpContext(), Math.Min(maxBytes == 0 ? FetchCall.DefaultBytes : maxBytes, memory.MaxReadBytes));

    private static void ThrowIfDenied(Error? denied)
    {
        if (denied is { } error)
        {
            throw GrpcErrors.Of(error);
        }
    }

    private async ValueTask<PartitionTarget> FindAsync(string topic, string topicId, int partition, ServerCallContext call) =>
        (
            await stale.ServeAsync(call.GetHttpContext(), (topics, topic, topicId, partition, call.CancellationToken), static asked =>
                PartitionLookup.FindAsync(asked.topics, asked.topic, asked.topicId, asked.partition, asked.CancellationToken)
            )
        ).TryGet(out PartitionTarget target, out Error error)
            ? target
            : throw (
                error.Code == ErrorCode.LogTruncated
                    ? GrpcErrors.Of(error, diverging: (LeaderEpoch.None, Offset.Zero))
                    : GrpcErrors.Of(error)
            );
}
