namespace GoQueue.Metadata.Topics;

/// <summary>How the broker handles messages that do not match their schema.</summary>
public enum SchemaValidation
{
    /// <summary>Messages are not validated.</summary>
    Off = 0,

    /// <summary>Invalid messages are stored with a warning header.</summary>
    Warn = 1,

    /// <summary>Invalid messages are rejected.</summary>
    Enforce = 2,
}
