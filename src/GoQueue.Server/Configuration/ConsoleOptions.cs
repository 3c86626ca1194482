namespace GoQueue.Server.Configuration;

/// <summary>The web console. What can be set may change while the node runs: read it at each use.</summary>
internal sealed record ConsoleOptions
{
    public ConsoleMode Mode { get; set; }

    /// <summary>Of a listener of its own; null for none.</summary>
    public int? Port { get; init; }

    /// <summary>Names under which browsers reach that listener, beside those that the node knows by itself.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];
}
