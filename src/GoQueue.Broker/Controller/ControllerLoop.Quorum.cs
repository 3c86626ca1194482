using GoQueue.Core;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Controller;

/// <summary>Changes the voter set one step at a time. Steps run in the background because they may wait for a node to catch up.</summary>
internal sealed partial class ControllerLoop
{
    private void StepQuorum(QuorumStatus status, ClusterView view, CancellationToken cancellationToken)
    {
        if (!quorumStep.IsCompleted || Now - quorumAt < options.QuorumInterval)
        {
            return;
        }

        quorumAt = Now;
        IReadOnlyDictionary<NodeId, Guid> incarnations;
        lock (livenessGate)
        {
            incarnations = liveness.Incarnations;
        }

        NodeList closer = watchdog.CloserVoters.Where(node => view.MayLead(node) && !view.AvoidsLeading(node));
        QuorumMember? successor = core.Successor
            ?? status.Members.FirstOrDefault(voter => voter.IsCaughtUp && closer.Contains(voter.Member.Node))?.Member;
        QuorumStep? handover = successor is null ? null : new QuorumStep.Transfer(successor);
        if ((handover ?? QuorumPolicy.Next(status, view, incarnations, options.FenceAfter)) is { } step)
        {
            quorumStep = RunStepAsync(step, cancellationToken);
            environment.Tasks.Observe(quorumStep, "changing the quorum");
        }
    }

    private async Task RunStepAsync(QuorumStep step, CancellationToken cancellationToken)
    {
        try
        {
            Error? rejection = step switch
            {
                QuorumStep.Add add => await quorum.AddLearnerAsync(add.Learner, cancellationToken),
                QuorumStep.Promote promote => await quorum.PromoteAsync(promote.Member.Node, promote.Member.Incarnation, cancellationToken),
                QuorumStep.Demote demote => await quorum.DemoteAsync(demote.Member.Node, demote.Member.Incarnation, cancellationToken),
                QuorumStep.Transfer transfer => await quorum.TransferLeadershipAsync(transfer.Target.Node, cancellationToken),
                QuorumStep.Replace replace => await quorum.RemoveAsync(replace.Old.Node, replace.Old.Incarnation, cancellationToken)
                    ?? await quorum.AddLearnerAsync(replace.New, cancellationToken),
                _ => throw new InvariantViolationException($"quorum step {step.GetType().Name} has no action"),
            };
            Log.QuorumStepped(environment.Logger, step, rejection);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // The next controller resumes the remaining work.
        }
    }
}
