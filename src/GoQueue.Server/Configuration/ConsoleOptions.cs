namespace GoQueue.Server.Configuration;

/// <summary>Web console settings. Settable properties can change at runtime, so read them on each use.</summary>
internal sealed record ConsoleOptions
{
    public ConsoleMode Mode { get; set; }

    /// <summary>The port of a dedicated console listener, or null.</summary>
    public int? Port { get; init; }

    /// <summary>Host names allowed on the console listener, in addition to the node's own.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];
}
