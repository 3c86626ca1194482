namespace GoQueue.Server.Configuration;

/// <summary>How log lines are written to standard error.</summary>
internal enum LogFormat
{
    /// <summary>Human-readable text: time, level, message.</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,
}
