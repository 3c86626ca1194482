namespace GoQueue.Kafka.Protocol;

/// <summary>A parsed request body. The hierarchy is closed, with one subclass per API.</summary>
internal abstract class KafkaRequest
{
    /// <summary>Copies data that still references the input buffer, before the buffer is released. Only records need this.</summary>
    public virtual void CopyBuffers() { }
}

/// <summary>The header of every request.</summary>
/// <param name="Correlation">The correlation ID, echoed in the response.</param>
/// <param name="ClientId">The client ID, or null if absent.</param>
internal readonly record struct RequestHeader(short Key, short Version, int Correlation, string? ClientId);
