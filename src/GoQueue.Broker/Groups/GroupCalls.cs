using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Brings a call to the coordinator of its group: here, or one hop away. What was not handled, or is safe to repeat, is tried again until a coordinator takes it or
/// the time is over. What is under way is bounded, and so is what waits for its turn.
/// </summary>
internal sealed class GroupCalls
{
    private readonly NodeId self;
    private readonly GroupOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly Coordinators coordinators;
    private readonly GroupCoordinator here;
    private readonly SemaphoreSlim turns;
    private int waiting;

    public GroupCalls(NodeId self, GroupOptions options, BrokerEnvironment environment, IMetadataLog metadata, Coordinators coordinators, GroupCoordinator here)
    {
        this.self = self;
        this.options = options;
        this.environment = environment;
        this.metadata = metadata;
        this.coordinators = coordinators;
        this.here = here;
        turns = new SemaphoreSlim(options.MaxForwarded, options.MaxForwarded);
        environment.Peers?.OnCall(PeerMessageKind.GroupCall, AnswerAsync);
    }

    /// <summary>Codes: those of <see cref="GroupCoordinator.HandleAsync"/>; NotLeader and Unreachable when nobody took it in time.</summary>
    public async ValueTask<Result<GroupAnswer>> AskAsync(string group, GroupCall call, CancellationToken cancellationToken)
    {
        long started = environment.Time.GetTimestamp();
        while (true)
        {
            MetadataImage image = metadata.Image;
            NodeId coordinator = coordinators.Of(image, group);
            Result<GroupAnswer> answer = coordinator == self
                ? await here.HandleAsync(call, cancellationToken)
                : await AskAsync(coordinator, call, cancellationToken);
            if (answer.IsOk || !MayRepeat(answer.Error.Code) || environment.Time.GetElapsedTime(started) >= options.CoordinatorWait
                || !await metadata.TryReachAsync(image.Version + 1, options.RetryInterval, environment.Time, cancellationToken))
            {
                return answer;
            }
        }
    }

    /// <summary>A join has an id of its own and the others say what is, so that a repeat does no harm.</summary>
    private static bool MayRepeat(ErrorCode code) =>
        code is ErrorCode.NotLeader or ErrorCode.Unreachable or ErrorCode.Overloaded or ErrorCode.OutcomeUnknown or ErrorCode.Timeout or ErrorCode.ShuttingDown;

    private async ValueTask<Result<GroupAnswer>> AskAsync(NodeId coordinator, GroupCall call, CancellationToken cancellationToken)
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
            await turns.WaitAsync(cancellationToken);
            try
            {
                Result<SharedBuffer> reply = await peers.CallAsync(
                    coordinator, PeerMessageKind.GroupCall, PeerChannel.Request, call.Encode(), options.CoordinatorWait * 2, cancellationToken);
                if (!reply.TryGet(out SharedBuffer? bytes, out Error error))
                {
                    return error;
                }

                using (bytes)
                {
                    return GroupAnswer.Decode(bytes.Span);
                }
            }
            finally
            {
                turns.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    private async ValueTask<Result<PeerReply>> AnswerAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        if (!GroupCall.Decode(message.Payload.Span).TryGet(out GroupCall? call, out Error error))
        {
            return error;
        }

        Result<GroupAnswer> answer = await here.HandleAsync(call, cancellationToken);
        return answer.IsOk ? new PeerReply(answer.Value.Encode()) : answer.Error;
    }
}
