using GoQueue.Client;

namespace GoQueue.Cli.Contexts;

/// <summary>A named set of defaults, kubectl style. Null means: the built-in default.</summary>
/// <param name="Server">One address, or several of one cluster separated by commas.</param>
internal sealed record CliContext(string Name, string? Server, string? Output)
{
    /// <summary>The CA and client certificate for TLS; null for none.</summary>
    public TlsFiles? Tls { get; init; }

    /// <summary>Path of a file with an API key or token; null for none.</summary>
    public string? KeyFile { get; init; }
}
