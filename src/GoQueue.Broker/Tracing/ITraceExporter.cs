namespace GoQueue.Broker.Tracing;

/// <summary>Receives every trace line that is written. Must not block or retain the buffer.</summary>
public interface ITraceExporter
{
    /// <param name="lines">JSON objects, each ended by a line feed.</param>
    void Export(ReadOnlySpan<byte> lines);
}
