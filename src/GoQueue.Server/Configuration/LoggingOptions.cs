namespace GoQueue.Server.Configuration;

/// <summary>The log level and format.</summary>
internal sealed record LoggingOptions
{
    public required LogFormat Format { get; init; }

    /// <summary>May change while the node runs.</summary>
    public LogLevel Level
    {
        get;
        set
        {
            field = value;
            OnChange?.Invoke();
        }
    }

    /// <summary>Called after a change of the level.</summary>
    public Action? OnChange { get; set; }
}
