namespace GoQueue.Server.Configuration;

/// <summary>What the web console may do.</summary>
internal enum ConsoleMode
{
    /// <summary>Look only.</summary>
    Read,

    /// <summary>Also change things, as far as the caller may.</summary>
    Write,

    /// <summary>There is none.</summary>
    Off,
}
