namespace GoQueue.Broker.Tracing;

/// <summary>A node's message tracing settings.</summary>
public sealed record TraceOptions
{
    /// <summary>The size limit of the trace files. The default here, 0, disables tracing; the server has its own default.</summary>
    public long MaxBytes { get; init; }

    /// <summary>
    /// Maximum buffered events, each covering a run of messages. Overflow is dropped and counted. Default 65536, about 10 MiB.
    /// </summary>
    public int MaxWaiting { get; init; } = 1 << 16;

    /// <summary>Additional receivers of the written lines.</summary>
    public IReadOnlyList<ITraceExporter> Exporters { get; init; } = [];
}
