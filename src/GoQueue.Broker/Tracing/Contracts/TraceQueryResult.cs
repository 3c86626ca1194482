using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>The result of a trace query.</summary>
/// <param name="Silent">The nodes that did not respond. Their events are missing.</param>
public sealed record TraceQueryResult(IReadOnlyList<MessageTrace> Messages, IReadOnlyList<NodeId> Silent);
