namespace GoQueue.Server.Configuration;

/// <summary>
/// HTTP limits. See <see cref="OptionCatalog"/> for units, defaults and their rationale. Settable properties can change at runtime, so read
/// them on each use.
/// </summary>
internal sealed record HttpOptions
{
    public int MaxConnections { get; set; }

    /// <summary>The connection limit per address; 0 for unlimited.</summary>
    public int MaxConnectionsPerAddress { get; set; }

    public TimeSpan HeaderTimeout { get; set; }

    public TimeSpan IdleTimeout { get; set; }

    public TimeSpan WriteTimeout { get; set; }

    public required int MaxHeaderBytes { get; init; }

    /// <summary>The maximum size of one request body in bytes.</summary>
    public int MaxBodyBytes { get; set; }

    /// <summary>The maximum total size of all buffered request bodies in bytes.</summary>
    public long BodyMemoryBytes { get; set; }

    public int MaxBatchMessages { get; set; }

    public int MaxLongPolls { get; set; }
}
