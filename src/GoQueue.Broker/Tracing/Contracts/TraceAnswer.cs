using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>What was found.</summary>
/// <param name="Silent">Nodes that did not answer: what only they recorded is missing.</param>
public sealed record TraceAnswer(IReadOnlyList<MessageTrace> Messages, IReadOnlyList<NodeId> Silent);
