namespace GoQueue.Client;

/// <summary>The result of a trace query.</summary>
/// <param name="Messages">The matching messages with all their events.</param>
/// <param name="SilentNodes">The nodes that did not respond. Events that only they recorded are missing.</param>
public sealed record TraceReport(IReadOnlyList<RecordedMessage> Messages, IReadOnlyList<string> SilentNodes);
