using GoQueue.Core;

namespace GoQueue.Broker.Tiering;

/// <summary>The start of a batch in a range object.</summary>
/// <param name="Size">The size of the batch; 0 if it is not known yet.</param>
internal sealed record BatchPosition(Offset First, int Position, int Size);
