using System.Reflection;
using GoQueue.Broker.Delayed;
using GoQueue.Core;

namespace GoQueue.Simulation.Isolation;

/// <summary>Plants the bugs of partial lists in the requests about schedules.</summary>
#pragma warning disable CA1852 // DispatchProxy derives from this class.
internal class FaultyLists : DispatchProxy
#pragma warning restore CA1852
{
    private IScheduleRequests inner = null!;
    private IsolationBug bug;

    public static IScheduleRequests Around(IScheduleRequests inner, IsolationBug bug)
    {
        if (bug is not (IsolationBug.FailPartialList or IsolationBug.OmitUnavailable))
        {
            return inner;
        }

        IScheduleRequests proxy = Create<IScheduleRequests, FaultyLists>();
        FaultyLists faulty = (FaultyLists)proxy;
        (faulty.inner, faulty.bug) = (inner, bug);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        object? result = targetMethod!.Invoke(inner, args);
        return result is ValueTask<Result<ScheduleList>> list ? new ValueTask<Result<ScheduleList>>(SpoilAsync(list.AsTask())) : result;
    }

    private async Task<Result<ScheduleList>> SpoilAsync(Task<Result<ScheduleList>> request) =>
        await request switch
        {
            { IsOk: true, Value: { Unavailable: [_, ..] } list } when bug == IsolationBug.OmitUnavailable => list with { Unavailable = [] },
            { IsOk: true, Value.Unavailable: [_, ..] } => new Error(ErrorCode.NotLeader, "a partition has no leader"),
            var other => other,
        };
}
