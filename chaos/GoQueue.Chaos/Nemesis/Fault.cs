using GoQueue.Chaos.Workloads;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// One occurrence of a fault. Each occurrence uses a new instance, whose methods are called sequentially in declaration order.
/// </summary>
internal abstract class Fault
{
    /// <summary>A description of the target, available after <see cref="BeginAsync"/>.</summary>
    public string Target { get; protected set; } = string.Empty;

    /// <summary>All nodes, with the target first; null lets the fault choose at random.</summary>
    public IReadOnlyList<string>? Aim { get; set; }

    /// <summary>How long to wait for the effect, if that can exceed the fault's planned duration.</summary>
    public virtual TimeSpan EffectTimeout => TimeSpan.Zero;

    /// <summary>
    /// Whether another fault has reserved the node on which the effect would show. An effect that is masked in this way is not an error.
    /// </summary>
    public virtual bool IsHidden => false;

    /// <summary>Prepares the cluster. The time that this takes is not part of the fault's duration.</summary>
    public virtual Task PrepareAsync(WorkloadPlan plan, IHistoryRecorder recorder, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>Injects the fault. <see cref="EndAsync"/> is called even if this throws.</summary>
    public abstract Task BeginAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Independently verifies that the fault took effect. Called between <see cref="BeginAsync"/> and <see cref="EndAsync"/> until it
    /// succeeds.
    /// </summary>
    /// <returns>Null if the fault took effect; otherwise what was observed. An ineffective fault makes the verdict unknown.</returns>
    public abstract Task<string?> VerifyEffectAsync(CancellationToken cancellationToken);

    /// <summary>Reverts the fault as far as possible. Also called after a partial injection.</summary>
    public abstract Task EndAsync(CancellationToken cancellationToken);
}

/// <summary>
/// The fault has no target: other faults have reserved it, or it does not exist. The fault is skipped. If it is always skipped, the verdict
/// is unknown.
/// </summary>
internal sealed class NoFaultTargetException(string what) : Exception(what);
