using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The one table of a delivery's messages in transition, oldest change first. The caller holds the gate.</summary>
internal sealed class PendingChanges(Lock gate)
{
    /// <summary>How long an action or a late receipt waits for other changes.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly LinkedList<PendingChange> changes = []; // claims come first, because polls look for them

    /// <summary>Repeats an attempt whenever the task that it returns completes. Returns false after the timeout. Needs no lock.</summary>
    /// <param name="attempt">Returns null if it succeeds.</param>
    public static async Task<bool> AwaitAsync(Func<Task?> attempt, TimeSpan timeout, TimeProvider time)
    {
        long started = time.GetTimestamp();
        try
        {
            while (attempt() is { } obstacle)
            {
                TimeSpan left = timeout - time.GetElapsedTime(started);
                await obstacle.WithinAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time, CancellationToken.None);
            }

            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    public static Task WhenEnded(PendingChange change) => (change.Signal ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public PendingChange Begin(PendingChange change)
    {
        Invariant.Check(gate.IsHeldByCurrentThread && change.Kind != ChangeKinds.None, "a change begins once, under the gate");
        if (change.Kind == ChangeKinds.Claimed)
        {
            changes.AddFirst(change.Node);
        }
        else
        {
            changes.AddLast(change.Node);
        }

        return change;
    }

    public void End(PendingChange change)
    {
        Invariant.Check(gate.IsHeldByCurrentThread && change.Kind != ChangeKinds.None, "a change ends once, under the gate");
        changes.Remove(change.Node);
        change.Kind = ChangeKinds.None;
        change.Signal?.SetResult();
    }

    public IEnumerable<PendingChange> Of(ChangeKinds kinds) => changes.Count == 0 ? [] : changes.Where(one => (one.Kind & kinds) != 0);

    public IEnumerable<OffsetRange> RangesOf(ChangeKinds kinds) =>
        Of(kinds).SelectMany(static one => one.Runs, static (_, run) => run.Range);

    /// <summary>Returns the end of a change that has one of the sorted messages, or null if there is none.</summary>
    public Task? Overlaps(ChangeKinds kinds, List<MessageRun> messages) =>
        Of(kinds).FirstOrDefault(one => one.Runs.Exists(run => MessageRun.Find(messages, run.Range) >= 0)) is { } found
            ? WhenEnded(found)
            : null;

    public bool IsClaimed(OffsetRange range)
    {
        for (LinkedListNode<PendingChange>? node = changes.First; node?.Value.Kind == ChangeKinds.Claimed; node = node.Next)
        {
            if (MessageRun.Find(node.Value.Runs, range) >= 0)
            {
                return true;
            }
        }

        return false;
    }
}
