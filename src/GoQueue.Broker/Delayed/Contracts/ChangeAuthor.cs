namespace GoQueue.Broker.Delayed;

/// <summary>The caller that publishes, cancels or reschedules delayed messages.</summary>
/// <param name="Name">A user name or address; null or empty if unknown.</param>
/// <param name="IsAlwaysRecorded">
/// Whether to trace the change even if the topic has tracing off. Intended for manual changes to single messages.
/// </param>
public readonly record struct ChangeAuthor(string? Name, bool IsAlwaysRecorded);
