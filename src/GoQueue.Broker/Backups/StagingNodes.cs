using System.Buffers.Binary;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Backups;

/// <summary>Sends <see cref="StagingCall"/>s to this and other nodes, and serves those of other nodes.</summary>
internal sealed class StagingNodes
{
    /// <summary>Shorter than the request timeout of clients, so that the error names the slow node.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(25);

    private readonly NodeId self;
    private readonly RestoreStaging staging;
    private readonly BrokerEnvironment environment;

    public StagingNodes(NodeId self, RestoreStaging staging, BrokerEnvironment environment)
    {
        this.self = self;
        this.staging = staging;
        this.environment = environment;
        environment.Peers?.OnCall(PeerMessageKind.RestoreStaging, ServeAsync);
    }

    /// <summary>Calls the nodes concurrently. Returns the lowest result, or the first error.</summary>
    public async Task<Result<long>> CallAsync(NodeList nodes, StagingCall call, CancellationToken cancellationToken)
    {
        Result<long>[] results = new Result<long>[nodes.Count];
        await TaskWaiting.AllAsync(nodes.Select(async (node, i) => results[i] = await CallAsync(node, call, cancellationToken)));
        int failed = Array.FindIndex(results, static result => !result.IsOk);
        return failed < 0
            ? results.Min(static result => result.Value)
            : new Error(results[failed].Error.Code, $"node {nodes[failed]}: {results[failed].Error.Detail}");
    }

    private async Task<Result<long>> CallAsync(NodeId node, StagingCall call, CancellationToken cancellationToken)
    {
        if (node == self)
        {
            return await HandleAsync(call, cancellationToken);
        }

        if (environment.Peers is not { } peers)
        {
            return new Error(ErrorCode.UnknownNode, "it is not a member of this cluster");
        }

        Result<SharedBuffer> response = await peers.CallAsync(
            node,
            PeerMessageKind.RestoreStaging,
            PeerChannel.Bulk,
            call.Encode(),
            CallTimeout,
            cancellationToken
        );
        if (!response.TryGet(out SharedBuffer? bytes, out Error error))
        {
            return error;
        }

        using (bytes)
        {
            return bytes.Length == sizeof(long)
                ? BinaryPrimitives.ReadInt64BigEndian(bytes.Span)
                : new Error(ErrorCode.MalformedRequest, "its response is malformed");
        }
    }

    private async ValueTask<Result<PeerReply>> ServeAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (StagingCall.Read(message.Payload.Span) is not { } call)
        {
            return new Error(ErrorCode.MalformedRequest, "the restore request is malformed");
        }

        if (!(await HandleAsync(call, cancellationToken)).TryGet(out long result, out Error error))
        {
            return error;
        }

        SharedBuffer reply = SharedBuffer.Rent(sizeof(long));
        BinaryPrimitives.WriteInt64BigEndian(reply.Span, result);
        return new PeerReply(reply);
    }

    /// <summary>All replicas must know the same group names, so that they build the same log.</summary>
    private static bool NeedsCurrentMetadata(StagingCall call) =>
        call.Step == StagingStep.Discard || (call.Step == StagingStep.Open && ImportOptions.Read(call.Data.Span) is { HasPrefix: true });

    private async Task<Result<long>> HandleAsync(StagingCall call, CancellationToken cancellationToken) =>
        NeedsCurrentMetadata(call) && await environment.CatchUpAsync(cancellationToken) is { } stale
            ? stale
            : await (environment.Openers ?? environment.Readers).RunAsync(() => staging.Handle(call));
}
