namespace GoQueue.Cli.Failures;

/// <summary>Process exit codes. They are documented in docs/reference/cli.md and never change meaning.</summary>
internal enum ExitCode
{
    /// <summary>Everything asked for was done.</summary>
    Ok = 0,

    /// <summary>The operation was rejected or failed, and nothing was done.</summary>
    Refused = 1,

    /// <summary>The command line or a configuration file is invalid; no server was contacted.</summary>
    Usage = 2,

    /// <summary>No server could be reached.</summary>
    CannotConnect = 3,

    /// <summary>Partial success: only some messages were acknowledged, or fewer arrived than requested.</summary>
    PartlyDone = 4,

    /// <summary>The health check succeeded and found a problem.</summary>
    Unhealthy = 5,

    /// <summary>Ctrl-C or a termination signal ended it.</summary>
    Interrupted = 130,
}
