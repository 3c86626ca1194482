using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Changes of transactions that come up on this node at the same time share a command of the metadata log: one entry, one round, one flush. While it is under way, the next gather.
/// </summary>
internal sealed class TransactionLog(IMetadataLog metadata, TimeProvider time, Func<bool> isMachineBusy)
{
    /// <summary>Changes that may wait; more are refused as Overloaded.</summary>
    private const int MaxWaiting = 50_000;

    /// <summary>How long a change that nobody waits for looks for company.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(10);

    private readonly Lock gate = new();
    private readonly Queue<Waiting> waiting = new();
    private TaskCompletionSource? gathered; // the proposer lingers until then
    private int enough; // changes that end its lingering
    private bool isProposing;
    private int patient; // of the waiting
    private bool isLate; // the patience of one is over

    public TransactionRegistry Newest => metadata.Image.Transactions;

    public AwaitedEnds Ends { get; } = new(metadata, time);

    /// <summary>The transaction after the change, shown by the image here. Codes: those of <see cref="TransactionRules"/> and of the metadata log, Overloaded.</summary>
    /// <param name="isPatient">Nobody waits for it, so it goes with the next change that somebody waits for, or after a moment.</param>
    public Task<Result<TransactionImage>> ApplyAsync(TransactionChange change, bool isPatient = false)
    {
        Waiting mine = new(change, new(TaskCreationOptions.RunContinuationsAsynchronously), isPatient);
        lock (gate)
        {
            if (waiting.Count >= MaxWaiting)
            {
                return Task.FromResult<Result<TransactionImage>>(new Error(ErrorCode.Overloaded,
                    $"{MaxWaiting} transaction changes are already waiting for the metadata log"));
            }

            waiting.Enqueue(mine);
            patient += isPatient ? 1 : 0;
            if (isPatient && patient == 1)
            {
                _ = ProposeLateAsync();
            }

            EndLingeringIfEnough();
            if (isProposing || isPatient)
            {
                return mine.Answer.Task;
            }

            isProposing = true;
        }

        _ = ProposeAllAsync();
        return mine.Answer.Task;
    }

    /// <summary>Never fails.</summary>
    private async Task ProposeLateAsync()
    {
        await Task.Delay(Patience, time);
        lock (gate)
        {
            isLate = patient > 0;
            if (!isLate || isProposing)
            {
                return; // gone with others, or about to go
            }

            isProposing = true;
        }

        await ProposeAllAsync();
    }

    /// <summary>Never fails: whoever waits gets the failure.</summary>
    private async Task ProposeAllAsync()
    {
        await Task.Yield(); // those that come up at the same moment go along
        while (Take() is { Count: > 0 } group)
        {
            Result<MetadataOutcome> decided;
            try
            {
                decided = await metadata.ProposeAsync(new AlterTransactionsCommand(group.ConvertAll(static one => one.Change), UnixMillis.From(time)), CancellationToken.None);
            }
            catch (ObjectDisposedException)
            {
                decided = new Error(ErrorCode.ShuttingDown, "this node is shutting down");
            }

            IReadOnlyList<Result<TransactionImage>>? results = decided.IsOk ? (decided.Value as MetadataOutcome.TransactionsAltered)?.Results : null;
            Error refused = !decided.IsOk ? decided.Error : decided.Value.Error ?? new Error(ErrorCode.Internal,
                "the metadata log returned an unexpected response to a transaction change");
            for (int i = 0; i < group.Count; i++)
            {
                group[i].Answer.SetResult(results is null ? refused : results[i]);
            }

            if (Lingering.Pays(group.Count(static one => !one.IsPatient), isMachineBusy))
            {
                await LingerAsync();
            }
        }
    }

    private Task LingerAsync()
    {
        TaskCompletionSource all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            (gathered, enough) = (all, Lingering.EnoughDecisions(Newest.BusyCount));
            EndLingeringIfEnough();
        }

        return all.CompletedAsync(Lingering.OfDecisions, time, CancellationToken.None);
    }

    /// <summary>Under the gate.</summary>
    private void EndLingeringIfEnough()
    {
        if (waiting.Count - patient >= enough)
        {
            gathered?.TrySetResult();
        }
    }

    /// <summary>What fits a command; nothing when this proposer is done.</summary>
    private List<Waiting> Take()
    {
        List<Waiting> group = [];
        int partitions = 0;
        lock (gate)
        {
            bool isWorthIt = isLate || waiting.Count > patient;
            while (isWorthIt && group.Count < AlterTransactionsCommand.MaxChanges && waiting.TryPeek(out Waiting next))
            {
                partitions += next.Change is TransactionChange.Register register ? register.Partitions.Count : 0;
                if (partitions > TransactionImage.MaxPartitions)
                {
                    break;
                }

                group.Add(waiting.Dequeue());
                patient -= next.IsPatient ? 1 : 0;
            }

            isLate &= patient > 0;
            isProposing = group.Count > 0;
        }

        return group;
    }

    private readonly record struct Waiting(TransactionChange Change, TaskCompletionSource<Result<TransactionImage>> Answer, bool IsPatient);
}
