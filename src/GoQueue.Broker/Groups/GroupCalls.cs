using GoQueue.Broker.Controller;
using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Sends requests to a group's coordinator, locally or over one hop. Retries unhandled and idempotent requests until the timeout. Both
/// in-flight and queued requests are bounded.
/// </summary>
internal sealed class GroupCalls
{
    private readonly NodeId self;
    private readonly GroupOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly Coordinators coordinators;
    private readonly GroupCoordinator here;
    private readonly SemaphoreSlim inFlightSlots;
    private int waiting;

    public GroupCalls(
        NodeId self,
        GroupOptions options,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        Coordinators coordinators,
        GroupCoordinator here
    )
    {
        this.self = self;
        this.options = options;
        this.environment = environment;
        this.metadata = metadata;
        this.coordinators = coordinators;
        this.here = here;
        inFlightSlots = new SemaphoreSlim(options.MaxForwarded, options.MaxForwarded);
        environment.Peers?.OnCall(PeerMessageKind.GroupCall, HandleAsync);
    }

    /// <summary>
    /// Sends a request. Errors: those of <see cref="GroupCoordinator.HandleAsync"/>; NotLeader or Unreachable if no coordinator accepted it
    /// in time.
    /// </summary>
    public async ValueTask<Result<GroupCallResponse>> SendAsync(string group, GroupCall call, CancellationToken cancellationToken)
    {
        long started = environment.Time.GetTimestamp();
        while (true)
        {
            MetadataImage image = metadata.Image;
            NodeId coordinator = coordinators.Of(image, group);
            Result<GroupCallResponse> response =
                coordinator == self
                    ? await here.HandleAsync(call, cancellationToken)
                    : await SendAsync(coordinator, call, cancellationToken);
            if (
                response.IsOk
                || !CanRetry(response.Error.Code)
                || environment.Time.GetElapsedTime(started) >= options.CoordinatorWait
                || !await metadata.TryReachAsync(image.Version + 1, options.RetryInterval, environment.Time, cancellationToken)
            )
            {
                return response;
            }
        }
    }

    /// <summary>Returns whether to retry. All requests are idempotent: joins have an id, and the others report state.</summary>
    private static bool CanRetry(ErrorCode code) =>
        code
            is ErrorCode.NotLeader
                or ErrorCode.Unreachable
                or ErrorCode.Overloaded
                or ErrorCode.OutcomeUnknown
                or ErrorCode.Timeout
                or ErrorCode.ShuttingDown;

    private async ValueTask<Result<GroupCallResponse>> SendAsync(NodeId coordinator, GroupCall call, CancellationToken cancellationToken)
    {
        if (environment.Peers is not { } peers)
        {
            return new Error(ErrorCode.Unreachable, $"{self} has no peer connections, and the group's coordinator is {coordinator}");
        }

        if (Interlocked.Increment(ref waiting) > options.MaxWaiting)
        {
            Interlocked.Decrement(ref waiting);
            return new Error(ErrorCode.Overloaded, $"the limit of {options.MaxWaiting} requests waiting for group coordinators is reached");
        }

        try
        {
            await inFlightSlots.EnterAsync(cancellationToken);
            try
            {
                Result<SharedBuffer> reply = await peers.CallAsync(
                    coordinator,
                    PeerMessageKind.GroupCall,
                    PeerChannel.Request,
                    call.Encode(),
                    options.CoordinatorWait * 2,
                    cancellationToken
                );
                if (!reply.TryGet(out SharedBuffer? bytes, out Error error))
                {
                    return error;
                }

                using (bytes)
                {
                    return GroupCallResponse.Decode(bytes.Span);
                }
            }
            finally
            {
                inFlightSlots.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    private async ValueTask<Result<PeerReply>> HandleAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (!GroupCall.Decode(message.Payload.Span).TryGet(out GroupCall? call, out Error error))
        {
            return error;
        }

        Result<GroupCallResponse> response = await here.HandleAsync(call, cancellationToken);
        return response.IsOk ? new PeerReply(response.Value.Encode()) : response.Error;
    }
}
