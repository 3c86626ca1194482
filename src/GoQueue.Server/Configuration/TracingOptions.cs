namespace GoQueue.Server.Configuration;

/// <summary>Export settings for message trace events.</summary>
internal sealed record TracingOptions
{
    public required bool ToStandardOutput { get; init; }

    /// <summary>The OTLP collector URL, or null.</summary>
    public required Uri? Collector { get; init; }

    public required CollectorProtocol Protocol { get; init; }
}

/// <summary>The OTLP transport for spans.</summary>
internal enum CollectorProtocol
{
    Grpc,
    Http,
}
