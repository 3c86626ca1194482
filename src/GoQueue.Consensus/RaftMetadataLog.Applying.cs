using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Consensus;

/// <content>Applying committed entries and completing their proposals.</content>
public sealed partial class RaftMetadataLog
{
    private readonly List<Proposal> decided = [];

    private void ApplyUpTo(long upTo)
    {
        if (upTo <= state.AppliedIndex)
        {
            return;
        }

        for (long index = state.AppliedIndex + 1; index <= upTo; index++)
        {
            RaftEntry entry = core.Log[index];
            bytesSinceSnapshot += entry.Size;
            if (entry.Kind == RaftEntryKind.Command)
            {
                ApplyCommand(entry);
            }
            else
            {
                state.Skip(entry, core.Log.TermAt(index - 1));
            }
        }

        if (state.LastBootOf(self.Incarnation) > boot)
        {
            // The disk is an older copy and the clock went back. Proposals with the old number would count as duplicates.
            boot = state.LastBootOf(self.Incarnation) + 1;
            disk.BeginBoot(boot, core.HardState, Math.Min(core.Commit, core.Durable));
        }

        PublishImage();
        CompleteCommitted();
    }

    private void ApplyCommand(in RaftEntry entry)
    {
        CommandEnvelope? head = CommandEnvelope.TryReadHead(entry.Payload.Span);
        Proposal? own = null;
        if (head is { } known && known.Client == self.Incarnation && known.Boot == boot && state.LastBootOf(known.Client) <= boot)
        {
            pending.TryGetValue(known.Sequence, out own);
        }

        MetadataOutcome? outcome =
            head is not null && own is not null ? state.Apply(head.Value, own.Command, entry.Index) : state.Apply(entry);
        if (own is not null)
        {
            Invariant.Check(outcome is not null, "a proposal that is still open was not applied before");
            own.Outcome = outcome;
            decided.Add(own);
            pending.Remove(own.Sequence);
        }
    }

    /// <summary>Publishes the image. Runs before proposals complete, so that callers can read their own writes.</summary>
    private void PublishImage()
    {
        if (!ReferenceEquals(state.Image, feed.Newest))
        {
            feed.Publish(state.Image);
        }
    }

    private void CompleteCommitted()
    {
        if (decided.Count == 0)
        {
            return;
        }

        lock (gate)
        {
            openProposals -= decided.Count;
        }

        foreach (Proposal proposal in decided)
        {
            Invariant.Check(proposal.Outcome is not null, "an applied command has an outcome");
            proposal.Complete(proposal.Outcome);
        }

        metrics?.Decided(decided.Count);
        decided.Clear();
    }
}
