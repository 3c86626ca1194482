namespace GoQueue.Server.Configuration;

/// <summary>What the web console may do.</summary>
internal enum ConsoleMode
{
    /// <summary>Read-only access.</summary>
    Read,

    /// <summary>Allows changes within the caller's permissions.</summary>
    Write,

    /// <summary>The console is disabled.</summary>
    Off,
}
