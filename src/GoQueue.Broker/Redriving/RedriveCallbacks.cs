using GoQueue.Core;

namespace GoQueue.Broker.Redriving;

/// <param name="Ended">Called for each redrive that finishes on this node.</param>
/// <param name="Authorize">Called before each batch, because ACLs can change during a redrive. An error fails the redrive.</param>
internal sealed record RedriveCallbacks(Action<Redrive> Ended, Func<Redrive, Error?> Authorize);
