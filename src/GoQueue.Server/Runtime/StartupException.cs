namespace GoQueue.Server.Runtime;

/// <summary>Aborts startup. The message gives the cause and the remedy, and the process exits with the given code.</summary>
internal sealed class StartupException(int exitCode, string message, Exception? inner = null) : Exception(message, inner)
{
    public int ExitCode { get; } = exitCode;
}
