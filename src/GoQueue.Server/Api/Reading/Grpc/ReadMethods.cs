using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>Implements <c>Fetch</c> and <c>Subscribe</c>, with generated request types and hand-written response serialization.</summary>
internal sealed class ReadMethods(ITopicRequests topics, AccessGate gate, IPartitionRoutes partitions, GrpcLimits limits, SubscriptionPlaces places, QuotaGate quotas, CallWatchdog watchdog, TimeProvider time)
{
    public ServerServiceDefinition Fetch => ServerServiceDefinition.CreateBuilder()
        .AddMethod(
            HotMethod.Of<V1.FetchRequest, FetchCall>(
                MethodType.Unary,
                "Fetch",
                static message => V1.FetchRequest.Parser.ParseFrom(message.PayloadAsReadOnlySequence()),
                static (answer, message) => answer.WriteTo(message)),
            FetchAsync)
        .Build();

    public ServerServiceDefinition Subscribe => ServerServiceDefinition.CreateBuilder()
        .AddMethod(
            HotMethod.Of<V1.SubscribeRequest, ISubscriptionAnswer>(
                MethodType.ServerStreaming,
                "Subscribe",
                static message => V1.SubscribeRequest.Parser.ParseFrom(message.PayloadAsReadOnlySequence()),
                static (answer, message) => answer.WriteTo(message)),
            SubscribeAsync)
        .Build();

    private async Task<FetchCall> FetchAsync(V1.FetchRequest request, ServerCallContext call)
    {
        OrRefuse(gate.Refuse(call.GetHttpContext(), AccessActions.Consume, ResourceKind.Topic, request.Topic));
        OrRefuse(await quotas.EnterAsync(call.GetHttpContext(), QuotaResource.ReadRate, 0));
        PartitionTarget target = await FindAsync(request.Topic, request.TopicId, request.Partition, call.CancellationToken);
        FetchCall fetch = new(request, target, partitions, limits, time);
        try
        {
            await fetch.RunAsync(call.CancellationToken);
            await quotas.HaveReadAsync(call.GetHttpContext(), fetch.Length);
            OrRefuse(gate.RefuseAfterWait(call.GetHttpContext(), AccessActions.Consume, ResourceKind.Topic, request.Topic));
            return fetch;
        }
        catch
        {
            fetch.Dispose();
            throw;
        }
    }

    private async Task SubscribeAsync(V1.SubscribeRequest request, IServerStreamWriter<ISubscriptionAnswer> answers, ServerCallContext call)
    {
        using IDisposable place = places.Enter(call.GetHttpContext());
        StreamAccess access = new(gate, call.GetHttpContext(), AccessActions.Consume);
        AccessPolicy? decided = null;
        request.Topic = access.Enter(request.Topic);
        OrRefuse(access.Refuse(request.Topic, ref decided));
        PartitionTarget target = await FindAsync(request.Topic, request.TopicId, request.Partition, call.CancellationToken);
        AnswerStream<ISubscriptionAnswer> stream = new(answers, call, new WriteTimeout(call.GetHttpContext(), limits, watchdog));
        await new SubscribeCall(request, target, stream, MaySendAsync, partitions, limits, time).RunAsync(call.CancellationToken);

        async ValueTask<TimeSpan> MaySendAsync(long bytes)
        {
            TimeSpan throttled = await quotas.PaceAsync(call.GetHttpContext(), QuotaResource.ReadRate, bytes, call.CancellationToken);
            OrRefuse(access.Refuse(request.Topic, ref decided));
            return throttled;
        }
    }

    private static void OrRefuse(Error? denied)
    {
        if (denied is { } error)
        {
            throw Refusal.Of(error);
        }
    }

    private async ValueTask<PartitionTarget> FindAsync(string topic, string topicId, int partition, CancellationToken cancellationToken) =>
        (await PartitionLookup.FindAsync(topics, topic, topicId, partition, cancellationToken)).TryGet(out PartitionTarget target, out Error refused) ? target
            : throw (refused.Code == ErrorCode.LogTruncated ? Refusal.Of(refused, diverging: (LeaderEpoch.None, Offset.Zero)) : Refusal.Of(refused));
}
