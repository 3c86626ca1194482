namespace GoQueue.Client.Groups;

/// <summary>Consecutive messages of a run.</summary>
/// <param name="MayBeSettled">Whether an earlier attempt had an unknown outcome.</param>
/// <param name="IsAlone">Whether the range must not be merged with adjacent ranges.</param>
internal readonly record struct LeasePart(LeaseRun Run, long First, int Count, bool MayBeSettled = false, bool IsAlone = false);

/// <summary>
/// Messages with the same settlement that are sent together. The batch grows under the batcher's lock; once dequeued, only the batcher's
/// task accesses it.
/// </summary>
internal sealed class SettleBatch(SettlementOperation operation, List<LeasePart> told)
{
    private readonly List<LeasePart> parts = told;
    private readonly TaskCompletionSource completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SettleBatch? rest; // the ranges being retried
    private List<(LeasePart Part, GoQueueException Failure)>? failures;

    public SettlementOperation Operation => operation;

    public bool IsRetry { get; init; }

    /// <summary>The first range that has finally failed, or null.</summary>
    public (LeasePart Part, GoQueueException Failure)? FirstFailure => failures?[0];

    /// <summary>Completes when the batch's request has ended. Some ranges may then be retried.</summary>
    public Task AttemptEnded => completed.Task;

    /// <summary>Completes when every range is confirmed or has finally failed. Never throws.</summary>
    public async Task WaitForCompletionAsync()
    {
        for (SettleBatch? batch = this; batch is not null; batch = batch.rest)
        {
            await batch.completed.Task.ConfigureAwait(false);
        }
    }

    /// <summary>Waits for the final outcome of one message's settlement. Returns the error, or null on success.</summary>
    public async Task<GoQueueException?> OutcomeAsync(LeaseRun run, long offset)
    {
        SettleBatch batch = this;
        await batch.completed.Task.ConfigureAwait(false);
        while (batch.rest is { } next && next.parts.Exists(part => Holds(part, run, offset)))
        {
            batch = next;
            await batch.completed.Task.ConfigureAwait(false);
        }

        return batch.failures?.Find(failure => Holds(failure.Part, run, offset)).Failure;
    }

    public void Add(LeaseRun run, long first, int count)
    {
        // Messages are mostly settled in the order in which they came.
        if (parts.Count > 0 && parts[^1] is { } last && last.Run == run && last.First + last.Count == first)
        {
            parts[^1] = last with { Count = last.Count + count };
            return;
        }

        parts.Add(new LeasePart(run, first, count));
    }

    /// <summary>Returns the ranges sorted by partition and offset, with adjacent ranges merged.</summary>
    public List<LeasePart> PartsInOrder()
    {
        List<LeasePart> inOrder =
        [
            .. operation.Settlement == Settlement.Renew ? parts.SelectMany(part => part.Run.OpenParts(part)) : parts,
        ];
        inOrder.Sort(
            static (one, other) =>
            {
                int byTopic = string.CompareOrdinal(one.Run.TopicId, other.Run.TopicId);
                int byPartition = byTopic != 0 ? byTopic : one.Run.Partition.Name.Partition.CompareTo(other.Run.Partition.Name.Partition);
                return byPartition != 0 ? byPartition : one.First.CompareTo(other.First);
            }
        );
        List<LeasePart> joined = new(inOrder.Count);
        foreach (LeasePart part in inOrder)
        {
            if (
                joined.Count > 0
                && joined[^1] is { } last
                && last.Run == part.Run
                && last.First + last.Count == part.First
                && last.MayBeSettled == part.MayBeSettled
                && !part.IsAlone
            )
            {
                joined[^1] = last with { Count = last.Count + part.Count };
            }
            else
            {
                joined.Add(part);
            }
        }

        return joined;
    }

    public void Failed(in LeasePart part, GoQueueException failure) => (failures ??= []).Add((part, failure));

    /// <param name="toldAgain">The batch of ranges to retry, or null if there are none.</param>
    public void Finish(SettleBatch? toldAgain)
    {
        rest = toldAgain;
        completed.SetResult();
    }

    private static bool Holds(in LeasePart part, LeaseRun run, long offset) =>
        part.Run == run && offset >= part.First && offset < part.First + part.Count;
}
