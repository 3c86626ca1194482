using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Consensus.Storage;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Consensus;

/// <summary>Handles this member's entries that a quorum lacks because it started without this member (docs/adr/0070).</summary>
/// <remarks>
/// An entry that is not applied is truncated and reported. An applied entry cannot be undone, so the log fails and
/// <see cref="Diverged"/> asks the host to open it again. The member then knows of the gap before it applies anything.
/// </remarks>
internal sealed class LostEntries(RecoveredRaft recovered, RestartGate gate, RaftEnvironment environment, IMetadataLog metadata)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource diverged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource stopping = new();
    private readonly (TopicId Id, string Name)[] topics = gate.WasAbsent ? TopicsOf(recovered.Discarded ?? recovered.Start) : [];
    private readonly OffsetRange? discarded = DiscardedRange(recovered.Discarded, environment.QuorumAtStart.Gaps);
    private long doubtedThrough = recovered.Start.LastEntry.Index; // the last entry that an earlier process wrote
    private Task reporting = Task.CompletedTask;

    /// <summary>Completes when the log has failed because it has applied an entry that the quorum lacks.</summary>
    public Task Diverged => diverged.Task;

    public void Start()
    {
        if (discarded is { } entries)
        {
            Report(entries.First.Value, entries.End.Value - 1);
        }
    }

    /// <summary>Reports a truncation if it removes entries that may have been committed. Called by the loop.</summary>
    /// <param name="last">The last entry before the truncation.</param>
    public void Truncating(long from, (long Term, long Index) last, long leaderTerm)
    {
        long through =
            TermGap.IsBetween(last.Term, leaderTerm) ? last.Index
            : gate.WasAbsent ? doubtedThrough
            : 0;
        if (from <= through)
        {
            Report(from, through);
        }
    }

    /// <summary>Reports the entries that the leader's snapshot replaces with different ones. Called by the loop.</summary>
    public void Installing(ReplicatedState received, RaftLog log, long applied)
    {
        Invariant.Check(TermGap.FirstLost(received.Gaps, (log.TermAt(applied), applied)) is null, RaftLog.CommittedEntriesMatch);
        if (TermGap.FirstLost(received.Gaps, (log.LastTerm, log.LastIndex)) is { } from)
        {
            Report(from, log.LastIndex);
        }
    }

    /// <summary>Logs the failure of the log, and completes <see cref="Diverged"/> if a gap explains the failure. Called by the loop.</summary>
    public void Failed(Exception failure, long appliedTerm, long leaderTerm)
    {
        if (
            failure is InvariantViolationException
            && failure.Message.Contains(RaftLog.CommittedEntriesMatch, StringComparison.Ordinal)
            && TermGap.IsBetween(appliedTerm, leaderTerm)
        )
        {
            Log.Diverged(environment.Logger);
            diverged.TrySetResult();
            return;
        }

        Log.Failed(environment.Logger, failure);
    }

    public async Task StopAsync()
    {
        stopping.Cancel();
        await reporting;
    }

    private static OffsetRange? DiscardedRange(RaftStart? log, IReadOnlyList<TermGap>? gaps) =>
        log is not null && TermGap.FirstLost(gaps, log.LastEntry) is { } from
            ? new OffsetRange(new Offset(from), new Offset(log.LastEntry.Index + 1))
            : null;

    private static (TopicId Id, string Name)[] TopicsOf(RaftStart log) =>
        [.. ReplicatedState.Replay(log).Image.Topics.Select(static topic => (topic.Id, topic.Name))];

    private void Report(long first, long last)
    {
        Log.EntriesLost(environment.Logger, first, last);
        doubtedThrough = Math.Min(doubtedThrough, first - 1);
        OffsetRange entries = new(new Offset(first), new Offset(last + 1));
        reporting = RecordAsync(reporting, new RecordLossCommand(default, environment.Node, entries));
        environment.Tasks.Observe(reporting, "reporting lost metadata entries");
    }

    /// <summary>Records the loss as a cluster event. The image is current afterwards, so it shows which topics are lost.</summary>
    private async Task RecordAsync(Task earlier, RecordLossCommand loss)
    {
        await earlier;
        try
        {
            Result<MetadataOutcome> outcome;
            do
            {
                await Task.Delay(ReportInterval, environment.Time, stopping.Token);
                outcome = await metadata.ProposeAsync(loss, stopping.Token);
            } while (!outcome.IsOk);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return; // Closing. The log line remains.
        }

        MetadataImage image = metadata.Image;
        foreach ((TopicId id, string name) in topics)
        {
            if (!image.TryGetTopic(id, out TopicImage? _) && !image.DeletedTopics.Contains(id))
            {
                Log.TopicLost(environment.Logger, name, id.Value);
            }
        }
    }
}
